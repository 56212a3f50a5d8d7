package tier

// This file decides for how many days the bucket keeps records.
//
// The setting is in the stream's stream.json, and each upload records that file in the bucket. A copy of the directory
// on another machine is the same owner as the original, and cannot be told from a directory that has moved: see
// copies.go. So both continue to upload and expire, but only the directory in its marked place may shorten the
// recorded value, and only if that value was its own: see keep_own.go.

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

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// location identifies the stream's directory by its path. Every release compares the whole mark, with its leading 0.
func (t *Tier) location() string {
	path, err := filepath.Abs(t.dir)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		path = t.dir // at worst, the directory counts as moved
	}
	return "0 " + path + "\n"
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
	if err := disk.Replace(t.fsys, t.locationPath(), disk.Content([]byte(t.location()))); err != nil {
		return err
	}
	return t.markOrigin()
}

// markFirstLocation marks a directory that has no mark. On a full disk, a later call does.
func (t *Tier) markFirstLocation() {
	if _, err := t.fsys.Stat(t.locationPath()); errors.Is(err, fs.ErrNotExist) && t.hasRoom() {
		_ = t.markLocation()
	} else if origin, _ := t.readOrigin(); origin == "" && !t.moved() && t.hasRoom() {
		_ = t.markOrigin() // the mark is from an earlier release
	} else {
		t.followMove()
	}
}

// keepDaysOf returns the KeepDays of settings in the form of stream.Info. Invalid ones keep everything.
func keepDaysOf(settings string) int { return max(0, settingsIn(settings).KeepDays) }

func settingsIn(text string) (s Settings) {
	_ = json.Unmarshal([]byte(text), &s) // a Tier from Open needs no valid settings
	return s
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

// wantedDays returns the KeepDays of this directory's settings.
func (t *Tier) wantedDays() (int, error) {
	if t.clusterSettings != "" { // a replica's stream.json may lag behind the log
		return keepDaysOf(t.clusterSettings), nil
	}
	info, err := t.currentInfo()
	return keepDaysOf(info.Tier), err
}

// lifetime returns the setting in force for the bucket whose newest root is given.
func (t *Tier) lifetime(ctx context.Context, root *manifest) (lifetime, error) {
	wanted, err := t.wantedDays()
	if err != nil {
		return lifetime{}, err
	}
	l := lifetime{wanted: wanted, now: time.Now()}
	l.days, err = t.daysInForce(ctx, root.Files, l.wanted)
	l.cutoff = Settings{KeepDays: l.days}.Cutoff(l.now, t.info.Schema.Unit())
	return l, err
}

// daysInForce returns wanted, or the value in a root's files if this directory may not shorten that.
func (t *Tier) daysInForce(ctx context.Context, files []objectRef, wanted int) (int, error) {
	if wanted == 0 || len(files) == 0 {
		return wanted, nil
	}
	recorded, err := t.recordedDays(ctx, files)
	if err != nil || !keepsLonger(recorded.days, wanted) {
		return wanted, err
	}
	if may, err := t.mayShorten(ctx, files); err != nil || !may {
		return recorded.days, err
	}
	return wanted, nil
}

// recordedSetting is the KeepDays of a stream.json in the bucket.
type recordedSetting struct {
	file objectRef // zero if it is lost, which proves no limit
	days int
}

// recordedDays returns the setting among a root's files.
func (t *Tier) recordedDays(ctx context.Context, files []objectRef) (none recordedSetting, _ error) {
	i := slices.IndexFunc(files, func(f objectRef) bool { return f.Name == metafile.StreamFile })
	if i < 0 {
		return none, nil
	}
	if known := t.recorded.Load(); known != nil && known.file == files[i] {
		return *known, nil
	}
	// The local file is usually the same, which saves a request.
	b, err := streamdir.Read(t.fsys, filepath.Join(t.dir, metafile.StreamFile), sidecarMax)
	if err != nil || sha256.Sum256(b) != files[i].SHA256 {
		b, err = t.store.smallFile(ctx, files[i])
	}
	var m metafile.Stream
	if err == nil {
		m, err = metafile.DecodeStream(metafile.StreamFile, b)
	}
	if damage(err) {
		t.store.warn.damaged(err)
		return none, nil
	}
	if err != nil {
		return none, err
	}
	found := recordedSetting{files[i], keepDaysOf(string(m.Tier))}
	t.recorded.Store(&found)
	return found, nil
}

// keepRecordedDays gives the stream.json that is about to be uploaded the setting in force. Otherwise a copy would
// shorten the recorded value, and a restore would bring that back.
func (t *Tier) keepRecordedDays(ctx context.Context, root *manifest, f *smallFiles) error {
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
func (t *Tier) noteRaise(ctx context.Context, next *manifest, f *smallFiles) error {
	own := f.content[metafile.StreamFile]
	unchanged := func(r objectRef) bool { return r.SHA256 == sha256.Sum256(own) }
	if next.lapsedFrom() <= next.erasedEnd() || slices.ContainsFunc(next.Files, unchanged) {
		return nil
	}
	m, err := metafile.DecodeStream(metafile.StreamFile, own)
	if err != nil {
		return err
	}
	recorded, err := t.recordedDays(ctx, next.Files)
	if err != nil || !keepsLonger(keepDaysOf(string(m.Tier)), recorded.days) {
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

// encodeNumber adds a checksum, because a wrong digit would erase records.
func encodeNumber(n uint64) []byte {
	digits := strconv.AppendUint(nil, n, 10)
	return fmt.Appendf(digits, " %08x", crc32.ChecksumIEEE(digits))
}

// decodeNumber returns 0 and false for anything that encodeNumber has not written.
func decodeNumber(b []byte) (n uint64, valid bool) {
	digits, _, _ := bytes.Cut(b, []byte(" "))
	n, _ = strconv.ParseUint(string(digits), 10, 64)
	if !bytes.Equal(b, encodeNumber(n)) {
		return 0, false
	}
	return n, true
}

// writeErased never lowers the number.
func (s *store) writeErased(ctx context.Context, end uint64) error {
	if known, err := s.readErased(ctx); err != nil || known >= end {
		return err
	}
	b := encodeNumber(end)
	return s.replace(ctx, erasedKey, bytes.NewReader(b), sha256.Sum256(b))
}

// readErased returns 0 if the object is missing or corrupt, which proves nothing.
func (s *store) readErased(ctx context.Context) (uint64, error) {
	b, err := s.whole(ctx, erasedKey, streamdir.SmallMax)
	if err != nil && !damage(err) {
		return 0, err
	}
	end, _ := decodeNumber(b)
	return end, nil
}

// needsAdoption says why a directory's setting is not in force.
func (t *Tier) needsAdoption(l lifetime) string {
	cause := "another copy of this directory may have set --keep-days"
	if t.moved() {
		cause = "this directory is a copy or has moved"
	}
	return cause + ", so the bucket still keeps records " + describeDays(l.days) +
		"; if this directory is the one that continues, run ledgerctl tier adopt"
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
