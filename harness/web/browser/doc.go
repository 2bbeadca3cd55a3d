// Package browser tests the page of package web, and the example chat, in Chromium. It is a module
// of its own, so that programs that import keywave do not depend on a library for browsers.
package browser
