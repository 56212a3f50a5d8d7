//go:build !duckdb

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/report"
)

// The rows of the tables of appends over the network.
const (
	netFloor    = "floor: TCP ping"
	netEmbedded = "floor: Ledger embedded"
	netNumbered = "floor: the same, AppendOnce"
	netLedger   = "Ledger"
	netLedgerN  = "Ledger, a connection each"
	netTail     = "Ledger, until a tail has it"
	netNATS     = "NATS JetStream"
	netGRPC     = "gRPC stream, same engine"
)

// A networkJob is one row.
type networkJob struct {
	name           string
	sync           bool
	callers, batch int
}

// askNetwork appends over loopback TCP: single records from callers that wait for each
// answer, and large batches of which several are on their way.
func askNetwork(r *run) (*report.Question, map[string][]report.Chart, error) {
	keys := []string{"sync", "callers", "batch", "engine"}
	metrics := []report.Metric{{Name: "records/s", Unit: report.Rate},
		{Name: "p50", Unit: report.Nanos}, {Name: "p99", Unit: report.Nanos},
		{Name: "processor", Unit: report.Nanos}}
	t := &report.Table{Title: "Appends over loopback", Keys: keys, Metrics: metrics}
	var jobs []networkJob
	add := func(sync bool, callers, batch int, names ...string) {
		for _, n := range names {
			if r.wanted(n) {
				jobs = append(jobs, networkJob{n, sync, callers, batch})
			}
		}
	}
	add(false, 1, 1, netFloor, netLedger, netTail, netNATS, netGRPC)
	add(false, 64, 1, netFloor, netLedger, netLedgerN, netNATS, netGRPC)
	add(true, 1, 1, netFloor, netLedger, netNATS)
	add(true, 64, 1, netLedger, netNATS)
	add(false, 1, 4096, netEmbedded, netNumbered, netLedger, netGRPC)
	row := func(j networkJob) *report.Row {
		return t.Row(fmt.Sprint(j.sync), fmt.Sprint(j.callers), fmt.Sprint(j.batch), j.name)
	}
	for _, j := range jobs {
		row(j).Floor = strings.HasPrefix(j.name, "floor")
	}
	lasts := pick(r, 20*time.Millisecond, time.Second, 5*time.Second)
	err := r.rounds(pick(r, 1, 5, 9), len(jobs), 1, func(round, i int) {
		j := jobs[i]
		o, err := r.measure(spec{Kind: "network", Engine: j.name, Sync: j.sync,
			Goroutines: j.callers, Batch: j.batch, For: lasts}, time.Minute+5*lasts)
		if err != nil {
			row(j).Remark = r.remark(err)
			r.progress("round %d  %-28s %s", round+1, j.name, row(j).Remark)
			return
		}
		row(j).Add(o.Figures)
		r.progress("round %d  %-28s sync=%-5v callers=%-2d batch=%-4d %10s  p50 %8s", round+1,
			j.name, j.sync, j.callers, j.batch,
			report.Format(o.Figures["records/s"], report.Rate), report.Format(o.Figures["p50"], report.Nanos))
	})
	if err != nil {
		return nil, nil, err
	}
	return &report.Question{Tables: []*report.Table{t, networkRatios(t)}, Notes: []string{
		fmt.Sprintf("A measurement lasts %v. Client and server are one process, and share the processors.", lasts),
		"processor is the processors' time for an append, of both ends and of the system.",
		"The floor answers a ping of a record; with sync after pwrite and fdatasync. Its 64 callers have a connection each.",
		"A tail is a client's; the append is made in the server's process.",
		"Callers wait for each answer; batches of 4,096 are sent without waiting, as far as the client allows.",
	}}, nil, nil
}

// networkRatios sets Ledger against the others, round by round.
func networkRatios(t *report.Table) *report.Table {
	out := &report.Table{Title: "Ledger against others, round by round", Keys: []string{"sync",
		"callers", "batch", "what"},
		Metrics: []report.Metric{{Name: "times as many records/s", Unit: report.Number},
			{Name: "times their p50", Unit: report.Number},
			{Name: "times their processor time", Unit: report.Number}}}
	for _, ours := range t.Rows {
		for _, theirs := range t.Rows {
			if !strings.HasPrefix(ours.Keys[3], netLedger) ||
				strings.HasPrefix(theirs.Keys[3], netLedger) || !slices.Equal(ours.Keys[:3], theirs.Keys[:3]) ||
				ours.Keys[3] == netTail && theirs.Keys[3] != netFloor {
				continue
			}
			row := out.Row(append(slices.Clone(ours.Keys[:3]), ours.Keys[3]+" : "+theirs.Keys[3])...)
			for to, of := range map[string]string{"times as many records/s": "records/s",
				"times their p50": "p50", "times their processor time": "processor"} {
				if s := measure.Ratios(ours.Figures[of], theirs.Figures[of]); len(s) > 0 {
					row.Figures[to] = s
				}
			}
		}
	}
	return out
}
