package evidence

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/internal/journal"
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
	case KindDelete, KindTier:
		for _, r := range a.Ranges {
			e.Ranges = append(e.Ranges, Range{uint64(r.From), uint64(r.To)})
		}
	default:
		return nil, fmt.Errorf("%w: unknown action %q", stream.ErrOption, a.Kind)
	}
	var index int64
	c, err := l.sign(ctx, func(d *draft) error {
		for _, r := range e.Ranges {
			if err := d.addEdges(r); err != nil {
				return err
			}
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
			if outcome = KindCancelled; d.tookEffect(intent) {
				outcome = KindCompleted
			}
		}
		d.add(Entry{Kind: outcome, Intent: index})
	}
}

func (d *draft) tookEffect(intent Entry) bool {
	if intent.Kind == KindAlter {
		return sameJSON(intent.Settings, settingsOf(d.l.src.Info()))
	}
	gone := d.deleted()
	if intent.Kind == KindTier {
		for _, r := range d.snap.Tiered() {
			gone = gone.Add(uint64(r.From), uint64(r.To))
		}
	}
	return !slices.ContainsFunc(intent.Ranges, func(r Range) bool { return !gone.Covers(r.From, r.To) })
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

// addEdges saves the hashes that proofs of the neighbours need once a range is gone. The log has them
// already unless the segments were rearranged after they were hashed, as a restore may do.
func (d *draft) addEdges(r Range) error {
	if signed := d.t.seq(d.frontier.size()); r.To > signed {
		return fmt.Errorf("%w: the records from %d on are not durable yet", ErrNotSigned, signed)
	}
	records := d.t.records(d.ctx, d.snap)
	defer records.close()
	stored, computed := d.t.hasher(nil), d.t.hasher(records)
	for x := range cover(d.t.index(r.From), d.t.index(r.To)) {
		if x.level == tileLevel {
			continue
		}
		_, err := stored.hash(x)
		if errors.Is(err, errNotStored) {
			var h Hash
			if h, err = computed.hash(x); err == nil {
				d.frame.edges = append(d.frame.edges, hashed{x, h})
			} else if d.ctx.Err() == nil {
				err = nil // unreadable records must remain deletable
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// RecordRepair signs an entry for a repair that has taken place. The entry lists the signed records that are
// missing without an explanation in the audit log, which Verify then reports as lost rather than as tampering.
// They are returned too.
func (l *Log) RecordRepair(ctx context.Context, principal, reason string) (lost []Range, err error) {
	if err := checkTexts(principal, reason); err != nil {
		return nil, err
	}
	c, err := l.sign(ctx, func(d *draft) error {
		known := explained(d.t.audit.removals)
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
