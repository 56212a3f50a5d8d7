package main

import (
	"errors"
	"fmt"
	"time"

	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A turnover has the two sums of a VWAP.
type turnover struct{ value, volume int64 }

func (t *turnover) add(g segment.Segment) error {
	px, errPx := segment.ColumnOf[int64](g, "px")
	qty, errQty := segment.ColumnOf[int64](g, "qty")
	if err := errors.Join(errPx, errQty); err != nil {
		return err
	}
	value, volume := t.value, t.volume
	for i := range g.Len() {
		value += px.At(i) * qty.At(i)
		volume += qty.At(i)
	}
	t.value, t.volume = value, volume
	return nil
}

// vwapRate times the first read after opening a rowJournal, which maps its files and verifies the checksums.
func vwapRate(dir string, records int) ([]float64, error) {
	reader, err := stream.OpenReader(dir)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	began := time.Now()
	snap, err := reader.Snapshot()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	var got, want turnover
	for batch, err := range snap.Range(0, snap.End()) {
		if err == nil {
			err = got.add(batch.Segment())
		}
		if err != nil {
			return nil, err
		}
	}
	took := time.Since(began)
	for seq := range uint64(records) {
		random := randomOf(seq)
		want.value += pxOf(random) * qtyOf(random)
		want.volume += qtyOf(random)
	}
	if got != want {
		return nil, fmt.Errorf("the sums are %v, not %v", got, want)
	}
	return rate(records, took), nil
}

// reopenTime opens a rowJournal for appends, and reads its last record.
func reopenTime(dir string, records int) ([]float64, error) {
	began, last := time.Now(), uint64(records-1)
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		return nil, err
	}
	defer s.Close()
	snap, err := s.Snapshot()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	record, err := snap.Get(nil, snap.End()-1)
	if err != nil {
		return nil, err
	}
	took := time.Since(began)
	if r, err := stream.RecordOf[row](s.Schema(), record); err != nil || !r.is(last) {
		return nil, errors.Join(errWrong(last), err)
	}
	return []float64{took.Seconds()}, nil
}
