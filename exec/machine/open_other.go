//go:build !unix

package machine

const quickOpen = 0
