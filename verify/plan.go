package verify

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A planner finds out what would make a stream valid.
type planner struct {
	*audit
	do   *plan
	ctx  context.Context
	have journal.Ranges // in files that stay or will be written, or in drops.json
	seen []journal.Sealed
	took map[string]bool // files that are to be set aside
	made map[string]bool // files that are to be written or named: what they replace is copied then
	used uint64          // numbers below it were given to records once, as names of damaged files say
}

// A keeper is where records of a file that doesn't stay can be had from.
type keeper struct {
	name       string
	first, end uint64
	rows       func(from, to uint64) ([]byte, error)
	header     segment.Header
	schema     *schema.Schema
	sound      bool // the file is right as it is
	link       bool // it is a link to the file
}

// planRepair makes the plan. Nothing is changed.
func (a *audit) planRepair(ctx context.Context, fsys disk.FS, from *backup) (*plan, error) {
	if err := a.forbidden(); err != nil {
		return nil, err
	}
	for _, p := range a.report.Problems {
		if p.Kind == KindVersion {
			return nil, fmt.Errorf("%s: %w", p.File, disk.ErrVersion)
		}
	}
	r := &planner{audit: a, ctx: ctx, took: map[string]bool{}, made: map[string]bool{},
		do: &plan{fsys: fsys, dir: a.dir, now: time.Now().UTC(), backup: from}}
	if from != nil {
		if err := from.fits(r); err != nil {
			return nil, err
		}
	}
	if a.streamErr != nil {
		if err := r.streamFile(); err != nil {
			return nil, err
		}
	}
	if !a.known && from != nil {
		return r.do, nil // the next round goes on, with stream.json
	}
	if !a.known {
		r.do.leave = append(r.do.leave, Action{Op: OpLeave, File: metafile.StreamFile,
			Detail: r.whyUnknown()})
		return r.do, nil
	}
	if err := r.linkedFiles(); err != nil {
		return nil, err
	}
	if err := r.planBase(); err != nil {
		return nil, err
	}
	keepers, err := r.files()
	if err != nil {
		return nil, err
	}
	r.restore(keepers)
	if err := r.journalsAndLosses(); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(a.report.Problems, func(p Problem) bool { return p.File == metafile.CursorFile }) {
		r.aside(metafile.CursorFile, 0, 0, "not a cursors page of this stream; the next writer creates one")
	}
	if err := r.restoreSidecars(); err != nil {
		return nil, err
	}
	if err := r.restoreEvidence(); err != nil {
		return nil, err
	}
	if err := r.repairKeys(); err != nil {
		return nil, err
	}
	if err := r.giveUpState(); err != nil {
		return nil, err
	}
	r.sidecars()
	r.consumerFiles()
	r.otherTypes()
	return r.do, r.schemasFile()
}

// forbidden is the error of a file that may not be read. It may be good: who repairs has
// to be allowed to see all of the stream.
func (a *audit) forbidden() error {
	errs := slices.Collect(maps.Values(a.unread))
	for _, f := range a.segments {
		errs = append(errs, f.err)
	}
	for _, j := range a.journals {
		errs = append(errs, j.err)
	}
	if a.base != nil {
		errs = append(errs, a.base.errs...)
	}
	errs = append(errs, a.evidence.err)
	for _, l := range a.evidence.logs {
		errs = append(errs, l.err)
	}
	for _, c := range a.consumers {
		errs = append(errs, c.err)
	}
	for _, err := range errs {
		if errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

// otherTypes plans to set aside what is no file and has the name of one of the stream's.
func (r *planner) otherTypes() {
	for _, p := range r.report.Problems {
		switch {
		case p.Kind != KindType:
		case p.File == metafile.Quarantine: // it can't go into itself
			r.do.leave = append(r.do.leave, Action{Op: OpLeave, File: p.File,
				Detail: "rename or remove it: a repair needs a directory of that name"})
		default:
			r.aside(p.File, 0, 0, p.Detail)
		}
	}
}

// What is lost with a file that nothing can replace.
var without = map[string]string{
	metafile.ProducersFile: "a producer's retried batch is rejected, not appended twice",
	metafile.DictionaryFile: "records keep their dictionary codes, but the strings are lost: restore a copy if " +
		"there is one",
	metafile.ImportsFile: "a file that is imported again is appended again, from its beginning",
	metafile.KeysFile:    "a batch is refused if its window of unique keys has dropped records",
	metafile.StateFile:   "positions and open orders lack the dropped records, until an opening is adopted",
	metafile.OwnersFile:  "a producer instance that was taken over can connect again",
}

// sidecars plans to set aside those that are damaged or another stream's.
func (r *planner) sidecars() {
	for _, p := range r.report.Problems {
		if p.File == metafile.ProducersFile {
			r.forgetProducers()
		} else if metafile.Sidecar(p.File) {
			r.aside(p.File, 0, 0, without[p.File])
		}
	}
}

// forgetProducers plans a file of producers in which all are forgotten. Without one they
// would be new, and what they send again would be appended twice.
func (r *planner) forgetProducers() {
	if r.made[metafile.ProducersFile] {
		return
	}
	r.made[metafile.ProducersFile] = true
	var t producer.Table
	t.ForgetAll()
	r.do.metadata = append(r.do.metadata, rewrite{at: -1, data: t.Encode(r.id, 0), Action: Action{
		Op: OpRebuild, File: metafile.ProducersFile, Detail: without[metafile.ProducersFile]}})
}

// aside plans to move a file to quarantine, once, and unless it is replaced.
func (r *planner) aside(name string, from, to uint64, detail string) {
	if !r.took[name] && !r.made[name] {
		r.took[name] = true
		r.do.away = append(r.do.away, move{Action: Action{Op: OpQuarantine, File: name,
			FromSeq: from, ToSeq: to, Detail: detail}})
	}
}

// streamFile plans to write stream.json again.
func (r *planner) streamFile() error {
	if from := r.do.backup; from != nil {
		return r.writeStream(r.settingsFrom(from))
	}
	if !r.known {
		return nil
	}
	if errors.Is(r.streamErr, errOutdated) {
		return r.writeStream(r.stream, "with the versions of "+metafile.SchemasFile+": check its other settings")
	}
	m := r.stream
	m.CreatedAt = r.do.now
	rows := 0
	for _, f := range r.segments {
		if f.err == nil && f.walk.headOK && r.ownTag(f.walk.header.Tag) {
			if at := time.UnixMilli(f.walk.header.SealedAt).UTC(); at.Before(m.CreatedAt) {
				m.CreatedAt = at
			}
			if f.walk.header.Layout() == segment.Rows {
				rows++
			}
		}
	}
	if rows > len(r.segments)/2 {
		m.Layout = segment.Rows.String()
	}
	compacted := r.recoverCompaction(&m)
	return r.writeStream(m, fmt.Sprintf("%s, capacity %d, %s, %s, no retention: check these settings, and correct "+
		"them with alter",
		m.Schema, m.Capacity, m.Durability, m.Layout)+compacted)
}

func (r *planner) writeStream(m metafile.Stream, detail string) error {
	detail += r.keepEvidence(&m)
	m.Version = max(m.Version, r.minVersion())
	b, err := m.Encode()
	if err != nil {
		return err
	}
	r.made[metafile.StreamFile] = true
	r.do.metadata = append(r.do.metadata, rewrite{at: -1, data: b, Action: Action{Op: OpRebuild,
		File: metafile.StreamFile, Detail: detail}})
	return nil
}

// files decides which sealed files stay, which are set aside, and what records
// those still prove.
func (r *planner) files() ([]keeper, error) {
	var keepers []keeper
	for _, f := range r.segments {
		if err := r.ctx.Err(); err != nil {
			return nil, err
		}
		k, err := r.decide(f)
		if err != nil {
			return nil, err
		}
		if k != nil {
			keepers = append(keepers, *k)
		}
	}
	for _, e := range r.entries {
		base, ok := strings.CutSuffix(e.Name, pending)
		first, isSegment := segment.ParseName(base)
		if !ok || !isSegment || !e.Regular {
			continue
		}
		k, err := r.image(filepath.Join(r.dir, e.Name), first)
		if err != nil {
			return nil, err
		}
		if k != nil {
			keepers = append(keepers, *k)
		}
		r.aside(e.Name, 0, 0, "left by an interrupted repair")
	}
	keepers = append(keepers, r.linkedSegments()...)
	slices.SortStableFunc(keepers, func(a, b keeper) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.end, a.end))
	})
	return keepers, nil
}

// decide says what becomes of one sealed file. It returns what records it proves if it
// can't stay as it is.
func (r *planner) decide(f *segmentFile) (*keeper, error) {
	if r.obsolete(f) {
		return nil, nil // unlinked by the next writer
	}
	if r.right(f) && f.first == f.walk.header.First {
		h := f.walk.header
		if lacks(r.gone, h.First, h.End()) && lacks(r.have, h.First, h.End()) {
			r.stays(h)
			return nil, nil
		}
	}
	if f.err == nil && f.walk.headOK && !f.walk.header.Legacy && !r.ownTag(f.walk.header.Tag) {
		r.aside(f.name, 0, 0, "belongs to another stream")
		return nil, nil
	}
	if f.err != nil && f.err != errShrunk {
		r.giveUp(f, "the disk cannot read it")
		return nil, nil
	}
	k, err := r.image(filepath.Join(r.dir, f.name), f.first)
	switch {
	case err != nil:
		return nil, err
	case k != nil:
		return k, nil
	case f.walk.headOK || f.written:
		r.giveUp(f, "its records cannot be verified")
	default:
		r.aside(f.name, 0, 0, "not recognizable as a segment of this stream")
	}
	return nil, nil
}

// giveUp plans to quarantine a segment of the stream, and keeps its sequence numbers from reuse.
func (r *planner) giveUp(f *segmentFile, reason string) {
	had, known := r.rangeOf(f)
	if !known {
		had, known = r.rangeInBackup(f, had)
	}
	if !known {
		reason += "; no file gives its number of records, so this is the largest possible range"
	}
	r.used = max(r.used, had.To)
	r.aside(f.name, had.From, had.To, reason)
}

// lacks reports whether nothing of [from, to) is in the set.
func lacks(r journal.Ranges, from, to uint64) bool {
	next, ok := r.Next(from)
	return !ok || next >= to
}

// right reports whether a file is one of this stream and whole.
func (r *planner) right(f *segmentFile) bool {
	if f.bad() || !f.walk.headOK || f.walk.header.Legacy || !r.ownTag(f.walk.header.Tag) {
		return false
	}
	return !slices.ContainsFunc(r.report.Problems, func(p Problem) bool {
		return p.File == f.name &&
			p.Kind != KindOverlap
	})
}

// stays counts a file among those that are not touched.
func (r *planner) stays(h segment.Header) {
	r.have = r.have.Add(h.First, h.End())
	r.seen = append(r.seen, journal.Sealed{First: h.First, End: h.End(),
		Durable: h.Flags&segment.FlagDurable != 0})
}

// image returns what records of a sealed file can be proven, or nil. first is what its
// name says.
func (r *planner) image(path string, first uint64) (*keeper, error) {
	b, err := r.readImage(r.do.fsys, path, first)
	if err != nil {
		return nil, err
	}
	s := r.schemaOf(b, first)
	x, ok := salvageSegment(b, s, r.stream, first)
	if !ok {
		return nil, nil
	}
	h := x.header
	return &keeper{name: filepath.Base(path), first: h.First, end: h.End(), header: h, schema: s,
		sound: bytes.Equal(b, x.image),
		rows: func(from, to uint64) ([]byte, error) {
			b, err := r.readImage(r.do.fsys, path, first)
			if err != nil {
				return nil, err
			}
			y, ok := salvageSegment(b, s, r.stream, first)
			if !ok || y.header != h {
				return nil, fmt.Errorf("%s: %w: it changed during the repair", path, disk.ErrCorrupt)
			}
			return rowsOf(nil, y.image, s, h, from, to), nil
		}}, nil
}

// restore plans to write the files whose records are wanted, and sets aside
// those that are not replaced by that.
func (r *planner) restore(keepers []keeper) {
	for _, g := range r.gone {
		r.have = r.have.Add(g.From, g.To)
	}
	for _, k := range keepers {
		for _, g := range r.have.Gaps(k.first, k.end) {
			if k.name == segment.Name(g.From)+pending && k.sound && g.To == k.end {
				r.ready(k)
				continue
			}
			from := "from " + k.name
			if k.link {
				from = "from the link's target"
			}
			r.write(k.schema, k.header.Layout(), k.header.Flags, k.header.SealedAt, g, from,
				func() ([]byte, error) { return k.rows(g.From, g.To) })
		}
	}
	for _, k := range keepers {
		if !strings.HasSuffix(k.name, pending) {
			r.aside(k.name, k.first, k.end, "its records are in another file")
		}
	}
}

// write plans a sealed file of the records of a range.
func (r *planner) write(s *schema.Schema, l segment.Layout, flags uint32, sealedAt int64, g journal.Range,
	detail string, rows func() ([]byte, error)) {
	name := segment.Name(g.From)
	r.claimName(name)
	m := segment.Meta{ID: r.id, Capacity: uint32(r.stream.Capacity), Schema: s}
	flags &= segment.FlagDurable
	r.do.images = append(r.do.images, image{
		Action: Action{Op: OpRebuild, File: name, FromSeq: g.From, ToSeq: g.To, Detail: detail},
		encode: func() ([]byte, error) {
			b, err := rows()
			if err != nil {
				return nil, err
			}
			var w segment.Writer
			image, _, err := w.Encode(m, l, b, sealedAt, flags)
			return image, err
		},
	})
	r.have = r.have.Add(g.From, g.To)
	r.seen = append(r.seen, journal.Sealed{First: g.From, End: g.To, Durable: flags != 0})
}

// ready plans to give a file that an interrupted repair left its name.
func (r *planner) ready(k keeper) {
	name := segment.Name(k.first)
	r.claimName(name)
	r.do.images = append(r.do.images, image{Action: Action{Op: OpRebuild, File: name,
		FromSeq: k.first, ToSeq: k.end, Detail: "from " + k.name}})
	r.stays(k.header)
}

// claimName takes back that a file, or what is to become it, is set aside: it
// will be replaced, and copied to quarantine before.
func (r *planner) claimName(name string) {
	r.made[name], r.made[name+pending] = true, true
	r.do.away = slices.DeleteFunc(r.do.away, func(m move) bool {
		return m.File == name ||
			m.File == name+pending
	})
}
