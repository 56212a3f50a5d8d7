package backup

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// The folder testdata has two files of a backup that has copied the ten records of "fills", and has refused "today".
// The folder tiered is of another backup. Never write those files again: backups in the field have that form.

func TestFrozenRefusals(t *testing.T) {
	c, err := ReadContents("testdata")
	if err != nil || len(c.Refused) != 1 || !strings.Contains(c.Refused["today"], "is another stream") {
		t.Fatalf("the contents are %+v, %v", c, err)
	}
	again, err := metafile.EncodeSidecar(c)
	if err != nil {
		t.Fatal(err)
	}
	expectFile(t, ContentsFile, again)
}

func TestFrozenSource(t *testing.T) {
	for name, want := range map[string]string{
		"fills":  "0 10 4787496735723297593",
		"tiered": "16 24 15426321064230766741, tiered [8, 16)",
	} {
		drops, err := ReadDrops(disk.OS(), filepath.Join("testdata", name))
		if err != nil || drops.Source == nil {
			t.Fatalf("%s has %+v, %v", name, drops, err)
		}
		got := fmt.Sprint(drops.Source.First, drops.Source.End, drops.Source.Session)
		for _, d := range drops.Source.Tiered {
			got += fmt.Sprintf(", tiered [%d, %d)", d.From, d.To)
		}
		if got != want {
			t.Errorf("the source of %s is %s, want %s", name, got, want)
		}
		again, err := drops.Encode()
		if err != nil {
			t.Fatal(err)
		}
		expectFile(t, filepath.Join(name, metafile.DropsFile), again)
	}
}

func expectFile(t *testing.T, name string, got []byte) {
	t.Helper()
	want, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is written as\n%swant\n%s%v", name, got, want, err)
	}
}
