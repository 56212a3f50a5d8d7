//go:build !unix

package disk

func inherit(tree, string, bool) {} // a directory's access list is inherited by itself
