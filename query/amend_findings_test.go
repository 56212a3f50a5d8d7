package query

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/shapes"
)

// rarelyAmended returns fills with the same IDs for every seed, and the net quantity of each account.
func rarelyAmended(r *rand.Rand, n int) (list []shapes.Execution, net [20]int64) {
	open := map[int]bool{}
	for i := range n {
		e := shapes.Execution{Px: 1, Qty: 1 + r.Int64N(99), Kind: shapes.Execute, Order: id40("O%d", i),
			Account: 1 + r.Uint32N(19), Sym: 1, Day: 1}
		if target := r.IntN(i + 1); open[target] && r.IntN(60) == 0 {
			e, open[target] = list[target], false
			net[e.Account] -= e.Qty
			e.Ref, e.Flags = e.Exec, shapes.FlagBust
			if r.IntN(2) == 0 {
				e.Flags, e.Account = shapes.FlagCorrect, 1+r.Uint32N(19)
			}
		}
		e.TS, e.Exec, open[i] = int64(i), id40("EXECUTION-%05d", i), e.Flags == 0
		if e.Flags != shapes.FlagBust {
			net[e.Account] += e.Qty
		}
		list = append(list, e)
	}
	return list, net
}

// The streams have the same path, numbers and IDs, as one that was replaced or restored has. A longer range has
// amendments whose IDs the findings for the shorter one lack.
func TestFindingsFollowTheRecords(t *testing.T) {
	for seed := range uint64(3) {
		list, _ := rarelyAmended(rand.New(rand.NewPCG(seed, 1)), 2000)
		from := executionsOf(t, list)
		for _, end := range []int{700, 1500, 2000, 1000} {
			_, want := rarelyAmended(rand.New(rand.NewPCG(seed, 1)), end)
			for account := 1; account < len(want); account++ {
				q := from().Workers(1 + account%3).Amend(AmendmentOptions{}).Where(Lt("seq", end))
				got, _ := orPanic(q.Where(Eq("account", account)).Run(t.Context(), Sum("qty"))).At(0, 0).Int64()
				if got != want[account] {
					t.Fatalf("seed %d to %d: account %d has %d, want %d", seed, end, account, got, want[account])
				}
			}
		}
		for _, field := range []string{"flags", "exec"} {
			if found := findings.topics[topicKey{from().s, field}]; seed > 0 && len(found.files) == 0 {
				t.Errorf("nothing is remembered of %s", field)
			}
		}
		findings.bytes = 0 // so that what earlier tests have left cannot make the next round forget
	}
}

func TestFindingsAreBounded(t *testing.T) {
	a := &amender{q: &Query{s: shapes.ExecutionSchema()}}
	for i := range 2 * findingsMax / findingBytes {
		if l, _ := a.leadFor("exec", []string{fmt.Sprint(i)}); len(l.since)*findingBytes > findingsMax {
			t.Fatalf("%d IDs are kept", len(l.since))
		}
	}
}
