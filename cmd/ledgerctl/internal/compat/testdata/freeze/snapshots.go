package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"

	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type order struct {
	TS      int64
	ID      string `ledger:"id,char16"`
	Account string `ledger:"account,dict"`
	Qty     int64
}

// totals outputs each order with the sum of its account's quantities so far. Its encoding names the version.
type totals struct {
	Version uint32
	Sums    map[string]int64
}

func (s *totals) Apply(in *order, out []order) []order {
	s.Sums[in.Account] += in.Qty
	return append(out, order{in.TS, in.ID, in.Account, s.Sums[in.Account]})
}

func (s *totals) MarshalBinary() ([]byte, error) { return json.Marshal(s) }
func (s *totals) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, s) }

// snapshots ROOT VERSION:END... runs a service once for each argument, in that version and up to that input. It is
// killed after the last run.
func main() {
	options := replay.Options{}
	flag.StringVar(&options.Dir, "dir", "", "keep the snapshots there, and not in the stream state")
	flag.BoolVar(&options.Standby, "standby", false, "make each run a takeover")
	flag.Parse()
	ctx, root := context.Background(), flag.Arg(0)
	db, err := local.Open(root, local.Options{})
	check(err)
	in, err := store.Ensure[order](ctx, db, "orders", store.Config{Capacity: 100})
	check(err)
	out, err := store.Ensure[order](ctx, db, "totals", store.Config{Capacity: 100})
	check(err)
	if options.Dir == "" {
		options.Snapshots, err = replay.EnsureSnapshots(ctx, db, "state")
		check(err)
	}
	options.Convert = func(_ uint32, older []byte) ([]byte, error) {
		var s totals
		check(s.UnmarshalBinary(older))
		s.Version = options.Version
		return s.MarshalBinary()
	}
	next := 0
	for _, run := range flag.Args()[1:] {
		var end int
		_, err = fmt.Sscanf(run, "%d:%d", &options.Version, &end)
		check(err)
		for ; next < end; next++ {
			o := order{int64(next), fmt.Sprint("ORDER-", next), fmt.Sprint("A", next%3), int64(1 + next%3)}
			_, err = in.Append(ctx, []order{o})
			check(err)
		}
		check(replay.Run(ctx, in, out, &totals{options.Version, map[string]int64{}}, options))
	}
	kill(root+"/totals", 2)
}
