// Command client LOCATION PUBLIC-KEY-FILE uses package store and prints what it sees. .ci/compat builds
// it with the release and with the working tree.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

var ctx = context.Background()

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func main() {
	db := must(connect.Open(ctx, os.Args[1], connect.Options{}))
	partitions(db)
	versions(db)
	compaction(db)
	signing(db)
	check(db.Close())
}

// create returns a new stream with 12 fills of three symbols.
func create(db *store.Store, name string, c store.Config) (*store.Stream, store.Typed[shapes.Fill]) {
	c.Schema, c.Capacity = shapes.FillSchema(), 16
	check(db.Create(ctx, name, c))
	s := open(db, name, c.Schema)
	fills := must(store.Bind[shapes.Fill](s))
	codes := must(s.Intern(ctx, "sym", "AAA", "BBB", "CCC"))
	var batch []shapes.Fill
	for i := range int32(12) {
		batch = append(batch, shapes.Fill{TS: int64(i), Sym: uint16(codes[i%3]), Px: 100 + i, Qty: 1 + i})
	}
	for _, a := range must(fills.Append(ctx, batch)) {
		fmt.Println(name, "appended", a.First, a.End)
	}
	return s, fills
}

func open(db *store.Store, name string, version *schema.Schema) *store.Stream {
	return must(db.Open(ctx, name, store.OpenOptions{Schema: version, MaxStaleness: new(time.Duration)}))
}

func scan(fills store.Typed[shapes.Fill]) {
	var quantities []int32
	for batch, err := range fills.Scan(ctx, store.ScanRequest{Where: "qty > 2"}) {
		check(err)
		for _, f := range batch {
			quantities = append(quantities, f.Qty)
		}
	}
	fmt.Println(fills.Stream().Name(), "scan", quantities)
}

func partitions(db *store.Store) {
	s, fills := create(db, "go-set", store.Config{Partitions: 2, Key: "sym"})
	check(s.Grow(ctx, 3))
	scan(fills)
	fmt.Println("query", must(s.Query(ctx, "query", report.Args{"select": "sum(qty)", "by": "sym"})).Rows)
	for i, d := range must(s.Describe(ctx)) {
		fmt.Println("partition", i, d.Stats.Records, d.Config.Capacity)
	}
	consumed := 0
	for batch, err := range fills.Consume(ctx, "risk", store.ConsumeOptions{}) {
		check(err)
		consumed += len(batch)
		if consumed >= 12 {
			break
		}
	}
	fmt.Println("consumed", consumed)
	must(s.Seal(ctx))
	for i, dropped := range must(s.Retain(ctx, retention.Policy{BeforeSeq: 100}, false)) {
		records := uint64(0)
		for _, d := range dropped {
			records += d.End - d.First
		}
		fmt.Println("dropped", i, records)
	}
	check(db.Remove(ctx, "go-set"))
}

func versions(db *store.Store) {
	s, fills := create(db, "go-altered", store.Config{})
	fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.U8}, Default: 7}
	fmt.Println("altered", must(s.Alter(ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}})).Schema)
	must(fills.Append(ctx, []shapes.Fill{{TS: 20, Qty: 50}})) // in version 1
	scan(fills)
	newest := open(db, "go-altered", nil)
	fmt.Println("fees", newest.Versions().Len(), must(newest.Query(ctx, "query", report.Args{"select": "sum(fee)"})).Rows)
}

func compaction(db *store.Store) {
	s, fills := create(db, "go-state", store.Config{Compaction: stream.Compaction{Key: "sym", Manual: true}})
	must(s.Seal(ctx))
	must(fills.Append(ctx, []shapes.Fill{{TS: 20, Qty: 50}})) // the newest segment is not compacted
	must(s.Seal(ctx))
	removed := must(s.Compact(ctx))[0].Removed
	if removed == 0 {
		log.Panic("compaction removed nothing")
	}
	fmt.Println("compacted", removed)
	scan(fills)
}

func signing(db *store.Store) {
	s, fills := create(db, "go-signed", store.Config{})
	first := must(audit.Enable(ctx, s))[0]
	must(fills.Append(ctx, []shapes.Fill{{TS: 20, Qty: 50}}))
	l := audit.Of(s)
	second := must(l.Checkpoint(ctx))
	fmt.Println("signed", first.Size, second.Size, must(l.Status(ctx)).Unsigned())
	must(l.Prove(ctx, 3, second))
	must(l.ProveConsistency(ctx, first, second))
	keys := must(evidence.ParsePublicKeys(must(os.ReadFile(os.Args[2]))))
	o := evidence.VerifyOptions{Against: []evidence.Checkpoint{first}, Keys: keys}
	fmt.Println("findings", len(must(l.Verify(ctx, o)).Findings))
}
