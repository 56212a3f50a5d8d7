package host

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/internal/format/savedkeys"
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

// savedFields returns the fields whose saved keys are checked for the producer, which needs a window for that.
func (p *Guarded) savedFields() string {
	if p.Rule.Window == 0 {
		return ""
	}
	return p.guard.fields
}

// takeOverUnsaved makes the guard answer for the records whose keys this writer could not save. An earlier leader may
// have told the producer that they are saved. It relies on that for records in the bucket, and beyond its table.
func (p *Guarded) takeOverUnsaved(w Writer) error {
	const smallestTable = unique.GenerationKeys / 2 // Java's
	done := p.reviewed && p.reviewedTerm == p.guard.term
	if done || p.Rule.Window == 0 {
		return nil
	}
	snap, err := w.View().Snapshot()
	if err != nil {
		return err
	}
	after := savedkeys.Window{Span: p.Rule.Window}.Expired(p.key.Now())
	if first, found := streams.SavedKeys(snap).FirstWithoutKeys(after, smallestTable); found {
		p.known = min(p.known, stream.Seq(first))
	}
	p.reviewed, p.reviewedTerm = true, p.guard.term
	return snap.Close()
}

// logDamage names the file and the remedy, because a refusal has room for neither.
func (p *Guarded) logDamage(err error) {
	if err == nil || p.loggedDamage {
		return
	}
	p.loggedDamage = true
	cmp.Or(p.Log, slog.Default()).Error("ledger: saved keys are corrupt; run ledgerctl repair --from a backup, or in a "+
		"cluster, run ledgerctl cluster lead with another node and replace this one", "err", err)
}

// savedKeys are the keys that retention has saved for a guard. The first source is its own stream.
type savedKeys []*keySource

// A keySource is the guard's own stream, or a partition from which keys have moved to it when their set grew.
type keySource struct {
	savedkeys.Lookup
	lost    int64       // the latest ts of the keys that corruption has taken
	current func() bool // nil if the keys must be read

	earlier *stream.Reader // of such a partition, which another process may write
}

// earlierPartitions returns the directories from which keys in some fields have moved to a stream.
func earlierPartitions(info stream.Info, fields string) (dirs []string, _ error) {
	index, err := strconv.Atoi(filepath.Base(info.Dir))
	if err != nil {
		return nil, nil
	}
	set := filepath.Dir(info.Dir)
	layout, err := partition.ReadLayout(set)
	if errors.Is(err, stream.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if !slices.Contains(strings.Split(fields, ","), info.Versions().Original(layout.Key)) {
		return nil, nil
	}
	for i := range unique.EarlierPartitions(layout.Before, index) {
		dirs = append(dirs, partition.Dir(set, i))
	}
	return dirs, nil
}

func (s *savedKeys) open(info stream.Info, fields string) error {
	dirs, err := earlierPartitions(info, fields)
	if err != nil {
		return err
	}
	*s = savedKeys{{}}
	for _, dir := range dirs {
		r, err := stream.OpenReader(dir)
		if err != nil {
			s.close()
			return err
		}
		*s = append(*s, &keySource{earlier: r})
	}
	return nil
}

func (s *savedKeys) close() {
	for _, source := range *s {
		source.Close()
		if source.earlier != nil {
			_ = source.earlier.Close() // it was only read
		}
	}
	*s = nil
}

func (s *savedKeys) expire() {
	for _, source := range *s {
		source.current = nil
	}
}

// refresh opens the runs that are new.
func (s *savedKeys) refresh(w Writer, fields string) error {
	if *s == nil {
		if err := s.open(w.View().Info(), fields); err != nil {
			return err
		}
	}
	for _, source := range *s {
		if err := source.refresh(w, fields); err != nil {
			s.close()
			return err
		}
	}
	return nil
}

func (s *keySource) mayRefuse() bool { return !s.IsEmpty() || s.lost != unique.Never }

func (s *keySource) refresh(w Writer, fields string) (err error) {
	switch {
	case s.current != nil && s.current():
	case s.earlier != nil:
		s.lost, s.current, err = streams.UseSavedKeys(s.earlier, fields, &s.Lookup)
	default:
		s.lost, s.current, err = streams.UseSavedKeys(w.View(), fields, &s.Lookup)
	}
	return err
}

// checkSaved refuses a batch that repeats a saved key. It must follow every look at the records: a key is saved before
// its record is dropped, so one of the two finds it.
func (p *Guarded) checkSaved(w Writer, rows []byte) error {
	g := p.guard
	if p.Rule.Window == 0 {
		return nil
	}
	if !g.refreshed { // on a cluster's node it costs system calls
		if err := g.saved.refresh(w, g.fields); err != nil {
			return err
		}
		g.refreshed = true
	}
	if !slices.ContainsFunc(g.saved, (*keySource).mayRefuse) {
		return nil
	}
	width := p.key.Schema.Width()
	var repeats []int
	for i := range len(rows) / width {
		record := rows[i*width:][:width]
		hash, present := savedkeys.Hash(p.key.Schema, p.key.Fields, record)
		if !present {
			continue
		}
		expired := p.Rule.ExpiredBy(schema.Time(record))
		for _, source := range g.saved {
			used, err := source.UsedAfter(hash, expired)
			if used {
				repeats = append(repeats, i)
				break
			}
			if err != nil && !errors.Is(err, stream.ErrCorrupt) && !errors.Is(err, stream.ErrFault) {
				return err
			}
			p.logDamage(err)
			lost := err != nil || source.lost > expired
			if lost && !p.Rule.AllowGaps && repeats == nil {
				return &unique.Refusal{Err: unique.ErrGone, Record: i}
			}
		}
	}
	return unique.Repeats(repeats)
}
