package verify_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A partlyFilled stream has two segments that are not full, and no journal has their records.
type partlyFilled struct {
	dir, backup string
	ends        []uint64 // its first sequence number, then the end of each segment
}

func newPartlyFilled(t *testing.T, o stream.Options) partlyFilled {
	first := uint64(o.FirstSeq)
	p := partlyFilled{filepath.Join(t.TempDir(), "s"), filepath.Join(t.TempDir(), "b"),
		[]uint64{first, first + 35, first + 69}}
	o.Schema, o.Capacity = theFields(), 64
	s := must(stream.Create(p.dir, o))
	for i, end := range p.ends[1:] {
		_, _, err := s.Append(records(o.Schema, int(p.ends[i]), int(end-p.ends[i])))
		check(err)
		check(s.Seal())
	}
	check(s.Close())
	must(stream.Backup(t.Context(), p.dir, p.backup))
	return p
}

// repairCopy corrupts and repairs a copy. It returns the lost ranges and the end of the stream.
func (p partlyFilled) repairCopy(t *testing.T, from string, corrupt func(dir string)) (lost []uint64, end uint64) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "s")
	copyDir(dir, p.dir)
	corrupt(dir)
	r := must(verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true, From: from}))
	if !r.After.OK {
		t.Errorf("after the repair:\n%s", text(r.After))
	}
	for _, a := range r.Actions {
		if a.Op == verify.OpDrop {
			lost = append(lost, a.FromSeq, a.ToSeq)
		}
	}
	rows, _, end := readAll(t, dir)
	if len(lost) == 0 && !bytes.Equal(rows, records(theFields(), int(p.ends[0]), int(p.ends[2]-p.ends[0]))) {
		t.Error("nothing is reported as lost, but the records differ")
	}
	return lost, end
}

// removeFiles deletes the files that match the patterns.
func removeFiles(dir string, patterns ...string) {
	for _, pattern := range patterns {
		for _, path := range must(filepath.Glob(filepath.Join(dir, pattern))) {
			check(os.Remove(path))
		}
	}
}

// A corruption destroys records of a segment.
type corruption struct {
	name  string
	apply func(image []byte) []byte // nil removes the file
	// hidden lists the layouts in which the file no longer shows its number of records.
	hidden []segment.Layout
}

func corruptions() []corruption {
	flip := func(offsets ...int) func([]byte) []byte {
		return func(b []byte) []byte {
			for _, at := range offsets {
				b[(at+len(b))%len(b)] ^= 4
			}
			return b
		}
	}
	const body, count, minTime, footer = 72, 16, 24, -1
	all := []segment.Layout{segment.Rows, segment.Columns, segment.Packed}
	return []corruption{
		{name: "body", apply: flip(body, body+64, body+128)},
		{name: "body and header", apply: flip(body, body+64, body+128, minTime)},
		{name: "body and count", apply: flip(body, body+64, body+128, count)},
		{name: "body, header and footer", apply: flip(body, body+64, body+128, minTime, footer)},
		{name: "first sector", apply: func(b []byte) []byte { return append(make([]byte, 256), b[256:]...) },
			hidden: all[:1]},
		{name: "truncated", apply: func(b []byte) []byte { return b[:len(b)/2] }},
		{name: "extended", apply: func(b []byte) []byte { return append(flip(body, body+64)(b), make([]byte, 640)...) }},
		{name: "all but the tag", hidden: all[1:], apply: func(b []byte) []byte {
			clear(b[:56])
			clear(b[60:])
			return b
		}},
		{name: "missing", apply: func([]byte) []byte { return nil }, hidden: all},
	}
}

// Repair loses exactly the records of a corrupt segment, or none with a backup, and keeps the stream's end.
func TestRepairOfPartlyFilledSegments(t *testing.T) {
	longtest.Sequential(t)
	for i, durability := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		layouts := []segment.Layout{segment.Columns, segment.Rows, segment.Packed}
		for _, layout := range longtest.Short(layouts[i:i+1], layouts) {
			p := newPartlyFilled(t, stream.Options{Durability: durability, Layout: layout})
			for _, c := range corruptions() {
				t.Run(fmt.Sprint(durability, "/", layout, "/", c.name), func(t *testing.T) {
					p.check(t, c, 0, "journal*")
					p.check(t, c, 1)
					p.check(t, c, 1, "journal*")
					// On an Os stream, a power loss can explain a segment that nothing proves to be durable.
					if !slices.Contains(c.hidden, layout) && durability != stream.Os {
						p.check(t, c, 1, "journal*", "cursors")
					}
				})
			}
		}
	}
}

// check corrupts segment i, removes other files, and repairs with and without the backup.
func (p partlyFilled) check(t *testing.T, c corruption, i int, removed ...string) {
	t.Helper()
	for _, from := range []string{"", p.backup} {
		lost, end := p.repairCopy(t, from, p.corrupt(c, i, removed...))
		// A journal that has not been reused may still have the records.
		right := len(lost) == 0 || from == "" && slices.Equal(lost, p.ends[i:i+2])
		if !right || end != p.ends[2] {
			t.Errorf("segment %v, without %v, backup %q: lost %v, end %d", p.ends[i:i+2], removed, from, lost, end)
		}
	}
}

func (p partlyFilled) corrupt(c corruption, i int, removed ...string) func(dir string) {
	return func(dir string) {
		path := filepath.Join(dir, segment.Name(p.ends[i]))
		image := c.apply(must(os.ReadFile(path)))
		removeFiles(dir, append(removed, filepath.Base(path))...)
		if image != nil {
			write(path, image)
		}
	}
}

// If no file of the stream gives the count, the backup does. Without one, no number may be reused.
func TestRepairOfSegmentWithUnknownCount(t *testing.T) {
	p := newPartlyFilled(t, stream.Options{})
	all := corruptions()
	c := all[slices.IndexFunc(all, func(c corruption) bool { return c.name == "all but the tag" })]
	corrupt := p.corrupt(c, 1, "journal*", "cursors")
	if lost, end := p.repairCopy(t, p.backup, corrupt); len(lost) > 0 || end != p.ends[2] {
		t.Errorf("with the backup: lost %v, end %d", lost, end)
	}
	corrupt(p.dir)
	r := must(verify.Repair(t.Context(), p.dir, verify.RepairOptions{}))
	if a := r.Actions[0]; a.ToSeq < p.ends[2] || !strings.Contains(a.Detail, "largest possible range") {
		t.Errorf("without a backup: %v", r.Actions)
	}
}

func TestRepairKeepsFirstSequenceNumber(t *testing.T) {
	p := newPartlyFilled(t, stream.Options{FirstSeq: 1000})
	badChecksum := func(dir string) {
		path := filepath.Join(dir, "drops.json")
		write(path, bytes.Replace(must(os.ReadFile(path)), []byte(`"at": "2`), []byte(`"at": "3`), 1))
	}
	for from, corrupt := range map[string]func(string){
		"":       badChecksum,
		p.backup: func(dir string) { removeFiles(dir, "drops.json") },
	} {
		if lost, end := p.repairCopy(t, from, corrupt); len(lost) > 0 || end != p.ends[2] {
			t.Errorf("backup %q: lost %v, end %d", from, lost, end)
		}
	}
}
