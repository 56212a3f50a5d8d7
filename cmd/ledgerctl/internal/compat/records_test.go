//go:build unix

package compat

import (
	"fmt"
	"strings"
)

const (
	stored  = 700 // records in each frozen stream
	columns = "ts,px,qty,taker_acct,sym,side"
)

// A fill is a record as it is laid out in a stream.
type fill struct {
	Seq     uint64
	Time    int64
	Px, Qty int32
	Account uint32
	Sym     uint16
	Side, _ uint8
}

// fillAt computes record i. Expected values come from here, never from a store.
func fillAt(i int) fill {
	return fill{Time: int64(1700000000+i) * 1e9, Px: int32(10000 + i*37%500), Qty: int32(1 + i%9),
		Account: uint32(1 + i%3), Sym: uint16(1 + i%4), Side: uint8(i % 2)}
}

// records returns records [from, to) as CSV with raw values.
func records(from, to int) string {
	return lines(columns, from, to, func(i int) string {
		f := fillAt(i)
		return fmt.Sprintf("%d,%d,%d,%d,%d,%d", f.Time, f.Px, f.Qty, f.Account, f.Sym, f.Side)
	})
}

func lines(header string, from, to int, line func(int) string) string {
	all := []string{header}
	for i := from; i < to; i++ {
		all = append(all, line(i))
	}
	return strings.Join(all, "\n") + "\n"
}

// expect fails at the first line of a command's output that differs from want.
func (p program) expect(line, want string) {
	p.t.Helper()
	got, wanted := strings.SplitAfter(p.run(line), "\n"), strings.SplitAfter(want, "\n")
	for i := range min(len(got), len(wanted)) {
		if got[i] != wanted[i] {
			p.t.Fatalf("%s: line %d is %q, want %q", line, i+1, got[i], wanted[i])
		}
	}
}

func (p program) expectRecords(location string, from, to int) {
	p.t.Helper()
	p.expect("dump --raw-values --columns "+columns+" "+location, records(from, to))
}

func (p program) appendRecords(location string, from, to int) {
	p.t.Helper()
	p.pipe(records(from, to), "append --raw-values --batch 200 "+location, 0)
}
