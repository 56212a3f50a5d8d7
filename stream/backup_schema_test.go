package stream

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
)

func TestFirstSchemaChangeDuringABackup(t *testing.T) {
	d := sim.New()
	first := must[*schema.Schema](t)(schema.New(0, schema.Field{Name: "a", Kind: schema.I64}))
	s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: first, Capacity: 4}))
	defer func() { _ = s.Close() }()
	if _, _, err := s.Append(make([]byte, 3*first.Width())); err != nil {
		t.Fatal(err)
	}
	fsys := beforeCreate{FS: d.FS(), do: func(path string) {
		if strings.HasPrefix(filepath.ToSlash(path), "/copy/0") { // a segment, so the backup has its snapshot
			must[Info](t)(s.Alter(Change{Schema: &schema.Change{Rename: []schema.Rename{{From: "a", To: "b"}}}}))
		}
	}}
	for versions := 1; versions <= 2; versions++ {
		report := must[BackupReport](t)(backupOn(t.Context(), fsys, "/s", "/copy", BackupOptions{}))
		copied := must[Info](t)(readInfo(d.FS(), "/copy"))
		if report.EndSeq != 3 || copied.Versions().Len() != versions {
			t.Fatalf("%+v with %d versions, want %d", report, copied.Versions().Len(), versions)
		}
	}
}

// beforeCreate is a file system that calls do before it creates a file.
type beforeCreate struct {
	disk.FS
	do func(path string)
}

func (b beforeCreate) Create(path string) (disk.File, error) {
	b.do(path)
	return b.FS.Create(path)
}
