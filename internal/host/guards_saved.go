package host

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/internal/unique"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Announce declares the producer's window before it has a batch, if the writer can do that now.
func (p *Guarded) Announce(ctx context.Context, w Writer) {
	if _, err := w.Term(); err == nil {
		_ = p.declare(ctx, w) // the first batch tries again
	}
}

// declare makes retention save the keys of the producer's window.
func (p *Guarded) declare(ctx context.Context, w Writer) error {
	if p.Rule.Window == 0 || p.declared.Load() {
		return nil
	}
	err := w.DeclareKeys(ctx, savedkeys.Window{Fields: p.guard.fields, Span: p.Rule.Window})
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, stream.ErrNoSpace) { // a drop then leaves a gap
		return nil
	}
	p.declared.Store(err == nil)
	return err
}

// savedKeys are the keys that retention has saved for a guard.
type savedKeys struct {
	sources []keySource
	writes  uint64 // savedkeys.Writes, before they were read
	current bool
	any     bool // of the sources can refuse a batch
}

// A keySource is the guard's own stream, or a partition from which keys have moved to it when their set grew.
type keySource struct {
	dir  string
	id   [16]byte
	file os.FileInfo
	rule *savedkeys.Rule // may be nil
	lost int64           // the latest ts of the keys in a file that cannot be read
}

func keySources(info stream.Info, fields string) ([]keySource, error) {
	sources := []keySource{{dir: info.Dir, id: info.ID}}
	index, err := strconv.Atoi(filepath.Base(info.Dir))
	if err != nil {
		return sources, nil
	}
	set := filepath.Dir(info.Dir)
	layout, err := partition.ReadLayout(set)
	if errors.Is(err, stream.ErrNotFound) {
		return sources, nil
	}
	if err != nil {
		return nil, err
	}
	if !slices.Contains(strings.Split(fields, ","), info.Versions().Original(layout.Key)) {
		return sources, nil
	}
	for i := range unique.EarlierPartitions(layout.Before, index) {
		earlier, err := streams.ReadInfo(disk.OS(), partition.Dir(set, i))
		if err != nil {
			return nil, err
		}
		sources = append(sources, keySource{dir: earlier.Dir, id: earlier.ID})
	}
	return sources, nil
}

// refresh reads the files that have changed.
func (s *savedKeys) refresh(w Writer, fields string) (err error) {
	writes := savedkeys.Writes()
	if s.current && writes == s.writes {
		return nil
	}
	if s.sources == nil {
		s.writes = writes // a restore may have replaced what was written before
		if s.sources, err = keySources(w.View().Info(), fields); err != nil {
			return err
		}
	}
	s.current, s.any = false, false
	for i := range s.sources {
		source := &s.sources[i]
		if err := source.read(fields, s.writes); err != nil {
			return err
		}
		hasKeys := source.rule != nil && len(source.rule.Keys) > 0
		s.any = s.any || hasKeys || source.lost != unique.Never
	}
	s.writes, s.current = writes, true
	return nil
}

func (s *keySource) read(fields string, seen uint64) error {
	// A small file can be replaced twice within a tick of the clock, and so look unchanged.
	const small = 1 << 20
	file, _ := os.Stat(filepath.Join(s.dir, metafile.KeysFile)) // Read reports the error
	if Unchanged(s.file, file) && file.Size() > small {
		return nil
	}
	f, err := savedkeys.ReadNewer(s.dir, s.id, seen)
	if err != nil {
		return err
	}
	s.rule, s.lost = f.Rule(fields), unique.Never
	if f.Unreadable {
		fields = "" // whatever its head says, no key is saved
	}
	if f.Damaged { // producers may have opened before that was known
		if s.lost, err = lostIn(s.dir, fields); err != nil {
			return err
		}
	}
	s.file = file
	return nil
}

// lostIn returns the latest ts of the keys that a stream has neither stored nor saved.
func lostIn(dir, fields string) (int64, error) {
	r, err := stream.OpenReader(dir)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	snap, err := r.Snapshot()
	if err != nil {
		return 0, err
	}
	defer snap.Close()
	gaps, _, err := streams.KeyGaps(snap, fields, 0)
	return max(gaps.Gone, gaps.Unsaved), err
}

// checkSaved refuses a batch that repeats a saved key. It must follow every look at the records: a key is saved before
// its record is dropped, so one of the two finds it.
func (p *Guarded) checkSaved(w Writer, rows []byte) error {
	saved := &p.guard.saved
	if p.Rule.Window == 0 {
		return nil
	}
	if err := saved.refresh(w, p.guard.fields); err != nil || !saved.any {
		return err
	}
	width := p.key.Schema.Width()
	for i := range len(rows) / width {
		record := rows[i*width:][:width]
		hash, present := savedkeys.Hash(p.key.Schema, p.key.Fields, record)
		if !present {
			continue
		}
		expired := p.Rule.ExpiredBy(schema.Time(record))
		for _, source := range saved.sources {
			if source.rule != nil && source.rule.LastUse(hash) > expired {
				return &unique.Refusal{Err: unique.ErrDuplicate, Record: i}
			}
			if source.lost > expired && !p.Rule.AllowGaps {
				return &unique.Refusal{Err: unique.ErrGone, Record: i}
			}
		}
	}
	return nil
}
