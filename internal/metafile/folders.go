package metafile

// The folders of a stream's derived files.
const (
	Catalogue = "catalogue"
	Index     = "index"
)

// StreamFolder reports whether a stream gives the name to one of its own subdirectories.
func StreamFolder(name string) bool {
	switch name {
	case Quarantine, Consumers, Tier, Evidence, Catalogue, Index:
		return true
	}
	return false
}
