package tier

// This file decides for how many days the bucket keeps records.
//
// The setting is in the stream's stream.json, and each upload records that file in the bucket. A copy of the directory
// that cp makes is the same owner as the original, and could not be told from a directory that has moved. So both
// continue to upload and expire, but only the directory in its marked place may shorten the recorded value.

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/metafile"
)

// location identifies the stream's directory by its path and its inode. A file system's snapshot that is mounted
// beside the original differs only in the first, and a copy on another machine often only in the second.
func (t *Tier) location() string {
	path, err := filepath.Abs(t.dir)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		path = t.dir // at worst, the directory counts as moved
	}
	return fmt.Sprintf("%x %s\n", disk.Origin(t.fsys, path), path)
}

func (t *Tier) locationPath() string {
	return filepath.Join(t.dir, metafile.Tier, metafile.TierLocation)
}

// moved reports whether the directory is a copy, or has changed its place. One without a mark has not.
func (t *Tier) moved() bool {
	mark, err := streamdir.Read(t.fsys, t.locationPath(), streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return false
	}
	return string(mark) != t.location()
}

// markLocation makes the directory's present place the marked one.
func (t *Tier) markLocation() error {
	if err := t.fsys.Mkdir(filepath.Dir(t.locationPath())); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return disk.Replace(t.fsys, t.locationPath(), disk.Content([]byte(t.location())))
}

// markFirstLocation marks a directory that has no mark. On a full disk, a later call does.
func (t *Tier) markFirstLocation() {
	if _, err := t.fsys.Stat(t.locationPath()); errors.Is(err, fs.ErrNotExist) && t.hasRoom() {
		_ = t.markLocation()
	}
}

// keepDaysOf returns the KeepDays of settings in the form of stream.Info. Invalid ones keep everything.
func keepDaysOf(settings string) int {
	var s Settings
	_ = json.Unmarshal([]byte(settings), &s) // a Tier from Open needs no valid settings
	return max(0, s.KeepDays)
}

// keepsLonger reports whether a KeepDays of a keeps records for longer than one of b.
func keepsLonger(a, b int) bool { return b != 0 && (a == 0 || a > b) }

func describeDays(days int) string {
	if days == 0 {
		return "for ever"
	}
	return fmt.Sprintf("for %d days", days)
}

// A lifetime is how long the bucket keeps records, at one moment.
type lifetime struct {
	days   int // in force; 0 is for ever
	wanted int // by this directory's setting, which is shorter if it needs an adoption first
	now    time.Time
	cutoff int64 // the setting in force excludes the records before it
}

// lifetime returns the setting in force for the bucket whose newest root is given.
func (t *Tier) lifetime(ctx context.Context, root *Root) (lifetime, error) {
	settings := t.clusterSettings // a replica's stream.json may lag behind the log
	if settings == "" {
		info, err := t.currentInfo()
		if err != nil {
			return lifetime{}, err
		}
		settings = info.Tier
	}
	l := lifetime{wanted: keepDaysOf(settings), now: time.Now()}
	var err error
	l.days, err = t.daysInForce(ctx, root.Files, l.wanted)
	l.cutoff = Settings{KeepDays: l.days}.Cutoff(l.now, t.info.Schema.Unit())
	return l, err
}

// daysInForce returns wanted, or the value in a root's files if this directory may not shorten that.
func (t *Tier) daysInForce(ctx context.Context, files []Ref, wanted int) (int, error) {
	if wanted == 0 || len(files) == 0 || !t.moved() {
		return wanted, nil
	}
	recorded, err := t.recordedDays(ctx, files)
	if err != nil || keepsLonger(recorded, wanted) {
		return recorded, err
	}
	return wanted, nil
}

// recordedSetting is the KeepDays of the stream.json with that checksum.
type recordedSetting struct {
	sum  Sum
	days int
}

// recordedDays returns the KeepDays in the stream.json among a root's files. A lost file proves no limit.
func (t *Tier) recordedDays(ctx context.Context, files []Ref) (int, error) {
	i := slices.IndexFunc(files, func(f Ref) bool { return f.Name == metafile.StreamFile })
	if i < 0 {
		return 0, nil
	}
	if known := t.recorded.Load(); known != nil && known.sum == files[i].SHA256 {
		return known.days, nil
	}
	b, err := t.store.smallFile(ctx, files[i])
	var m metafile.Stream
	if err == nil {
		m, err = metafile.DecodeStream(metafile.StreamFile, b)
	}
	if damage(err) {
		t.store.warn.damaged(err)
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	days := keepDaysOf(string(m.Tier))
	t.recorded.Store(&recordedSetting{files[i].SHA256, days})
	return days, nil
}

// keepRecordedDays gives the stream.json that is about to be uploaded the setting in force. Otherwise a copy would
// shorten the recorded value, and a restore would bring that back.
func (t *Tier) keepRecordedDays(ctx context.Context, root *Root, f *smallFiles) error {
	if !t.moved() {
		return nil
	}
	m, err := metafile.DecodeStream(metafile.StreamFile, f.content[metafile.StreamFile])
	if err != nil {
		return err
	}
	wanted := keepDaysOf(string(m.Tier))
	days, err := t.daysInForce(ctx, root.Files, wanted)
	if err != nil || days == wanted {
		return err
	}
	var s Settings
	if err := json.Unmarshal(m.Tier, &s); err != nil {
		return err
	}
	s.KeepDays = days
	m.Tier = []byte(s.String())
	f.content[metafile.StreamFile], err = m.Encode()
	return err
}

// noteRaise lets the setting decide about records whose reason for expiring is unknown, if the files raise it. See
// Root.Lapsed. next still lists the files of the root before it.
func (t *Tier) noteRaise(ctx context.Context, next *Root, f *smallFiles) error {
	own := f.content[metafile.StreamFile]
	unchanged := func(r Ref) bool { return r.SHA256 == sha256.Sum256(own) }
	if next.lapsedFrom() <= next.erasedEnd() || slices.ContainsFunc(next.Files, unchanged) {
		return nil
	}
	m, err := metafile.DecodeStream(metafile.StreamFile, own)
	if err != nil {
		return err
	}
	recorded, err := t.recordedDays(ctx, next.Files)
	if err != nil || !keepsLonger(keepDaysOf(string(m.Tier)), recorded) {
		return err
	}
	erased, err := t.store.readErased(ctx)
	if err != nil {
		return err
	}
	next.Erased = max(next.Erased, min(erased, next.Floor))
	next.Lapsed = next.Floor - next.erasedEnd()
	return nil
}

// erasedKey is an object that repeats Root.Erased. A release that shares the bucket may drop that, and roots get lost.
const erasedKey = "erased"

// encodeErased adds a checksum, because a wrong digit would erase records.
func encodeErased(end uint64) []byte {
	digits := strconv.AppendUint(nil, end, 10)
	return fmt.Appendf(digits, " %08x", crc32.ChecksumIEEE(digits))
}

// writeErased never lowers the number.
func (s *store) writeErased(ctx context.Context, end uint64) error {
	if known, err := s.readErased(ctx); err != nil || known >= end {
		return err
	}
	b := encodeErased(end)
	return s.replace(ctx, erasedKey, bytes.NewReader(b), sha256.Sum256(b))
}

// readErased returns 0 if the object is missing or corrupt, which proves nothing.
func (s *store) readErased(ctx context.Context) (uint64, error) {
	b, err := s.whole(ctx, erasedKey, streamdir.SmallMax)
	if err != nil && !damage(err) {
		return 0, err
	}
	digits, _, _ := bytes.Cut(b, []byte(" "))
	end, _ := strconv.ParseUint(string(digits), 10, 64)
	if !bytes.Equal(b, encodeErased(end)) {
		return 0, nil
	}
	return end, nil
}

// needsAdoption says why a directory's setting is not in force.
func (l lifetime) needsAdoption() string {
	return "this directory is a copy or has moved, so the bucket still keeps records " + describeDays(l.days) +
		"; if it is the one that continues, run ledgerctl tier adopt"
}

// keepsExpired says why expired records are neither deleted nor back.
func (l lifetime) keepsExpired(from, to uint64) string {
	raise := "raise --keep-days"
	if l.days == 0 { // nothing is higher
		raise = "run ledgerctl tier set with --keep-days 999999 and again without it"
	}
	return fmt.Sprintf("the records [%d, %d) have expired, but the bucket keeps records %s, so their copies stay; "+
		"%s to bring them back, or erase them with ledgerctl tier expire --keep-days",
		from, to, describeDays(l.days), raise)
}
