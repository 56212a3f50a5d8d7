package records

import (
	"example.com/ledger/internal/text/jsonio"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
)

// jsonSource reads one JSON object a line: {"ts":"2026-10-12T09:30:00Z","px":"64123.50","qty":5}.
// Numbers are taken as they are written, so that none goes through a float.
type jsonSource struct {
	in     *textio.Lines
	b      *binder
	object jsonio.Object
}

func (j *jsonSource) Line() int   { return j.in.Number() }
func (j *jsonSource) Ready() bool { return j.in.Ready() }

func (j *jsonSource) Next(rec []byte) error {
	line, err := nextLine(j.in)
	if err != nil {
		return err
	}
	j.b.begin(rec)
	err = j.object.Members(line, func(name, text string) error {
		column, err := j.b.column(name)
		if err != nil {
			return err
		}
		if j.object.Quoted() {
			return j.b.set(rec, column, text)
		}
		return j.b.setFrom(rec, column, text, values.Typed)
	})
	if err == nil {
		err = j.b.done(rec)
	}
	if err != nil {
		return badLine(j.in, err)
	}
	return nil
}
