package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// A plan says what happens to an input. All inputs get theirs before anything is written, so that one
// that is refused leaves the destination as it was.
type plan struct {
	unseen   bool   // no import has begun it
	complete bool   // an import has finished it
	count    uint64 // records of that import

	batches  bool      // a sender appends it, and not a writer
	producer *progress // nil for batches without numbers
	extend   bool      // the batches follow those of the producer
	repeated bool      // its rows with stored keys count as duplicates
}

// A planner knows the earlier imports of a destination.
type planner struct {
	im     *importer
	listed *positions // imports.json, and the inputs that have their plan
	sender *sender    // nil if there is no destination to ask
	end    uint64     // of a stream that is written directly
}

// plan decides about all inputs. It stores nothing.
func (p planner) plan(ctx context.Context, inputs []input) error {
	im := p.im
	p.listed = &positions{Imports: slices.Clone(p.listed.Imports)}
	for i := range inputs {
		in := &inputs[i]
		if in.Once {
			in.plan = plan{unseen: true, batches: true, repeated: true}
			continue
		}
		in.identify(p.listed)
		if err := p.findUnpartitioned(ctx, in); err != nil {
			return fmt.Errorf("%s: %w", in.Name, err)
		}
		if err := p.decide(ctx, in); err != nil {
			return err
		}
		if old := p.listed.find(in.id); old == nil || !in.plan.complete {
			p.listed.set(position{Sum: in.id, Mapping: in.mapping, Records: in.records, Done: in.records})
		}
	}
	if im.planned { // before the stream was created
		return nil
	}
	im.planned = true
	if err := p.refuseOverlaps(ctx, inputs); err != nil {
		return err
	}
	return im.checkRemovals(ctx, inputs)
}

// findUnpartitioned gives a file of a partition the ID under which an earlier release has sent it. Producers
// cannot be listed, so identify does not find that.
func (p planner) findUnpartitioned(ctx context.Context, in *input) error {
	if p.sender == nil || in.content == in.sum || p.listed.find(in.id) != nil || p.listed.find(in.sum) != nil {
		return nil
	}
	for _, id := range []string{in.content, in.sum} {
		whole, deduped, err := p.sender.history(ctx, id)
		if err != nil {
			return err
		}
		if whole.begun() || deduped.begun() {
			in.content, in.id = id, id
			p.listed.claim(in)
			break
		}
	}
	return nil
}

// sentWithoutFolders reports whether an earlier release has sent all of an input, and left the fields of
// its folders 0.
func (p planner) sentWithoutFolders(ctx context.Context, in *input, whole progress) bool {
	if in.id != in.sum || len(in.Partition) == 0 {
		return false
	}
	plain := &input{File: in.WithoutFolders(), sum: in.sum}
	complete, _ := p.sender.recognize(ctx, plain, whole) // the caller has a refusal to report
	return complete
}

// decide sets the plan of an input that can be read again.
func (p planner) decide(ctx context.Context, in *input) error {
	im := p.im
	whole, deduped, err := p.history(ctx, in)
	if err != nil {
		return fmt.Errorf("%s: %w", in.Name, err)
	}
	old := p.listed.find(in.id)
	sent := whole.begun() || deduped.begun()
	complete := old != nil && old.Done == old.Records
	switch {
	case old == nil && !sent:
		in.plan = plan{unseen: true, batches: !im.direct || p.sender.compacts(), producer: &whole}
		if !in.left.IsEmpty() {
			in.plan.producer, in.plan.extend, in.plan.repeated = &deduped, true, true
		}
		return nil
	case wasCut(old) && !im.o.Again && !im.o.Dedupe:
		return fmt.Errorf("%s: %w", in.Name, errCut)
	case complete && !im.o.Again:
		in.plan = plan{complete: true, count: old.Records}
		return im.sameWay(in, old)
	case im.direct && old != nil && !complete && deduped.begun() && !im.o.Dedupe && !im.o.Again:
		return fmt.Errorf("%s: %w", in.Name, errDeduped)
	case im.direct && (old != nil || im.o.Again), p.sender == nil:
		in.plan = plan{}
		_, err := im.continues(in, old, p.end)
		return err
	case old != nil && !complete && !wasCut(old) && !im.o.Dedupe:
		return fmt.Errorf("%s: its import into the stream's directory was interrupted: "+
			"finish it there, or use --dedupe to append only the missing rows", in.Name)
	}
	in.plan, err = p.sender.plan(ctx, in, whole, deduped)
	if errors.Is(err, errOtherWay) && p.sentWithoutFolders(ctx, in, whole) {
		in.plan = plan{complete: true, count: in.records}
		return nil
	}
	if p.namesake(ctx, in, err) {
		in.id = in.namedID()
		return p.decide(ctx, in)
	} else if err != nil {
		return fmt.Errorf("%s: %w", in.Name, err)
	}
	return nil
}

// history returns what the destination remembers of an input, under its named ID if it has used that.
func (p planner) history(ctx context.Context, in *input) (whole, deduped progress, err error) {
	if p.sender == nil {
		return whole, deduped, nil
	}
	whole, deduped, err = p.sender.history(ctx, in.id)
	if taken := whole.begun() || deduped.begun() || p.listed.find(in.id) != nil; err != nil || !taken {
		return whole, deduped, err
	}
	w, d, err := p.sender.history(ctx, in.namedID())
	if err == nil && (w.begun() || d.begun()) {
		in.id, whole, deduped = in.namedID(), w, d
	}
	return whole, deduped, err
}

// namesake reports whether an input that was refused is another file with the same content. A producer
// does not record how its file was read, so the stream must have no record of the input's times and symbol.
func (p planner) namesake(ctx context.Context, in *input, refusal error) bool {
	if !errors.Is(refusal, errOtherWay) && !errors.Is(refusal, errDeduped) || in.id != in.content ||
		!in.Naming.NameSymbol && !in.Naming.NameDate || p.im.appendTime {
		return false
	}
	if holds, err := p.im.holdsAny(ctx, in.extent); holds || err != nil {
		return false
	}
	p.im.o.Note("%s has the content of an earlier import, but gives other records: it is appended as a file "+
		"of another symbol or date", in.Name)
	return true
}

// continues reports whether a writer continues at an input's position, old, in a stream that ends at end.
func (im *importer) continues(in *input, old *position, end uint64) (bool, error) {
	complete := old != nil && old.Done == old.Records
	if old == nil || wasCut(old) || im.o.Again && complete || im.o.Dedupe && !complete {
		return false, nil // --dedupe leaves out the records of an interrupted run
	}
	if err := im.sameWay(in, old); err != nil {
		return false, err
	}
	if !complete && old.Next > end {
		return false, fmt.Errorf("%s: the stream ends at %d, and an import had come to %d: "+
			"the stream is an older copy, or has lost records", in.Name, end, old.Next)
	}
	return true, nil
}

// compacts reports whether the sender, which may be nil, writes directly to a compacted stream. An import into one
// needs numbered batches: a writer resumes by comparing the stored records, and a pass may have removed them.
func (s *sender) compacts() bool {
	if s == nil || len(s.targets) != 1 {
		return false
	}
	t, ok := s.targets[0].(writerTarget)
	return ok && !t.Stream.Info().Compaction.IsZero()
}
