package tier

// A directory has 7 days in its settings, and the bucket has recorded 2557. Either the operator has just lowered the
// value here, or production has moved to a copy and raised it there. To tell these apart, a directory notes its own
// days: the longest value that it has had since it last agreed with the bucket. It shortens no longer one.
//
// The note rises before an upload can record the value, and falls only after the bucket has the lower one. If it cannot
// be written, as on a full disk, a later upload does that.

import (
	"context"
	"math"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

func (t *Tier) ownDaysPath() string {
	return filepath.Join(t.dir, metafile.Tier, metafile.TierKeepDays)
}

func (t *Tier) ownDays() (days int, noted bool) {
	b, err := streamdir.Read(t.fsys, t.ownDaysPath(), streamdir.SmallMax)
	n, valid := decodeNumber(b)
	return int(min(n, math.MaxInt)), err == nil && valid
}

func (t *Tier) writeOwnDays(days int) error {
	_ = t.fsys.Mkdir(filepath.Dir(t.ownDaysPath())) // it usually exists, and Replace fails otherwise
	return disk.Replace(t.fsys, t.ownDaysPath(), disk.Content(encodeNumber(uint64(days))))
}

// raiseOwnDays notes a setting that is longer than the note.
func (t *Tier) raiseOwnDays() {
	wanted, err := t.wantedDays()
	if own, noted := t.ownDays(); err == nil && noted && keepsLonger(wanted, own) {
		_ = t.writeOwnDays(wanted)
	}
}

// settleOwnDays notes the directory's setting, unless the bucket still has a longer one.
func (t *Tier) settleOwnDays(ctx context.Context) {
	wanted, err := t.wantedDays()
	own, noted := t.ownDays()
	settled := noted && own == wanted
	if err != nil || settled || !t.hasRoom() {
		return
	}
	root := t.seen()
	if noted { // another process may have recorded those days since that root
		root, err = t.refresh(ctx)
	}
	if err != nil || root == nil {
		return
	}
	if recorded, err := t.recordedDays(ctx, root.Files); err == nil && !keepsLonger(recorded.days, wanted) {
		_ = t.writeOwnDays(wanted)
	}
}

// mayShorten reports whether this directory may keep records for fewer days than a root's files say.
func (t *Tier) mayShorten(ctx context.Context, files []objectRef) (bool, error) {
	if t.moved() {
		return false, nil
	}
	recorded, err := t.recordedDays(ctx, files)
	if err != nil {
		return false, err
	}
	wanted, err := t.wantedDays()
	if err != nil {
		return false, err
	}
	if recorded.file == (objectRef{}) || !keepsLonger(recorded.days, wanted) {
		return true, nil
	}
	if own, noted := t.ownDays(); noted {
		return !keepsLonger(recorded.days, own), nil
	}
	// Earlier releases kept no note, so nothing proves whose value the bucket has. A node that has just joined has none
	// either, but its setting comes from the cluster's log.
	return t.replicated(), nil
}

// NoteKeepDays records the present setting as the directory's own before it is replaced, and returns it. It needs no
// bucket, because the old one may be gone. It is for Ledger's own packages, and not part of the supported API.
func NoteKeepDays(dir string) int {
	m, err := readStreamFile(dir)
	if err != nil || len(m.Tier) == 0 {
		return 0
	}
	t, wanted := &Tier{dir: dir, fsys: disk.OS()}, keepDaysOf(string(m.Tier))
	if own, noted := t.ownDays(); !noted || keepsLonger(wanted, own) {
		_ = t.writeOwnDays(wanted)
	}
	return wanted
}

// UploadSettings is Upload of the small files only.
func (t *Tier) UploadSettings(ctx context.Context) error {
	err := t.withTurn(ctx, func() error {
		return t.withSourceAfterTail(ctx, func(s *source) error {
			s.filesOnly = true
			return t.upload(ctx, s, new(UploadReport))
		})
	})
	return t.failed("upload the settings", err)
}
