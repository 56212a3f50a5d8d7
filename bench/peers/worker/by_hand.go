package main

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"
	"unsafe"

	"example.com/ledger/stream"
)

// A handJournal converts the structs of a structJournal by hand, on package stream. It shows the least that store could
// cost: it checks no ID, knows only short strings, and reads into one batch whose IDs refer to the rows.
type handJournal struct {
	rowJournal
	source            generator
	accounts, symbols shortCodes
}

func newHandJournal() *handJournal {
	j := new(handJournal)
	j.accounts.addAll(accounts)
	j.symbols.addAll(symbols)
	return j
}

// shortCodes is a hash table of strings of up to seven bytes.
type shortCodes [4096]shortCode

type shortCode struct {
	key  uint64 // the length, followed by the bytes
	code uint32
}

func (t *shortCodes) find(text string) (*shortCode, uint64) {
	packed := [8]byte{byte(len(text))}
	copy(packed[1:], text)
	key := le.Uint64(packed[:])
	for at := randomOf(key) >> 52; ; at++ {
		if slot := &t[at%uint64(len(t))]; slot.key == key || slot.key == 0 {
			return slot, key
		}
	}
}

func (t *shortCodes) addAll(texts []string) {
	for code, text := range texts {
		slot, key := t.find(text)
		*slot = shortCode{key, uint32(code)}
	}
}

func (j *handJournal) append(first uint64, n int, ts int64) error {
	fills := j.source.generate(first, n, ts)
	for i := range fills {
		f, r := &fills[i], &j.rows[i]
		account, _ := j.accounts.find(f.Account)
		symbol, _ := j.symbols.find(f.Sym)
		*r = row{TS: f.TS.UnixNano(), Px: f.Px, Qty: f.Qty, Account: account.code, Sym: uint16(symbol.code),
			Side: f.Side, Flags: f.Flags}
		copy(r.OrderID[:], f.OrderID)
	}
	_, _, err := j.typed.Append(j.rows[:n])
	return err
}

func (j *handJournal) read(dir string, n int, _ []int64) (time.Duration, error) {
	reader, err := stream.OpenReader(dir)
	if err != nil {
		return 0, err
	}
	defer reader.Close()
	began, seq := time.Now(), uint64(0)
	var rows []row
	for batch, err := range reader.Tail(context.Background(), 0) {
		if err == nil {
			rows, err = stream.Records(rows[:0], batch)
		}
		if err != nil {
			return 0, err
		}
		for some := range slices.Chunk(rows, batchMax) {
			fills := j.convert(some)
			for i := range fills {
				if !fills[i].is(seq) {
					return 0, errWrong(seq)
				}
				seq++
			}
		}
		if seq >= uint64(n) {
			break
		}
	}
	return time.Since(began), checkCount(seq, n)
}

// A reader has its own copies of the strings. With the writer's, the check of each record would compare only addresses.
var accountsRead, symbolsRead = copiesOf(accounts), copiesOf(symbols)

func copiesOf(texts []string) []string { return strings.Fields(strings.Join(texts, " ")) }

func (j *handJournal) convert(rows []row) []fill {
	fills := j.source.fills[:len(rows)]
	for i := range rows {
		r := &rows[i]
		id := unsafe.String(&r.OrderID[0], bytes.IndexByte(r.OrderID[:], 0))
		fills[i] = fill{Seq: r.Seq, TS: time.Unix(0, r.TS), OrderID: id, Px: r.Px, Qty: r.Qty,
			Account: accountsRead[r.Account], Sym: symbolsRead[r.Sym], Side: r.Side, Flags: r.Flags}
	}
	return fills
}
