package importer

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/stream"
)

func TestResumeAfterCompaction(t *testing.T) {
	const rows = 300
	path := filepath.Join(t.TempDir(), "XBTUSD.csv")
	compacttest.Check(t, os.WriteFile(path, []byte(manyRows(rows)), 0o600))
	o := Options{Dir: filepath.Join(t.TempDir(), "plain"), Paths: []string{path}, Preset: preset(t, "kraken")}
	o.Stream = stream.Options{Durability: stream.Os, Capacity: 32}
	_, err := Import(t.Context(), o)
	compacttest.Check(t, err)
	settings := stream.Options{Schema: records(t, o.Dir)[0].s, Durability: stream.Os, Capacity: 32,
		Compaction: stream.Compaction{Key: "px", Manual: true}}
	o.Dir = filepath.Join(t.TempDir(), "compacted")
	s, err := stream.Create(o.Dir, settings)
	compacttest.Check(t, err)
	compacttest.Check(t, s.Close())
	_, err = Import(t.Context(), o)
	compacttest.Check(t, err)

	// A crash after the last append leaves any noted position at the start.
	p, err := loadPositions(o.Dir, s.Info().ID)
	compacttest.Check(t, err)
	for _, at := range p.Imports {
		at.Done, at.Next = 0, 0
		compacttest.Check(t, p.put(at))
	}
	s, err = stream.Open(o.Dir, stream.OpenOptions{})
	compacttest.Check(t, err)
	pass, err := s.Compact(t.Context())
	compacttest.Check(t, err)
	compacttest.Check(t, s.Close())
	if r, err := Import(t.Context(), o); err != nil || pass.Removed == 0 || r.There != rows || r.Appended != 0 {
		t.Errorf("%+v after %+v: %v", r, pass, err)
	}
}
