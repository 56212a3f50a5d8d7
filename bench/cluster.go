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

// The rows of the table of replicated appends.
const (
	groupFloor  = "floor: two of three synced"
	groupLedger = "Ledger"
	groupNATS   = "NATS JetStream R3"
	groupEtcd   = "etcd"
	groupRaft   = "hashicorp/raft, raft-wal"
)

// askCluster appends to three nodes that are in one process, on loopback and on one disk: each
// answer means that two of them have synced.
func askCluster(r *run) (*report.Question, map[string][]report.Chart, error) {
	t := &report.Table{Title: "Appends to three nodes", Keys: []string{"callers", "batch", "engine"},
		Metrics: []report.Metric{{Name: "records/s", Unit: report.Rate}, {Name: "p50", Unit: report.Nanos},
			{Name: "p99", Unit: report.Nanos}, {Name: "p99.9", Unit: report.Nanos}}}
	type job struct {
		name           string
		callers, batch int
	}
	var jobs []job
	for _, load := range [][2]int{{1, 1}, {64, 1}, {1, 1024}, {4, 1024}, {16, 1024}} {
		for _, name := range []string{groupFloor, groupLedger, groupNATS, groupEtcd, groupRaft} {
			if r.wanted(name) {
				jobs = append(jobs, job{name, load[0], load[1]})
			}
		}
	}
	row := func(j job) *report.Row { return t.Row(fmt.Sprint(j.callers), fmt.Sprint(j.batch), j.name) }
	for _, j := range jobs {
		row(j).Floor = j.name == groupFloor
	}
	lasts := pick(r, 20*time.Millisecond, time.Second, 5*time.Second)
	err := r.rounds(pick(r, 1, 5, 9), len(jobs), 0.9, func(round, i int) {
		j := jobs[i]
		o, err := r.measure(spec{Kind: "cluster", Engine: j.name, Sync: true, Goroutines: j.callers,
			Batch: j.batch, For: lasts}, time.Minute+5*lasts)
		if err != nil {
			row(j).Remark = r.remark(err)
			r.progress("round %d  %-28s %s", round+1, j.name, row(j).Remark)
			return
		}
		row(j).Add(o.Figures)
		r.progress("round %d  %-28s callers=%-2d batch=%-4d %10s  p50 %8s", round+1, j.name, j.callers,
			j.batch, report.Format(o.Figures["records/s"], report.Rate), report.Format(o.Figures["p50"], report.Nanos))
	})
	if err != nil {
		return nil, nil, err
	}
	group, err := askGroup(r)
	if err != nil {
		return nil, nil, err
	}
	meanwhile, err := askMeanwhile(r)
	if err != nil {
		return nil, nil, err
	}
	return &report.Question{Tables: []*report.Table{t, clusterRatios(t), group, meanwhile}, Notes: []string{
		fmt.Sprintf("A measurement lasts %v. Callers and all three nodes are one process, and share processors and disk.", lasts),
		"The floor writes to files that are full, syncs what has gathered, sends it on, and answers when two of three have it: no terms, no elections, no streams.",
		"Ledger, JetStream and etcd also keep the records in their stores; hashicorp/raft only in its log.",
		"What a node that catches up lacks is counted as records of the log, or as sealed files and the records after them. Its floor sends as many bytes over loopback, writes them to a file and syncs that.",
		"Callers call the node that leads, without a network, and wait for each answer. A batch is one message, value or entry.",
	}}, nil, nil
}

// askGroup measures what else a group of Ledger's nodes costs.
func askGroup(r *run) (*report.Table, error) {
	t := &report.Table{Title: "A group of three", Keys: []string{"what"},
		Metrics: []report.Metric{{Name: "p50", Unit: report.Nanos}, {Name: "most", Unit: report.Nanos},
			{Name: "of a core, a node", Unit: report.Number}}}
	for _, what := range []string{groupHandover, groupIdle} {
		o, err := r.measure(spec{Kind: "group", Engine: what, For: pick(r, 50*time.Millisecond, 5*time.Second,
			30*time.Second)}, 2*time.Minute)
		if err != nil {
			if r.ctx.Err() != nil {
				return nil, err
			}
			t.Row(what).Remark = r.remark(err)
			continue
		}
		t.Row(what).Add(o.Figures)
	}
	return t, nil
}

// askMeanwhile measures one caller's single appends while a node has something else to do, and how
// fast a node catches up.
func askMeanwhile(r *run) (*report.Table, error) {
	t := &report.Table{Title: "One caller's appends of one record meanwhile, and how fast a node catches up",
		Keys: []string{"what"},
		Metrics: []report.Metric{{Name: "p50", Unit: report.Nanos}, {Name: "p99", Unit: report.Nanos},
			{Name: "p99.9", Unit: report.Nanos}, {Name: "bytes/s", Unit: report.Rate},
			{Name: "times the floor's", Unit: report.Number}, {Name: "bytes sent a byte that was missing", Unit: report.Number},
			{Name: timesQuiet, Unit: report.Number}, {Name: leaderChanges, Unit: report.Number}}}
	whats := []string{whileFloor, whileNothing, whileSealing, whileLagging, whileJoining, lagging, joining}
	err := r.rounds(pick(r, 1, 2, 5), len(whats), 1.5, func(round, i int) {
		what := whats[i]
		o, err := r.measure(spec{Kind: "meanwhile", Engine: what, Records: pick(r, uint64(100_000), 2_000_000, 10_000_000),
			For: pick(r, 50*time.Millisecond, 8*time.Second, 30*time.Second)}, 5*time.Minute)
		row := t.Row(what)
		row.Floor = what == whileFloor
		if err != nil {
			row.Remark = r.remark(err)
			r.progress("round %d  %s: %s", round+1, what, row.Remark)
			return
		}
		row.Add(o.Figures)
		r.progress("round %d  %-50s p99.9 %8s  %8s", round+1, what, report.Format(o.Figures["p99.9"], report.Nanos),
			report.Format(o.Figures["bytes/s"], report.Rate))
	})
	return t, err
}

// clusterRatios sets Ledger against the others, round by round.
func clusterRatios(t *report.Table) *report.Table {
	out := &report.Table{Title: "Ledger against others, round by round",
		Keys: []string{"callers", "batch", "what"},
		Metrics: []report.Metric{{Name: "times as many records/s", Unit: report.Number},
			{Name: "times their p50", Unit: report.Number}, {Name: "times their p99.9", Unit: report.Number}}}
	for _, ours := range t.Rows {
		for _, theirs := range t.Rows {
			if ours.Keys[2] != groupLedger || theirs.Keys[2] == groupLedger ||
				!slices.Equal(ours.Keys[:2], theirs.Keys[:2]) {
				continue
			}
			row := out.Row(append(slices.Clone(ours.Keys[:2]), strings.TrimPrefix(theirs.Keys[2], "floor: "))...)
			for to, of := range map[string]string{"times as many records/s": "records/s",
				"times their p50": "p50", "times their p99.9": "p99.9"} {
				if s := measure.Ratios(ours.Figures[of], theirs.Figures[of]); len(s) > 0 {
					row.Figures[to] = s
				}
			}
		}
	}
	return out
}
