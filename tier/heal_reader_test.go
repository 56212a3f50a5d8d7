package tier

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/segment"
)

func TestOpenReaderSeesHealedSegments(t *testing.T) {
	if disk.KeepsOpenFiles(disk.OS()) {
		t.Skip("a mapped file cannot be replaced here")
	}
	tr, s := newTiered(t, 96, 96, new(storetest.Memory))
	noError(t, s.Close())
	reader, _ := newReader(t, tr, 0)
	readAll := func() {
		snap, err := reader.Snapshot()
		noError(t, err)
		wantRecords(t, snap, 96)
		noError(t, snap.Close())
	}
	readAll()

	path := segmentPath(tr.dir, 0)
	content, err := os.ReadFile(path)
	noError(t, err)
	clear(content[segment.HeaderSize:])
	noError(t, os.WriteFile(path, content, 0o640))
	_, err = tr.Heal(t.Context(), false)
	noError(t, err)
	readAll()
}

// readOnlyCursors is a directory whose cursors page belongs to another user.
type readOnlyCursors struct{ disk.FS }

func (f readOnlyCursors) OpenRW(path string) (disk.File, error) {
	if filepath.Base(path) == "cursors" {
		return nil, os.ErrPermission
	}
	return f.FS.OpenRW(path)
}

func TestHealWarnsIfItCannotTellReaders(t *testing.T) {
	tr, s := newTiered(t, 96, 96, new(storetest.Memory))
	noError(t, s.Close())
	noError(t, os.Truncate(segmentPath(tr.dir, 0), segment.HeaderSize))
	tr.fsys = readOnlyCursors{tr.fsys}
	r, err := tr.Heal(t.Context(), false)
	noError(t, err)
	if len(r.Healed) != 1 || !strings.Contains(r.Warning, "restart them") {
		t.Errorf("Heal reports %+v", r)
	}
}
