package query

import (
	"slices"

	"example.com/ledger/internal/base/keytable"
)

// openTuples counts the tuples of the first pass, on several goroutines if the streams are long.
type openTuples struct {
	shares   []*keytable.Counts
	splitter *keytable.Splitter // of tuples, each followed by the sign of its side
	buffers  *Budget            // of the splitter

	columns [][]uint64 // scratch
	signs   []uint64   // scratch
}

func (c *reconciler) newOpenTuples() *openTuples {
	var records uint64
	for _, s := range []*reconcileSide{c.left, c.right} {
		for _, v := range s.q.snapshots() {
			records += uint64(v.End() - v.Oldest())
		}
	}
	o, width := &openTuples{buffers: c.mem.Step()}, len(c.left.tuples)
	shares := c.left.q.reserveShares(records, width+1, o.buffers)
	for range shares {
		o.shares = append(o.shares, keytable.NewCounts(width, c.mem))
	}
	o.splitter = keytable.NewSplitter(len(o.shares), c.keys, o.take)
	return o
}

// add counts the first n tuples up or down.
func (o *openTuples) add(tuples [][]uint64, n int, sign int64) error {
	if n == 0 {
		return nil
	}
	if len(o.shares) == 1 {
		return o.shares[0].Add(tuples, n, sign)
	}
	o.columns = o.columns[:0]
	for _, column := range tuples {
		o.columns = append(o.columns, column[:n])
	}
	o.columns = append(o.columns, fillWith(sized(&o.signs, n), uint64(sign)))
	return o.splitter.Add(o.columns)
}

// take counts the tuples of a share, in runs from one side.
func (o *openTuples) take(share int, columns [][]uint64) error {
	tuples, signs := slices.Clone(columns[:len(columns)-1]), columns[len(columns)-1]
	for len(signs) > 0 {
		n := slices.Index(signs, -signs[0])
		if n < 0 {
			n = len(signs)
		}
		if err := o.shares[share].Add(tuples, n, int64(signs[0])); err != nil {
			return err
		}
		signs = signs[n:]
		for c := range tuples {
			tuples[c] = tuples[c][n:]
		}
	}
	return nil
}

// table ends the counting.
func (o *openTuples) table() (*keytable.Table, error) {
	if err := o.splitter.Close(); err != nil {
		return nil, err
	}
	o.buffers.Reset()
	return o.shares[0].Table(o.shares[1:]...)
}
