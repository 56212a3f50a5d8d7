package tier

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// appendMarked appends records whose bytes are all mark.
func appendMarked(t *testing.T, dir string, records int, mark byte) {
	s, err := stream.Open(dir, stream.OpenOptions{})
	noError(t, err)
	for range records {
		_, _, err := s.Append(bytes.Repeat([]byte{mark}, fills.Width()))
		noError(t, err)
	}
	noError(t, s.Close())
}

// A test copy uploads a tail, one segment, or so many that a part lists them. The original has dropped its first
// records, and keeps its Tier, as a server does.
func TestOriginalTakesTheArchiveBack(t *testing.T) {
	for _, foreign := range []int{3, 8, 200} {
		dir := newStream(t, 40)
		s, err := stream.Open(dir, stream.OpenOptions{Tier: Attend(Options{})})
		noError(t, err)
		settings := Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}
		noError(t, errorOf(s.Alter(stream.Change{Tier: new(settings.String())})))
		original, _, err := OpenStream(dir, Options{})
		noError(t, err, errorOf(original.Upload(t.Context())))
		noError(t, errorOf(s.Retain(retention.Policy{KeepRecords: 8}, false)), s.Close())
		noError(t, errorOf(original.Upload(t.Context())), errorOf(original.ShipTail(t.Context())))

		copied := filepath.Join(t.TempDir(), "fills")
		noError(t, sim.Copy(disk.OS(), copied, disk.OS(), dir))
		hideOriginal(t, copied)
		appendMarked(t, copied, foreign, 7)
		test, _, err := OpenStream(copied, Options{})
		noError(t, err, errorOf(test.Upload(t.Context())), errorOf(test.ShipTail(t.Context())))

		appendMarked(t, dir, 19, 1)
		_, tailErr := original.ShipTail(t.Context())
		_, err = original.Upload(t.Context())
		for _, err := range []error{tailErr, err} {
			if !errors.Is(err, ErrForked) || !strings.Contains(err.Error(), "ledgerctl tier adopt "+dir) {
				t.Fatalf("%d foreign records: the original gets %v", foreign, err)
			}
		}
		noError(t, original.Adopt(t.Context()), errorOf(original.Upload(t.Context())),
			errorOf(original.ShipTail(t.Context())))
		appendMarked(t, copied, 9, 7)
		if _, err := test.Upload(t.Context()); !errors.Is(err, ErrFenced) {
			t.Errorf("%d foreign records: the copy's upload gives %v", foreign, err)
		}
		if err := test.Adopt(t.Context()); !errors.Is(err, ErrForked) {
			t.Errorf("%d foreign records: the copy's adoption gives %v", foreign, err)
		}
		if report, err := original.Verify(t.Context(), VerifyOptions{Deep: true}); err != nil || len(report.Problems) > 0 {
			t.Errorf("%d foreign records: verification gives %v, %v", foreign, report.Problems, err)
		}

		remote := NewRemote(t.Context(), dir, Options{})
		t.Cleanup(func() { noError(t, remote.Close()) })
		want, err := rowsOf(snapshotWith(t, dir, stream.ReadOptions{Remote: remote}), 0, 59)
		dest := filepath.Join(t.TempDir(), "restored")
		noError(t, err, errorOf(Restore(t.Context(), original.store.b, original.id(), dest, Options{})))
		restored := snapshotWith(t, dest, stream.ReadOptions{})
		if got, err := rowsOf(restored, 0, uint64(restored.End())); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d foreign records: the archive has %d of %d bytes: %v", foreign, len(got), len(want), err)
		}
	}
}

func TestSecondMountIsToldFromASnapshot(t *testing.T) {
	dir, _, keep := tieredStream(t)
	keep(40)
	tr, _, err := OpenStream(dir, Options{})
	noError(t, err)
	snapshot := t.TempDir()
	noError(t, os.Mkdir(filepath.Join(snapshot, "tier"), 0o750))
	for other, want := range map[string]bool{dir: true, snapshot: false} {
		if same, err := tr.isMountedAt(other); err != nil || same != want {
			t.Errorf("%s: %v, %v", other, same, err)
		}
	}
}

// The model disk, like Windows, has no identity of files.
func TestOriginWithoutIdentityDependsOnThePlace(t *testing.T) {
	fsys := sim.New().FS()
	if a, b := (&Tier{fsys: fsys, dir: "/a"}).origin(), (&Tier{fsys: fsys, dir: "/b"}).origin(); a == b {
		t.Errorf("both origins are %s", a)
	}
}
