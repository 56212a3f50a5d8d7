package segment

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

func TestOnlyFilesInUseAreCheckedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64})
		if err != nil {
			t.Fatal(err)
		}
		image, h, err := new(Writer).Encode(Meta{Capacity: 1, Schema: s}, Columns, make([]byte, s.Width()), 1, 0)
		path := filepath.Join(t.TempDir(), Name(0))
		if err := errors.Join(err, os.WriteFile(path, image, 0o600)); err != nil {
			t.Fatal(err)
		}
		f, err := Open(path, s, h.Tag)
		if err != nil {
			t.Fatal(err)
		}
		g, err := f.Acquire()
		if err != nil {
			t.Fatal(err)
		}
		defer f.Evict()
		defer f.Release()
		for range 20 {
			err := g.Check(0)
			time.Sleep(disk.CheckLifetime / 3)
			synctest.Wait()
			if err != nil || f.trusted() != checkedColumn(1) {
				t.Fatalf("a lookup would wait, or an unused column was read: %b, %v", f.trusted(), err)
			}
		}
		time.Sleep(disk.CheckLifetime)
		if f.trusted() != 0 || f.expiry.timed.Load() {
			t.Errorf("an idle file still has checks or a timer: %b", f.trusted())
		}
	})
}
