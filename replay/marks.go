package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/stream"
)

// A mark is what a stored snapshot says about the inputs before it: how many outputs they made, and which state.
// The output stream alone cannot show that an input made none.
type mark struct {
	name          string
	input, output stream.Seq
	hasState      bool
	state         []byte // in the present encoding
}

func markOf(e *entry, s snapshot) mark {
	return mark{name: e.name, input: s.input.Seq, output: s.output.Seq}
}

// markForRun keeps an upgrade that rebuilds its state from appending outputs for inputs that were applied before. A
// rollback is not held to the version that it abandons, nor is a run that was given its position.
func (r *runner[In, Out]) markForRun(e *entry, s snapshot) {
	if r.verifying || r.Start != nil || s.version > r.Version {
		return
	}
	if len(r.marks) == 0 || s.input.Seq < r.marks[0].input {
		r.marks = slices.Insert(r.marks, 0, markOf(e, s))
	}
}

// marksPerVersion bounds the states that Verify has in memory. A stream can have many that only await their removal.
const marksPerVersion = 2

// storedMarks returns the marks for Verify, by input.
func (r *runner[In, Out]) storedMarks(ctx context.Context) (marks []mark, _ error) {
	taken := map[uint32]int{}
	for _, e := range slices.Backward(r.found) {
		if e.useless || e.version() > r.Version || taken[e.version()] == marksPerVersion {
			continue
		}
		s, usable, err := r.examine(ctx, e)
		if err != nil {
			return nil, err
		}
		if !usable {
			continue
		}
		taken[e.version()]++
		m := markOf(e, s)
		if m.hasState = r.readable(s); !m.hasState {
			r.Logger.Warn("replay: the state of a snapshot is not compared without Options.Convert",
				"path", e.name, "version", s.version)
		} else if m.state, err = r.converted(s); err != nil {
			return nil, fmt.Errorf("replay: load %s: %w", e.name, err)
		}
		marks = append(marks, m)
	}
	slices.SortStableFunc(marks, func(a, b mark) int { return cmp.Compare(a.input, b.input) })
	return marks, nil
}

// checkBeforeAppend refuses the rows of a step if some would be appended although a mark is still ahead.
func (r *runner[In, Out]) checkBeforeAppend() error {
	made := r.output.next + stream.Seq(len(r.rows)/r.output.Schema().Width())
	if len(r.marks) == 0 || made <= r.output.end {
		return nil
	}
	return r.errOutputs(r.marks[0], made)
}

func (r *runner[In, Out]) errOutputs(m mark, made stream.Seq) error {
	return fmt.Errorf("%w: by the snapshot %s, the outputs of the inputs below %d end at record %d of %s, "+
		"and the replay has reached %d", ErrDiverged, m.name, m.input, m.output, r.output.Name(), made)
}

// passMarks compares the state with the marks at its input. Steps end there, so it only skips those before the start.
func (r *runner[In, Out]) passMarks() error {
	for ; len(r.marks) > 0 && r.marks[0].input <= r.next.Seq; r.marks = r.marks[1:] {
		m := r.marks[0]
		if m.input < r.next.Seq {
			continue
		}
		if made := r.progress().Output + r.unstored; made != m.output {
			return r.errOutputs(m, made)
		}
		if !m.hasState {
			continue
		}
		stored := r.fresh()
		if err := stored.UnmarshalBinary(slices.Clone(m.state)); err != nil {
			return fmt.Errorf("replay: load %s: %w", m.name, err)
		}
		differs := fmt.Sprintf("the state before input %d differs from the snapshot %s", m.input, m.name)
		if err := r.compareState(r.state, stored, differs); err != nil {
			return err
		}
	}
	return nil
}
