package evidence

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/stream"
)

// TextMax bounds a name, principal or reason in the audit log, in bytes.
const TextMax = 4096

func checkTexts(texts ...string) error {
	for _, text := range texts {
		if len(text) > TextMax {
			return fmt.Errorf("%w: a text of %d bytes is too long for the audit log, which takes %d",
				stream.ErrOption, len(text), TextMax)
		}
	}
	return nil
}

func (l *Log) principal(named string) string {
	if named != "" {
		return named
	}
	return l.o.Principal
}

// Begin signs the intent to do something, in a checkpoint that covers the records that it affects. Do it only if
// the error is nil, and pass the result to done, which signs the outcome. If that fails, the next checkpoint does.
// A stream that was opened with Serve calls Begin itself.
func (l *Log) Begin(ctx context.Context, a stream.Action) (done func(error), err error) {
	e := Entry{Kind: EntryKind(a.Kind), Principal: l.principal(a.Principal), Reason: a.Reason}
	if err := checkTexts(e.Principal, e.Reason); err != nil {
		return nil, err
	}
	switch e.Kind {
	case KindAlter:
		e.Settings = settingsOf(a.After)
	case KindState:
		e.Replaces, e.SHA256 = a.OldState, a.NewState
	case KindDelete, KindTier, KindReinstate:
		e.BackupEdges = e.Kind == KindDelete
		for _, r := range a.Ranges {
			e.Ranges = append(e.Ranges, Range{uint64(r.From), uint64(r.To)})
		}
	default:
		return nil, fmt.Errorf("%w: unknown action %q", stream.ErrOption, a.Kind)
	}
	var index int64
	c, err := l.sign(ctx, func(d *draft) error {
		if err := d.checkDeletionRules(e); err != nil {
			return err
		}
		leaving := e.Ranges
		if e.Kind == KindReinstate {
			leaving = nil
		}
		for _, r := range leaving {
			if err := d.addEdges(r); err != nil {
				return err
			}
		}
		if err := d.addBackupEdges(leaving); err != nil {
			return err
		}
		if e.Kind == KindAlter && e.Settings.SchemaVersion > d.history.Len() {
			e.Schemas = a.After.Versions() // Settings has neither defaults nor retired fields
		}
		index = d.add(e)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return func(result error) { l.finish(context.WithoutCancel(ctx), c.Generation, index, result) }, nil
}

func (l *Log) finish(ctx context.Context, generation int, intent int64, result error) {
	// After these errors the disk may have a change that the writer lacks, so the next writer logs the outcome.
	ended := errors.Is(result, stream.ErrPoisoned) || errors.Is(result, stream.ErrClosed)
	if ended || errors.As(result, new(*disk.SyncDirError)) {
		return
	}
	_ = l.exclusively(ctx, func() error {
		if l.t != nil && l.t.log.Generation == generation {
			outcome := KindCompleted
			if result != nil {
				outcome = "" // an action that failed may have taken effect
			}
			l.expect(intent, outcome)
		}
		return nil
	})
	ctx, cancel := wait.Limit(ctx, patience, nil)
	defer cancel()
	_, _ = l.sign(ctx, nil)
}

func (l *Log) expect(intent int64, outcome EntryKind) {
	if l.outcomes == nil {
		l.outcomes = map[int64]EntryKind{}
	}
	l.outcomes[intent] = outcome
}

// adoptIntents takes over the intents that an earlier writer left without an outcome.
func (l *Log) adoptIntents() {
	for index := range l.t.audit.open {
		if _, known := l.outcomes[index]; !known {
			l.expect(index, "")
		}
	}
}

// addOutcomes completes or cancels the intents whose actions have ended.
func (d *draft) addOutcomes() {
	for _, index := range slices.Sorted(maps.Keys(d.l.outcomes)) {
		intent, open := d.t.audit.open[index]
		if !open {
			delete(d.l.outcomes, index)
			continue
		}
		outcome := d.l.outcomes[index]
		if outcome == "" {
			outcome = d.outcomeOf(index, intent)
		}
		if outcome != "" {
			d.add(Entry{Kind: outcome, Intent: index})
		}
	}
}

// outcomeOf reads the outcome of an intent from the stream's state. It returns "" if that cannot be known yet:
// a cancelled intent explains nothing, so a wrong guess would make Verify report tampering.
func (d *draft) outcomeOf(index int64, intent Entry) EntryKind {
	if intent.Kind == KindState {
		return d.outcomeOfStateChange(intent)
	}
	if intent.Kind != KindAlter && d.l.src.Info().Tier != "" && !d.l.bucketResponds(d.ctx) {
		return "" // new records are signed meanwhile
	}
	if intent.Kind == KindReinstate {
		return d.outcomeOfReinstatement(intent)
	}
	if d.tookEffect(index, intent) {
		return KindCompleted
	}
	if intent.Kind != KindDelete || !strings.HasSuffix(intent.Reason, expiryReason) || len(intent.Ranges) == 0 {
		return KindCancelled
	}
	expired, known := d.expired()
	switch {
	case !known:
		return ""
	case expired >= intent.Ranges[len(intent.Ranges)-1].To:
		return KindCompleted
	}
	return KindCancelled
}

// outcomeOfStateChange cancels an intent only if the earlier kept.json is still there. Retention may already have
// replaced the intended one.
func (d *draft) outcomeOfStateChange(intent Entry) EntryKind {
	now, err := statefile.DigestIn(d.l.host.FS, d.l.dir)
	switch {
	case err != nil:
		return ""
	case now == intent.Replaces:
		return KindCancelled
	}
	return KindCompleted
}

// outcomeOfReinstatement asks the bucket itself. A cluster's log lowers the floor before the records are back.
func (d *draft) outcomeOfReinstatement(intent Entry) EntryKind {
	if d.l.src.Info().Tier == "" || len(intent.Ranges) == 0 {
		return KindCancelled
	}
	first, known := d.snap.BucketFirst()
	switch {
	case !known:
		return ""
	case first <= intent.Ranges[0].From:
		return KindCompleted
	}
	return KindCancelled
}

// expiryReason ends the reason of a deletion from the bucket.
const expiryReason = "expired in the bucket"

// expired returns where the bucket's records begin. The disk may still have earlier ones.
func (d *draft) expired() (end uint64, known bool) {
	if d.l.host.Expired != nil {
		return d.l.host.Expired(), true
	}
	if d.l.src.Info().Tier == "" {
		return 0, true
	}
	return d.snap.BucketFirst()
}

func (d *draft) tookEffect(index int64, intent Entry) bool {
	if intent.Kind == KindAlter {
		return sameJSON(intent.Settings, settingsOf(d.l.src.Info()))
	}
	gone := d.deleted()
	if intent.Kind == KindTier {
		for _, r := range d.snap.Tiered() {
			gone = gone.Add(uint64(r.From), uint64(r.To))
		}
	}
	if !slices.ContainsFunc(intent.Ranges, func(r Range) bool { return !gone.Covers(r.From, r.To) }) {
		return true
	}
	// A restored backup may have kept some of the records. It is enough that only this intent explains any others.
	others := slices.Clone(d.t.audit.authorized).without(index)
	explained := journal.Union(slices.Concat(others.removed(), others.tiered()))
	for _, r := range intent.Ranges {
		for _, own := range explained.Gaps(r.From, r.To) {
			if overlaps(gone, Range{own.From, own.To}) {
				return true
			}
		}
	}
	return false
}

// deleted returns the records that are gone for good, from the disk or from the bucket.
func (d *draft) deleted() (gone journal.Ranges) {
	for _, err := range d.snap.Parts(0, d.snap.End()) {
		if r, ok := errors.AsType[*stream.DroppedError](err); ok && deleted(err) {
			gone = gone.Add(uint64(r.From), uint64(r.To))
		}
	}
	return gone
}

// RecordRepair signs an entry for a repair that has taken place. The entry lists the signed records that are
// missing without an explanation in the audit log, which Verify then reports as lost rather than as tampering.
// They are returned too.
func (l *Log) RecordRepair(ctx context.Context, principal, reason string) (lost []Range, err error) {
	if err := checkTexts(principal, reason); err != nil {
		return nil, err
	}
	c, err := l.sign(ctx, func(d *draft) error {
		known := d.t.audit.authorized.removed()
		for _, gone := range d.deleted() {
			for _, r := range known.Gaps(max(gone.From, d.t.seq(0)), min(gone.To, d.t.seq(d.t.size()))) {
				lost = append(lost, Range{r.From, r.To})
			}
		}
		d.add(Entry{Kind: KindRepair, Principal: l.principal(principal), Reason: reason, Ranges: lost})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return lost, l.publish(ctx, c)
}
