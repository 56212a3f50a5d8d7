package evidence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/stream"
)

// VerifyOptions say what Verify trusts. Without Keys and Against it only shows that the stream agrees with its
// own evidence log, which anyone who controls the directory can replace.
type VerifyOptions struct {
	// Against are checkpoints of this stream that the verifier has kept. They need Keys.
	Against []Checkpoint `json:"against,omitempty"`
	// Keys must have signed Against. They, or keys that they rotated to, must have signed the newest checkpoint.
	Keys PublicKeys `json:"keys,omitempty"`
	// SkipTiered lists tiered records in Report.Unchecked if the source has no bucket. Otherwise that is an error.
	SkipTiered bool `json:"skip_tiered,omitempty"`
}

// A Report is the result of Verify.
type Report struct {
	Checkpoint Checkpoint `json:"checkpoint"`          // the newest one in the log
	Partition  *Partition `json:"partition,omitempty"` // according to the audit log
	Verified   uint64     `json:"verified,string"`     // records that match a checkpoint
	Unsigned   uint64     `json:"unsigned,string"`     // records that no checkpoint covers
	Unchecked  []Range    `json:"unchecked,omitempty"` // see VerifyOptions.SkipTiered
	Removed    []Removal  `json:"removed,omitempty"`   // missing records that the audit log accounts for
	Notes      []string   `json:"notes,omitempty"`     // what an auditor should know, such as a new generation
	Findings   []string   `json:"findings,omitempty"`  // contradictions; there are none if the stream is intact
	// Affected has the records of the findings that are about a range of them, by their index in Findings.
	Affected map[int]Range `json:"affected,omitempty"`
}

// A Removal is an audit entry's account of missing records.
type Removal struct {
	Range
	Kind      EntryKind `json:"kind"` // KindDelete, KindRepair or KindGap
	At        time.Time `json:"at"`
	Principal string    `json:"principal,omitempty"`
	Reason    string    `json:"reason,omitempty"`
}

// findingsMax bounds Report.Findings.
const findingsMax = 100

// Err returns an ErrTampered with the findings, or nil if there are none.
func (r Report) Err() error {
	if len(r.Findings) == 0 {
		return nil
	}
	more := ""
	if n := len(r.Findings) - 1; n > 0 {
		more = fmt.Sprintf(" (and %d more)", n)
	}
	return tampered("%s%s", r.Findings[0], more)
}

// Verify hashes every signed record again, and compares the records, the schemas and the dictionary with the
// evidence log and with the given checkpoints. A writer may be running. If there are findings, the error is
// ErrTampered and the report lists them. Any other error means that the check found nothing, but could not be
// completed.
func (l *Log) Verify(ctx context.Context, o VerifyOptions) (Report, error) {
	v := &verifier{ctx: ctx, l: l, o: o}
	if len(o.Against) > 0 && len(o.Keys) == 0 {
		return Report{}, fmt.Errorf("%w: checking against a checkpoint needs its public key", stream.ErrOption)
	}
	for _, c := range o.Against {
		if _, err := c.Verify(o.Keys); err != nil {
			return Report{}, err
		}
	}
	err := v.found(v.run())
	if err == nil {
		err = v.incomplete()
	}
	if len(v.report.Findings) == 0 || ctx.Err() != nil {
		return v.report, l.named(err)
	}
	if err != nil { // a finding stands, whatever else could not be checked
		v.note("the check is incomplete: %v", err)
	}
	return v.report, l.named(v.report.Err())
}

type verifier struct {
	ctx    context.Context
	l      *Log
	o      VerifyOptions
	parts  journal.Ranges // see checkPartial
	report Report
	snap   *stream.Snapshot
	newest *tree
	isCopy bool
	copied uint64       // where the copy says that its records end
	keys   []PublicKeys // see keysAt
	codes  []codeRange  // from checkMeaning, for checkRecords
}

// found makes a finding of an error that shows a contradiction, and returns any other.
func (v *verifier) found(err error) error {
	if !errors.Is(err, ErrTampered) && !errors.Is(err, stream.ErrCorrupt) {
		return err
	}
	text := wording.WithoutPrefix(err, ErrTampered.Error()+": ")
	r := &v.report
	if len(r.Findings) >= findingsMax || slices.Contains(r.Findings, text) {
		return nil
	}
	if e, ok := errors.AsType[rangeError](err); ok {
		if r.Affected == nil {
			r.Affected = make(map[int]Range)
		}
		r.Affected[len(r.Findings)] = e.records
	}
	r.Findings = append(r.Findings, text)
	return nil
}

func (v *verifier) finding(format string, a ...any) { _ = v.found(tampered(format, a...)) }

// findingIn adds a finding about the records [from, to). Its format takes the first and the last of them.
func (v *verifier) findingIn(from, to uint64, format string) {
	_ = v.found(rangeError{tampered(format, from, to-1), Range{from, to}})
}

func (v *verifier) note(format string, a ...any) {
	if text := fmt.Sprintf(format, a...); !slices.Contains(v.report.Notes, text) {
		v.report.Notes = append(v.report.Notes, text)
	}
}

// load reads a generation afresh and checks every root in it.
func (l *Log) load(ctx context.Context, generation int) (*tree, error) {
	all, err := evidencelog.Generations(l.host.FS, l.dir)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(all, generation) {
		return nil, tampered("the stream has no evidence of generation %d", generation)
	}
	t := newTree(evidencelog.Log{FS: l.host.FS, Dir: l.dir, Generation: generation}, l.id)
	t.everyRoot = true
	return t, t.catchUp(ctx)
}

func (v *verifier) run() error {
	for _, c := range v.o.Against {
		if c.Stream != v.l.id {
			return tampered("the checkpoint is of the stream %x, but this is %x", c.Stream, v.l.id)
		}
	}
	log, err := v.l.newest()
	if err == nil {
		v.newest, err = v.l.load(v.ctx, log.Generation)
	}
	if err == nil {
		v.copied, v.isCopy, err = evidencelog.CopyEnd(v.l.host.FS, v.l.dir)
	}
	if err == nil { // after the log, so that it has all that the log covers
		v.snap, err = v.l.snapshot(v.ctx)
	}
	if err == nil {
		defer v.snap.Close()
		if !v.l.src.Info().Evidence {
			err = ErrDisabled
		}
	}
	if errors.Is(err, ErrDisabled) && len(v.o.Against) > 0 {
		return tampered("the stream has no evidence, although there is a checkpoint of it")
	}
	if err != nil {
		return err
	}
	if !v.l.src.Info().Compaction.IsZero() || v.snap.Horizon() > 0 {
		return tampered("the stream is compacted, which a stream with evidence never is")
	}
	if err := v.checkNewest(); err != nil {
		return err
	}
	for _, c := range v.o.Against {
		if c.Generation != log.Generation {
			if err := v.found(v.checkEarlier(c)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *verifier) checkNewest() error {
	t, end := v.newest, uint64(v.snap.End())
	v.describe()
	required, err := v.checkEnd()
	if err != nil {
		return err
	}
	against := slices.DeleteFunc(slices.Clone(v.o.Against),
		func(c Checkpoint) bool { return c.Generation != t.log.Generation })
	// Retention may have deleted records since the log was read, and may do so while they are hashed.
	if err := t.catchUp(v.ctx); err != nil {
		return err
	}
	v.checkVersions(t, t.audit.authorized, against)
	if logged := len(t.audit.schemas); logged > 0 {
		_ = v.found(t.audit.authorized.checkVersions(v.snap.Versions(), logged))
	}
	if err := v.checkMeaning(t, t.last, required, against); err != nil {
		return err
	}
	checked, err := v.checkRecords(t, min(t.size(), t.index(end)), against)
	if err == nil {
		err = t.catchUp(v.ctx)
	}
	v.report.Verified = checked.verified
	v.report.Unsigned = end - min(end, checked.end)
	if first := uint64(v.snap.Oldest()); first < t.seq(0) {
		v.report.Unsigned += min(end, t.seq(0)) - first
		v.note("the records before %d are older than the evidence", t.seq(0))
	}
	if err != nil {
		return err
	}
	v.checkSigner()
	v.checkAbsent(checked, t.audit.authorized)
	return v.ctx.Err()
}

// checkEnd compares the end of the records with the log, and returns the checkpoint that they must reach.
//
// A copy of a running stream has a longer log than records, and is checked as the stream was at an earlier
// checkpoint. Its marker is not signed, but a forged one achieves nothing that cutting off the log's end would not:
// the checkpoints in Against apply either way.
func (v *verifier) checkEnd() (Checkpoint, error) {
	t, end := v.newest, uint64(v.snap.End())
	signed := t.seq(t.size())
	switch {
	case end >= signed:
		return t.last, nil
	case !v.isCopy:
		v.findingIn(end, signed, "the stream ends before record %d, but records up to %d were signed")
		return t.last, nil
	case end < v.copied:
		v.findingIn(end, min(signed, v.copied), "the copy ends before record %d, but it had the signed records up to %d")
	default:
		v.note("this copy ends before record %d; the stream had signed records up to %d", end, signed-1)
	}
	return t.newestWithin(end)
}

// describe reports the generation and checks the place in a partition set.
func (v *verifier) describe() {
	t := v.newest
	v.report.Checkpoint, v.report.Partition = t.last, t.audit.partition
	if s := t.audit.start; t.log.Generation > 1 {
		v.note("generation %d was started at %s by %q: %q",
			t.log.Generation, s.At.Format(time.RFC3339), s.Principal, s.Reason)
	}
	signed := t.audit.partition
	if signed == nil {
		return
	}
	switch p, err := v.l.readPartition(); {
	case err != nil:
		v.finding("the partition set cannot be read: %v", err)
	case p == nil:
		v.note("this is partition %d of %d, apart from its set", signed.Index, signed.Count)
	case p.Set != signed.Set || p.Index != signed.Index || p.Count < signed.Count:
		v.finding("this was signed as partition %d of %d in the set %s, but is partition %d of %d in %s",
			signed.Index, signed.Count, signed.Set, p.Index, p.Count, p.Set)
	case p.Key != signed.Key && p.Key != "" && signed.Key != "":
		v.finding("the partitions were signed with the key %s, but have the key %s", signed.Key, p.Key)
	case v.l.host.Partition == nil:
		v.checkGrowth()
	}
}

// checkGrowth checks the set's earlier numbers of partitions, by which a reader finds the older records of a key.
func (v *verifier) checkGrowth() {
	p, before, err := v.l.readSet()
	if p == nil || err != nil { // describe has just read it
		return
	}
	for _, count := range v.newest.audit.counts {
		if count != p.Count && !slices.Contains(before, count) {
			v.finding("the set was signed with %d partitions, but does not list that among its earlier sizes", count)
		}
	}
}

// checkSigner checks that the verifier's keys vouch for the newest checkpoint, and so for the whole audit log.
func (v *verifier) checkSigner() {
	if len(v.o.Keys) == 0 {
		return
	}
	if _, err := v.newest.last.Verify(v.newest.trusted(v.keysAt(v.newest.log.Generation))); err != nil {
		v.finding("the newest checkpoint in the log: %v", err)
	}
}

// keysAt returns the verifier's keys after the changes of keys in the generations before one.
func (v *verifier) keysAt(generation int) PublicKeys {
	if v.keys == nil {
		v.keys = []PublicKeys{v.o.Keys}
	}
	for len(v.keys) < generation {
		keys := v.keys[len(v.keys)-1]
		if t, err := v.l.load(v.ctx, len(v.keys)); err == nil { // a lost log is a reason for a new generation
			keys = t.trusted(keys).without(t.audit.retired)
		}
		v.keys = append(v.keys, keys)
	}
	return v.keys[generation-1]
}

// checkEarlier checks the stream against a checkpoint of another generation than the newest.
func (v *verifier) checkEarlier(c Checkpoint) error {
	t, err := v.l.load(v.ctx, c.Generation)
	if err != nil {
		return err
	}
	against, authorized := []Checkpoint{c}, v.grantsSince(c.Generation)
	v.checkVersions(t, authorized, against)
	if err := v.checkMeaning(t, c, c, against); err != nil {
		return err
	}
	checked, err := v.checkRecords(t, min(c.Size, t.size(), t.index(uint64(v.snap.End()))), against)
	if err != nil {
		return err
	}
	v.checkAbsent(checked, v.grantsSince(c.Generation)) // retention may have run meanwhile
	return v.ctx.Err()
}

// grantsSince returns what the generations from first on authorize. A generation counts only if the verifier's
// keys vouch for its last checkpoint. A later one's gaps and baseline do not count: they are what it found
// at its start, in files that nobody had signed.
func (v *verifier) grantsSince(first int) (all grants) {
	for generation := first; generation <= v.newest.log.Generation; generation++ {
		t, err := v.l.load(v.ctx, generation)
		if err != nil {
			continue
		}
		if _, err := t.last.Verify(t.trusted(v.keysAt(generation))); err != nil {
			continue
		}
		for _, g := range t.audit.authorized {
			found := g.Kind == KindGap || g.Kind == KindBaseline || g.index == 0
			if !found || generation == first {
				all = append(all, g)
			}
		}
	}
	return all
}
