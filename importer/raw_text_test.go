package importer_test

import (
	"testing"

	"example.com/ledger/importer"
)

// Another program's file may have a column ts, whole prices and symbols that are small numbers.
func TestNumericSymbolsNextToTS(t *testing.T) {
	s := site{T: t, root: t.TempDir()}
	file := func(rows string) importer.Options {
		path := put(t.TempDir(), "a.csv", []byte("ts,sym,px\n"+rows))
		return importer.Options{Files: []string{path}, Preset: "csv", TimeColumn: "ts",
			Map: []string{"sym=sym:text", "px=px:2"}}
	}
	s.imports(direct, file("1790000001,7203,10\n1790000002,6758,11\n1790000003,9984,12\n"), 3, 0)
	s.refuses(direct, file("1790000004000000000,1,13\n"), "--raw-values")
	s.imports(direct, file("1790000005,1,14\n"), 1, 0)
	s.has("'1',1400", "'6758',1100", "'7203',1000", "'9984',1200")
}
