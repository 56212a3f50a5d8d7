package metafile

import "slices"

// The folders of a stream's derived files.
const (
	Catalogue = "catalogue"
	Index     = "index"
)

// StreamFolders has the names of a stream's own subdirectories.
var StreamFolders = []string{Quarantine, Consumers, Tier, Evidence, Catalogue, Index}

// StreamFolder reports whether a stream gives the name to one of its own subdirectories.
func StreamFolder(name string) bool { return slices.Contains(StreamFolders, name) }
