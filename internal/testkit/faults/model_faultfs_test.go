//go:build faultfs && linux

package faults

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// judge ends the load, and compares what each machine has on its disk and in the buckets with the model.
func (v *venue) judge() {
	v.t.Helper()
	v.stopping.Store(true)
	for _, f := range v.feeds() {
		v.eventually("the last append is answered", f.answered)
	}
	for _, f := range v.tiered() {
		v.eventually("the consumer gets all", f.delivered)
	}
	v.halt()
	for _, f := range v.feeds() {
		v.judgeStream(f)
	}
	v.innocent()
	check(v.t, v.archive.untouched())
}

func (v *venue) judgeStream(f *feed) {
	v.t.Helper()
	var against []string
	if f != v.book {
		against = v.checkpoint(f)
	}
	records := 0
	for _, m := range v.machines {
		// The read through the server comes first, because it waits until this machine has all.
		served := v.must(m, "dump", "ledger://"+m.service()+"/"+f.name, "--max-staleness", "0")
		var err error
		if records, err = f.compare(served); err != nil {
			v.t.Fatalf("seed %d: %s as machine %d serves it: %v", *seed, f.name, m.space.id, err)
		}
		dir := filepath.Join(m.dir(), f.name)
		if _, err = f.compare(v.must(m, "dump", dir)); err != nil {
			v.t.Fatalf("seed %d: %s in the directory of machine %d: %v", *seed, f.name, m.space.id, err)
		}
		v.must(m, append([]string{"verify", dir}, against...)...)
	}
	if f != v.book {
		leader, _ := v.leader()
		v.must(leader, "tier", "verify", filepath.Join(leader.dir(), f.name), "--deep")
	} else if records >= f.acks*dealsEach {
		v.t.Errorf("seed %d: compaction removed nothing", *seed)
	}
	v.t.Logf("%s: %d records acknowledged, %d stored, %d batches with an unknown outcome", f.name, f.acks*dealsEach,
		records, len(f.batches)-f.acks)
}

// checkpoint signs a stream, and returns the flags with which verify checks it against that.
func (v *venue) checkpoint(f *feed) []string {
	v.t.Helper()
	leader, _ := v.leader()
	signed := v.must(leader, "evidence", "checkpoint", v.url(leader, f.name))
	path := v.file(f.name + ".checkpoint")
	check(v.t, os.WriteFile(path, []byte(signed), 0o600))
	flags := []string{"--against", path}
	for _, m := range v.machines {
		flags = append(flags, "--pubkey", m.signer()+".pub")
	}
	return flags
}

// innocent fails if a node has logged tampering or corruption.
func (v *venue) innocent() {
	v.t.Helper()
	for _, m := range v.machines {
		if line := accusation.Find(m.said()); line != nil {
			v.t.Fatalf("seed %d: machine %d logged: %s", *seed, m.space.id, line)
		}
	}
}

// A dumped record is a row of a dump, by column.
type dumped map[string]string

// number is 0 for a column that is not there, such as the partition of a plain stream.
func (d dumped) number(column string) uint64 {
	n, _ := strconv.ParseUint(d[column], 10, 64)
	return n
}

// compare holds a dump against the answers to the producer, and counts its records.
func (f *feed) compare(dump string) (int, error) {
	rows, err := csv.NewReader(strings.NewReader(dump)).ReadAll()
	if err != nil || len(rows) == 0 {
		return 0, fmt.Errorf("a dump of %d rows: %w", len(rows), err)
	}
	seen := make(map[uint64]bool)
	newest := make(map[uint64]uint64) // ID, by account
	last := make(map[uint64]uint64)   // batch, by partition
	for _, row := range rows[1:] {
		d := make(dumped)
		for i, column := range rows[0] {
			d[column] = row[i]
		}
		if err := f.compareRecord(d); err != nil {
			return 0, fmt.Errorf("record %v: %w", d, err)
		}
		id, partition := d.number("id"), d.number("partition")
		if seen[id] {
			return 0, fmt.Errorf("record %v is there twice", d)
		}
		// A batch that meets a growth is routed again in pieces, which keeps only the order of each key.
		if id/dealsEach < last[partition] || id < newest[id%accounts] {
			return 0, fmt.Errorf("record %v is out of order", d)
		}
		seen[id] = true
		last[partition] = id / dealsEach
		newest[id%accounts] = id
	}
	for id := range uint64(len(f.batches) * dealsEach) {
		replaced := f == f.v.book && newest[id%accounts] > id
		if answer := f.batches[id/dealsEach]; answer != nil && !seen[id] && !replaced {
			return 0, fmt.Errorf("the record with the ID %d was acknowledged in %+v, and is lost", id, answer)
		}
	}
	if f == f.v.trades && len(last) != f.v.partitions {
		return 0, fmt.Errorf("%d of %d partitions have records", len(last), f.v.partitions)
	}
	return len(seen), nil
}

// compareRecord checks a record's values, and that it is where its answer says.
func (f *feed) compareRecord(d dumped) error {
	id := d.number("id")
	if id/dealsEach >= uint64(len(f.batches)) {
		return fmt.Errorf("only %d batches were sent", len(f.batches))
	}
	want := dumped{"account": fmt.Sprint(id % accounts), "sym": symbolOf(id)}
	for n := 1; n <= f.v.added; n++ {
		want[addedField(n)] = fmt.Sprint(n)
	}
	for column, value := range want {
		if d[column] != value {
			return fmt.Errorf("%s is not %s", column, value)
		}
	}
	at, err := time.Parse(time.RFC3339Nano, d["ts"])
	if err != nil || at.UnixNano() != dealOf(id).TS {
		return fmt.Errorf("ts is not %d", dealOf(id).TS)
	}
	answer := f.batches[id/dealsEach]
	seq := stream.Seq(d.number("seq"))
	has := func(a store.Appended) bool {
		return uint64(a.Partition) == d.number("partition") && a.First <= seq && seq < a.End
	}
	if answer != nil && !slices.ContainsFunc(answer, has) {
		return fmt.Errorf("it was acknowledged in %+v", answer)
	}
	return nil
}

// addedField is the name of the n-th field that the run adds. Its default is n.
func addedField(n int) string { return fmt.Sprint("added", n) }
