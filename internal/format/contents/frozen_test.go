package contents

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
)

// The folder testdata has two files of a backup that has copied the ten records of "fills", and has refused "today".
// Never write them again: backups in the field have that form.

func TestFrozenRefusals(t *testing.T) {
	c, err := Read("testdata")
	if err != nil || len(c.Refused) != 1 || !strings.Contains(c.Refused["today"], "is another stream") {
		t.Fatalf("the contents are %+v, %v", c, err)
	}
	again, err := metafile.EncodeSidecar(c)
	if err != nil {
		t.Fatal(err)
	}
	expectFile(t, File, again)
}

func TestFrozenSource(t *testing.T) {
	drops, err := ReadDrops(disk.OS(), filepath.Join("testdata", "fills"))
	want := metafile.Source{First: 0, End: 10, Session: 4787496735723297593}
	if err != nil || drops.Source == nil || *drops.Source != want {
		t.Fatalf("the source is %+v, %v", drops.Source, err)
	}
	again, err := drops.Encode()
	if err != nil {
		t.Fatal(err)
	}
	expectFile(t, filepath.Join("fills", metafile.DropsFile), again)
}

func expectFile(t *testing.T, name string, got []byte) {
	t.Helper()
	want, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is written as\n%swant\n%s%v", name, got, want, err)
	}
}
