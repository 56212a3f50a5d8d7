package importer

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// commitStrings stores all new strings of an import that goes through package store.
func (im *importer) commitStrings(ctx context.Context) error {
	if err := im.encoder.CommitAll(ctx, im); err != nil || im.judge == nil {
		return err
	}
	return im.judge.confirm(ctx)
}

// attemptsMax is how often an import with a judge runs while other clients append to its stream.
const attemptsMax = 5

// errOvertaken means that the stream has records that the import has not compared its own with.
var errOvertaken = errors.New("another client appended records that the import has not compared; run it again")

// refuseOvertaken refuses a stream in a directory that has grown between the check of the inputs and the lock.
func (im *importer) refuseOvertaken(s *stream.Stream, inputs []input) error {
	if im.judge == nil {
		return nil
	}
	end, compared := s.Cursors().Appended, stream.Seq(0)
	if len(im.compared) > 0 {
		compared = im.compared[0]
	}
	checked := slices.ContainsFunc(inputs, func(in input) bool { return !in.Once })
	if checked && end != compared {
		return errOvertaken
	}
	im.compared = []stream.Seq{end}
	return nil
}

// passUnrelated moves the expected end of target i past the records that others have appended, such as a live drop
// copy. It reports false if there are none, or if one of them may be an execution that this import appends too.
func (s *sender) passUnrelated(ctx context.Context, i int) bool {
	part, ok := s.targets[i].(*store.Stream)
	if !ok || s.im.judge == nil {
		return false
	}
	end := s.expected[i]
	unrelated := scanRows(ctx, part, store.ScanRequest{From: new(end)}, func(rec []byte, err error) bool {
		if err != nil || !s.im.judge.unrelated(rec) {
			return false
		}
		end = stream.Seq(schema.Seq(rec) + 1)
		return true
	})
	if !unrelated || end == s.expected[i] {
		return false
	}
	s.expected[i] = end
	return true
}

// comparer names in messages what compares the rows with the stream.
func (o Options) comparer() string {
	if o.Preset.IsFIX() {
		return "--preset " + o.Preset.Name
	}
	return "--dedupe"
}

// mayRepeat reports whether an import that another client has overtaken can simply be run again.
func (o Options) mayRepeat(r Report, err error) bool {
	overtaken := errors.Is(err, errOvertaken) || errors.Is(err, stream.ErrSeqMismatch)
	return overtaken && o.Preset.IsFIX() && !r.Once && r.Rejected == 0
}
