package importer

import (
	"testing"

	"example.com/ledger/importer/internal/source"
)

// Earlier releases listed a file of a partition under its checksum alone, with its path as it was given.
func TestEntryOfAnEarlierRelease(t *testing.T) {
	p := &positions{Imports: []position{{Sum: "9f86", Name: "set/sym=BBB/part.parquet"}}}
	for path, want := range map[string]string{
		"/set/sym=AAA/part.parquet":        "9f86/sym=AAA/",
		"/set/sym=BBB/part.parquet":        "9f86",
		"/copy=1/set/sym=BBB/part.parquet": "9f86",
	} {
		in := &input{sum: "9f86", File: &source.File{Partition: source.FoldersOf(path)}}
		in.identify(p)
		if in.id != want {
			t.Errorf("%s has the ID %s, want %s", path, in.id, want)
		}
	}
}
