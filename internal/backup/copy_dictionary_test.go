package backup

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
)

// TestBackupDictionaryInterrupted: after a power cut at any operation, a backup has its old
// dictionary, or the conflicting new one with the old one in quarantine.
func TestBackupDictionaryInterrupted(t *testing.T) {
	const name = metafile.DictionaryFile
	encode := func(text string) []byte {
		content, err := metafile.EncodeSidecar(map[string]any{"version": 1,
			"stream": metafile.FormatID([16]byte{}), "fields": json.RawMessage(`{"sym":[{"text":"` + text + `"}]}`)})
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	old, conflicting, random := encode("ETH-USD"), encode("TSLA"), rand.New(rand.NewPCG(1, 1))
	for cut := 1; cut < 100; cut++ {
		d := sim.New()
		if err := disk.Replace(d.FS(), "/"+name, disk.Content(old)); err != nil {
			t.Fatal(err)
		}
		last := d.Ops() + cut
		d.SetHook(func(op sim.Op) error {
			if op.N >= last {
				return sim.ErrCrashed
			}
			return nil
		})
		run := &backup{fsys: d.FS(), dest: "/", info: metafile.Stream{ID: metafile.FormatID([16]byte{})}}
		complete := run.sidecar(name, conflicting) == nil
		for range 16 {
			image := d.CutRandom(random, 0.5).FS()
			current, _ := readSidecar(image, "/", name)
			kept, _ := readSidecar(image, "/"+metafile.Quarantine, name)
			replaced := bytes.Equal(current, conflicting) && bytes.Equal(kept, old)
			if !replaced && (complete || !bytes.Equal(current, old)) {
				t.Fatalf("cut at operation %d: the dictionary is %q, and quarantine has %q", cut, current, kept)
			}
		}
		if complete {
			return
		}
	}
	t.Fatal("the replacement never completed")
}
