//go:build unix

package kafka

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/marketdata"
)

// A day is the records that go into the cluster's stream day, a few at a time, so that every fault meets some.
type day struct {
	*site
	truth  string   // the stream that the copies must equal
	header string   // of the CSV
	rest   []string // the lines of a real day that are not appended yet
	next   int      // the number of the next generated order
}

func (s *site) newDay(t *testing.T) *day {
	d := &day{site: s, truth: s.cluster.URL + "/day", header: "ts,px,order,id,sym,venue_ts"}
	if !*lobster {
		s.ctl("create %s --field px:i64:4 --field order:u64 --field id:char16 --field sym:u16 --strings sym "+
			"--field venue_ts:i64", d.truth)
		return d
	}
	d.truth = "lobster"
	file := marketdata.File(t, "lobster_AAPL_2012-06-21_message_50.csv")
	s.Finish(s.ledgerctl, "import", d.truth, file, "--preset", "lobster", "--date", "2012-06-21", "--symbol", "AAPL")
	s.ctl("create %s/day --like %s --strings sym", s.cluster.URL, d.truth)
	lines := strings.Split(strings.TrimSpace(s.ctl("dump %s", d.truth)), "\n")
	d.header, d.rest = lines[0], lines[1:]
	return d
}

func (d *day) columns() string { return strings.TrimPrefix(d.header, "seq,") }

// take returns the next lines. The generated ones have values that a double would not keep.
func (d *day) take(count int) (lines []string) {
	if *lobster {
		count = min(count, len(d.rest))
		lines, d.rest = d.rest[:count], d.rest[count:]
		return lines
	}
	for range count {
		n := uint64(d.next)
		d.next++
		lines = append(lines, fmt.Sprintf("%d,%d.%04d,%d,A-%d,S%d,%d",
			1_791_797_400_000_000_001+n, 900_000_000_000_000+n, n%10_000, ^n, n, n/500, n%2))
	}
	return lines
}

func (d *day) append(lines []string) {
	input := d.header + "\n" + strings.Join(lines, "\n")
	d.Run(input, d.ledgerctl, "append", d.cluster.URL+"/day", "--learn", "sym")
}

// trickle appends until the function that it returns is called.
func (d *day) trickle() (stop func()) {
	stopping := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			d.append(d.take(100))
			select {
			case <-stopping:
				return
			case <-time.After(200 * time.Millisecond):
			}
		}
	})
	return sync.OnceFunc(func() {
		close(stopping)
		running.Wait()
	})
}

// finish appends the rest of a real day.
func (d *day) finish() { d.append(d.rest) }
