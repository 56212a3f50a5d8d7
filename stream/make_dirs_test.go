package stream

import (
	"errors"
	"testing"
)

func TestCreateSyncsTheDirectoryOfAnInterruptedAttempt(t *testing.T) {
	for _, dir := range []string{"/r/left", "/r/left/s"} {
		d := newNthDisk(t)
		if err := d.FS().Mkdir("/r/left"); err != nil {
			t.Fatal(err)
		}
		s := must[*Stream](t)(CreateOn(d.FS(), dir, Options{Schema: stampSchema, Capacity: 4}))
		_, _, err := s.Append(stamped(0, 3))
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
		s = must[*Stream](t)(OpenOn(d.Cut(func(int) int { return 0 }).FS(), dir, OpenOptions{}))
		if end := s.Cursors().Appended; end != 3 {
			t.Errorf("%s has %d of 3 records", dir, end)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
