package main

import (
	"cmp"
	"context"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// A rowJournal uses package stream, with structs whose memory is the record.
type rowJournal struct {
	layout segment.Layout
	stream *stream.Stream
	typed  stream.Typed[row]
	rows   [batchMax]row
}

func (j *rowJournal) create(dir string, d stream.Durability) error {
	s, err := schema.New(schema.Nanosecond,
		schema.Field{Name: "order_id", Kind: schema.Char24}, schema.Field{Name: "px", Kind: schema.I64, Scale: 2},
		schema.Field{Name: "qty", Kind: schema.I64}, schema.Field{Name: "account", Kind: schema.U32},
		schema.Field{Name: "sym", Kind: schema.U16}, schema.Field{Name: "side", Kind: schema.U8},
		schema.Field{Name: "flags", Kind: schema.U8})
	if err != nil {
		return err
	}
	j.stream, err = stream.Create(dir, stream.Options{Schema: s, Durability: d, Layout: j.layout})
	if err != nil {
		return err
	}
	j.typed, err = stream.Bind[row](j.stream)
	return err
}

func (j *rowJournal) append(first uint64, n int, ts int64) error {
	for i := range n {
		seq := first + uint64(i)
		j.rows[i].generate(seq, cmp.Or(ts, timeOf(seq)))
	}
	_, _, err := j.typed.Append(j.rows[:n])
	return err
}

func (j *rowJournal) close() error { return j.stream.Close() }

func (j *rowJournal) read(dir string, n int, delays []int64) (time.Duration, error) {
	reader, err := stream.OpenReaderWith(dir, stream.ReadOptions{Spin: delays != nil})
	if err != nil {
		return 0, err
	}
	defer reader.Close()
	if delays != nil {
		answer()
	}
	began, seq := time.Now(), uint64(0)
	var rows []row
	for batch, err := range reader.Tail(context.Background(), 0) {
		if err == nil {
			rows, err = stream.Records(rows[:0], batch)
		}
		if err != nil {
			return 0, err
		}
		for i := range rows {
			if !rows[i].is(seq) {
				return 0, errWrong(seq)
			}
			if delays != nil {
				delays[seq] = time.Now().UnixNano() - rows[i].TS
			}
			seq++
		}
		if seq >= uint64(n) {
			break
		}
	}
	return time.Since(began), checkCount(seq, n)
}

// A structJournal uses package store, with strings and times. It alone looks strings up: all others get the codes.
type structJournal struct {
	db    *store.Store
	typed store.Typed[fill]
	keeps bool // a reader gets batches that it may keep
	generator
}

func (j *structJournal) create(dir string, d stream.Durability) (err error) {
	ctx := context.Background()
	j.db, err = local.Open(dir, local.Options{})
	if err != nil {
		return err
	}
	j.typed, err = store.Ensure[fill](ctx, j.db, "fills", store.Config{Durability: d})
	if err != nil {
		return err
	}
	// The peers' codes are agreed beforehand, so the dictionary gets its strings beforehand too.
	if _, err := j.typed.Stream().Intern(ctx, "account", accounts...); err != nil {
		return err
	}
	_, err = j.typed.Stream().Intern(ctx, "sym", symbols...)
	return err
}

func (j *structJournal) append(first uint64, n int, ts int64) error {
	_, err := j.typed.Append(context.Background(), j.generate(first, n, ts))
	return err
}

func (j *structJournal) close() error { return j.db.Close() }

func (j *structJournal) read(dir string, n int, delays []int64) (time.Duration, error) {
	ctx := context.Background()
	db, err := local.Open(dir, local.Options{})
	if err != nil {
		return 0, err
	}
	defer db.Close()
	s, err := db.Open(ctx, "fills", store.OpenOptions{})
	if err != nil {
		return 0, err
	}
	typed, err := store.BindByName[fill](s)
	if err != nil {
		return 0, err
	}
	follows := delays != nil
	if follows {
		answer()
	}
	scan := typed.ScanReusing
	if j.keeps {
		scan = typed.Scan
	}
	began, seq := time.Now(), uint64(0)
	for fills, err := range scan(ctx, store.ScanRequest{Follow: follows, Spin: follows, Limit: uint64(n)}) {
		if err != nil {
			return 0, err
		}
		for i := range fills {
			if !fills[i].is(seq) {
				return 0, errWrong(seq)
			}
			if follows {
				delays[seq] = time.Now().UnixNano() - fills[i].TS.UnixNano()
			}
			seq++
		}
	}
	return time.Since(began), checkCount(seq, n)
}
