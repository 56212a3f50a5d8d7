package server

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/arrow"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// arrowSteps adds the records of a scan to the response as Arrow items, and returns the steps and problems that
// remain to be sent. A page is one item, and always precedes a cursor, so a client can resume after any page.
//
// The values are the stored integers. They are smaller than strings and decimals, need no dictionary, and leave the
// choice of types to the client.
func (x *call) arrowSteps(s *store.Stream, steps iter.Seq2[store.Records, error],
) (iter.Seq2[store.Records, error], error) {
	if s.Partitions() > 0 {
		return nil, fmt.Errorf("%w: Arrow has no column for the partition: name one, as in %s",
			stream.ErrOption, partition.Name(x.Name, 0))
	}
	converter, err := arrow.NewConverter(s.Schema(), arrow.Options{Columns: x.Arrow.Columns, Raw: true})
	if err != nil {
		return nil, fmt.Errorf("%w: arrow: %w", stream.ErrOption, err)
	}
	return func(yield func(store.Records, error) bool) {
		page := arrowPage{converter: converter, response: x.response}
		for records, problem := range steps {
			var err error
			switch {
			case records.Len() > 0:
				err = page.add(records)
			case records.Cursor != nil:
				err = page.end()
			}
			if err != nil {
				yield(store.Records{}, err)
				return
			}
			if records.Len() == 0 && !yield(records, problem) {
				return
			}
		}
	}, nil
}

// An arrowPage writes the records between two cursors as an Arrow IPC stream, directly into the response's items.
type arrowPage struct {
	converter *arrow.Converter
	response  *response
	items     *bytes.Buffer // the response's items and the unfinished one, which a failure discards
	writer    *ipc.Writer   // nil before the page's first record
	lastSize  int           // of the previous page
}

func (p *arrowPage) add(records store.Records) error {
	// The positions ascend or descend, and there is at least one.
	g, at := records.Segment, records.At
	if first, end := int(at[0]), int(at[len(at)-1])+1; end-first == len(at) { // consecutive, and not in reverse
		g, at = g.Slice(first, end), nil // so that each column is copied in one piece
	}
	batch, err := p.converter.Copy(g, at)
	if err != nil {
		return err
	}
	defer batch.Release()
	if p.writer == nil {
		p.items = bytes.NewBuffer(wirecall.BeginArrow(p.response.items))
		p.items.Grow(p.lastSize) // a response that waits for credit gives its buffer up
		p.writer = ipc.NewWriter(p.items, ipc.WithSchema(batch.Schema()))
	}
	return p.writer.Write(batch)
}

func (p *arrowPage) end() error {
	if p.writer == nil {
		return nil
	}
	if err := p.writer.Close(); err != nil {
		return err
	}
	start := len(p.response.items)
	p.response.items = wirecall.EndArrow(p.items.Bytes(), start)
	p.lastSize = p.items.Len() - start
	p.items, p.writer = nil, nil
	return nil
}
