//go:build linux

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

type fill struct {
	seq         uint64
	ts, px, qty int64
	id          [24]byte
	account     uint32
	sym         uint16
	side, flags uint8
}

const (
	width    = int(unsafe.Sizeof(fill{}))
	poolSize = 1024
	symbols  = 16
	pause    = 200_000 // nanoseconds between the appends that are followed
)

var start = time.Now()

func now() int64 { return int64(time.Since(start)) }

type load struct {
	fills *stream.Stream
	pool  [poolSize]fill
}

// runLoad prints the nanoseconds that it takes to append count records. With the batch size 0, it prints the delay of
// each until a follower has it.
func runLoad(dir string, batch, count int) {
	var fields []schema.Field
	for text := range strings.FieldsSeq("px:i64:2 qty:i64 id:char24 account:u32 sym:u16 side:u8 flags:u8") {
		fields = append(fields, must(schema.ParseField(text)))
	}
	o := stream.Options{Schema: must(schema.New(schema.Nanosecond, fields...)), Durability: stream.Os}
	l := &load{fills: must(stream.Create(filepath.Join(dir, "fills"), o))}
	for i := range l.pool {
		l.pool[i] = fill{px: int64(10000 + i), qty: int64(1 + i%100), account: uint32(i % 50),
			sym: uint16(1 + i%symbols), side: uint8(1 + i%2)}
		copy(l.pool[i].id[:], fmt.Sprintf("ORDER-20261012-%06d", i))
	}
	if batch == 0 {
		l.follow(count)
	} else {
		l.appendAll(0, poolSize, batch)
		began := now()
		l.appendAll(poolSize, poolSize+count, batch)
		fmt.Println(now() - began)
	}
	check(l.fills.Close())
}

func (l *load) append(rows []fill) {
	_, _, err := l.fills.Append(unsafe.Slice((*byte)(unsafe.Pointer(&rows[0])), len(rows)*width))
	check(err)
}

func (l *load) appendAll(first, end, batch int) {
	for n := first; n < end; n += batch {
		rows := l.pool[n%poolSize:][:batch]
		for i := range rows {
			rows[i].ts = int64(n + i)
		}
		l.append(rows)
	}
}

func (l *load) follow(count int) {
	go func() {
		for range count {
			_ = syscall.Nanosleep(&syscall.Timespec{Nsec: pause}, nil) // as in C; a short pause does no harm
			l.pool[0].ts = now()
			l.append(l.pool[:1])
		}
	}()
	delays := make([]int64, 0, count)
	var rows []byte
	for batch, err := range l.fills.Tail(context.Background(), 0) {
		check(err)
		rows = must(batch.Rows(rows[:0]))
		arrival := now()
		for at := 0; at < len(rows); at += width {
			delays = append(delays, arrival-schema.Time(rows[at:]))
		}
		if len(delays) == count {
			break
		}
	}
	for _, delay := range delays {
		fmt.Println(delay)
	}
}
