//go:build faultfs && linux

package faults

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// judge ends the load and compares what the machines have with what was answered, and with each
// other: records while the servers run, and then the sealed files, byte by byte.
func (g *group) judge(name string, l *traffic) {
	g.t.Helper()
	l.end()
	if g.t.Failed() {
		return
	}
	g.well()
	batches, end := l.acknowledged()
	var first []byte
	for _, m := range g.machines {
		rows := m.rows(name, end)
		if first == nil {
			first = rows
			if err := l.check(rows); err != nil {
				g.t.Fatalf("seed %d, machine %d: %v", *seed, m.space.id, err)
			}
		}
		if !bytes.Equal(rows, first) {
			g.t.Fatalf("seed %d: machine %d has other records than machine %d", *seed, m.space.id, g.machines[0].space.id)
		}
	}
	g.eventually("the stream is sealed", func() error { return g.seal(name) })
	g.sealed(name)
	for _, m := range g.machines {
		m.kill()
		r, err := verify.Stream(context.Background(), filepath.Join(m.dir(), name))
		check(g.t, err)
		if !r.OK {
			g.t.Errorf("machine %d: %v", m.space.id, r.Problems)
		}
	}
	g.t.Logf("%d batches acknowledged, %d records: none lost, none there twice, the same on %d machines", batches,
		len(first)/orders.Width(), len(g.machines))
}

// rows reads a stream from a machine's files, once it has all up to end.
func (m *machine) rows(name string, end uint64) (rows []byte) {
	m.g.t.Helper()
	m.g.eventually(fmt.Sprintf("machine %d has all records", m.space.id), func() error {
		r, err := stream.OpenReader(filepath.Join(m.dir(), name))
		if err != nil {
			return err
		}
		defer r.Close()
		s, err := r.Snapshot()
		if err != nil {
			return err
		}
		defer s.Close()
		if uint64(s.End()) < end {
			return fmt.Errorf("%d of %d", s.End(), end)
		}
		rows = make([]byte, 0, int(s.End())*orders.Width())
		for b, err := range s.Range(0, s.End()) {
			if err != nil {
				return err
			}
			if rows, err = b.Rows(rows); err != nil {
				return err
			}
		}
		return nil
	})
	return rows
}

// sealed waits until the sealed files are the same on all machines.
func (g *group) sealed(name string) {
	g.t.Helper()
	g.eventually("the sealed files are the same", func() error {
		var first []string
		for _, m := range g.machines {
			paths, err := filepath.Glob(filepath.Join(m.dir(), name, "*.seg"))
			if err != nil {
				return err
			}
			var sums []string
			for _, p := range paths {
				b, err := os.ReadFile(p)
				if err != nil {
					return err
				}
				sums = append(sums, fmt.Sprintf("%s:%x", filepath.Base(p), sha256.Sum256(b)))
			}
			if first == nil {
				first = sums
			}
			if len(sums) == 0 || !slices.Equal(first, sums) {
				return fmt.Errorf("machine %d has\n%s\nmachine %d has\n%s", m.space.id, strings.Join(sums, "\n"),
					g.machines[0].space.id, strings.Join(first, "\n"))
			}
		}
		return nil
	})
}

// A tally is the pauses after faults of one kind.
type tally []time.Duration

// at returns the pause that a part q of them doesn't exceed.
func (p tally) at(q float64) time.Duration {
	if len(p) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(p))
	return s[int(q*float64(len(s)-1)+0.5)].Round(time.Millisecond)
}

func (p tally) String() string {
	return fmt.Sprintf("%d, without an acknowledgement for %v (p50), %v (p99), %v (most)", len(p), p.at(0.5), p.at(0.99), p.at(1))
}
