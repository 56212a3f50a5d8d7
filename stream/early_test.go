package stream

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/poll"
)

// TestEndsEarly: a scan that read the journals before the end of a batch, and then found its
// beginning sealed, is known for what it is, also while the writer is between the durable number
// in the cursors page and its checksum, and stopped there.
func TestEndsEarly(t *testing.T) {
	for _, mode := range modes {
		dir := filepath.Join(t.TempDir(), "s")
		sch := small(t)
		s := must[*Stream](t)(Create(dir, Options{Schema: sch, Capacity: 8, Durability: mode}))
		defer s.Close()
		for _, n := range []int{2, 9} {
			if _, _, err := s.Append(recs(sch, 0, n)); err != nil {
				t.Fatal(err)
			}
		}
		poll.Until(t, "the first segment to be sealed", func() bool {
			_, err := os.Stat(filepath.Join(dir, "00000000000000000000.seg"))
			return err == nil
		})
		r := must[*Reader](t)(OpenReader(dir))
		defer r.Close()
		d := must[*dirState](t)(scanDir(disk.OS(), dir, false, nil))
		if d.end() != 11 || r.endsEarly(d) {
			t.Fatalf("%v: a whole scan ends at %d, early: %v", mode, d.end(), r.endsEarly(d))
		}
		d.plan.Stop, d.plan.Watermark = 0, 0 // the journals were read too early
		if d.end() != 8 || !r.endsEarly(d) {
			t.Errorf("%v: a scan that ends at %d, inside a batch, isn't early", mode, d.end())
		}
		f := must[*os.File](t)(os.OpenFile(filepath.Join(dir, metafile.CursorFile), os.O_RDWR, 0))
		defer f.Close()
		var sum [4]byte
		if _, err := f.ReadAt(sum[:], 40); err != nil {
			t.Fatal(err)
		}
		binary.LittleEndian.PutUint32(sum[:], ^binary.LittleEndian.Uint32(sum[:]))
		if _, err := f.WriteAt(sum[:], 40); err != nil {
			t.Fatal(err)
		}
		if !r.endsEarly(d) {
			t.Errorf("%v: it isn't early while the page has no valid checksum", mode)
		}
	}
}
