package evidencelog

import (
	"bytes"
	"errors"
	"testing"

	"example.com/ledger/internal/base/disk"
)

func TestFingerprintChangesOnlyWithOldFrames(t *testing.T) {
	l := Log{FS: disk.OS(), Dir: t.TempDir(), Generation: 1}
	payload := make([]byte, 2*ChunkSize-headerSize-trailerSize/2) // its trailer is in two files
	end := FrameSize(payload)
	after := func(change error) []byte {
		t.Helper()
		sum, err := l.Fingerprint(end)
		if err := errors.Join(change, err); err != nil {
			t.Fatal(err)
		}
		return sum
	}
	first := after(errors.Join(makeFolder(l.FS, l.Dir), l.Append(0, payload)))
	if !bytes.Equal(first, after(l.Append(end, payload))) {
		t.Error("an append changes it")
	}
	if bytes.Equal(first, after(l.replace(0, payload[:ChunkSize]))) {
		t.Error("another first file does not change it")
	}
}
