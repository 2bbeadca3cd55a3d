// Package links finds and follows the links of a file system. On Windows these include junctions,
// which packages os and filepath do not take for links.
package links
