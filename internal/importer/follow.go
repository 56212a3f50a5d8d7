package importer

import (
	"fmt"
	"io"

	"example.com/ledger/stream"
)

// follow appends an input that can be read only once, such as a pipe: each record as
// soon as the next would have to be waited for. What was read before an error, or the
// end of the run, is appended.
func (im *importer) follow(in *input, s *stream.Stream, batch int) (err error) {
	r, err := im.open(in, im.dict)
	if err != nil {
		return err
	}
	defer r.src.Close()
	for err == nil {
		var rows []byte
		rows, err = im.gather(in, r, batch)
		for len(rows) > 0 {
			n := min(len(rows), batch*im.width)
			if aerr := im.append(s, rows[:n]); aerr != nil {
				return fmt.Errorf("%s: %w", in.name, aerr)
			}
			rows = rows[n:]
		}
	}
	im.report.Duplicates += in.there
	if err != io.EOF {
		return err
	}
	im.finish(r)
	return nothingButForeign(in.name, r, im.stats.r.Records)
}

// gather returns the records that are there, or the next one. The more texts the
// dictionary has, the more records are gathered between two of its copies on disk: so
// the time for texts that are all different grows with their number, not its square.
func (im *importer) gather(in *input, r *rowReader, batch int) (rows []byte, err error) {
	texts := 0
	for _, n := range im.dict.Lens() {
		texts += n
	}
	rows = im.rows[:0]
	for most := max(batch, texts/2); len(rows) < most*im.width && (len(rows) == 0 || r.ready()); {
		at := len(rows)
		rows = append(rows, make([]byte, im.width)...)
		keep := false
		if err = r.next(rows[at:]); err == nil {
			keep, err = im.note(in, rows[at:])
		}
		if !keep {
			rows = rows[:at]
		}
		if err != nil {
			break
		}
	}
	im.rows = rows
	return rows, err
}
