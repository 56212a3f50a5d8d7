package query

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// Several workers read only the keys of the differences again, and select rows for a walk that goes backwards.
func TestReverseSearchesDoNotDependOnWorkers(t *testing.T) {
	ours, _ := rarelyAmended(rand.New(rand.NewPCG(1, 1)), 2048)
	theirs := slices.Clone(ours)
	for i := 5; i < len(theirs); i += 97 {
		theirs[i].Qty++
		theirs[i+1].Exec = [40]byte{}
		theirs[i+2] = theirs[i+3]
	}
	left, right := executionsOf(t, ours), executionsOf(t, theirs)
	for _, key := range []string{"exec", "qty"} {
		ask := func(workers int) (differences []Difference, latest [][]byte) {
			o := ReconcileOptions{Keys: []FieldPair{{Left: key}}}
			r := orPanic(Reconcile(t.Context(), left().Workers(workers), right().Workers(workers), o))
			for i := range r.Len() {
				differences = append(differences, r.At(i))
			}
			q := left().Workers(workers).Where(Eq("account", 3))
			return differences, orPanic(q.LatestBy(t.Context(), LatestOptions{Keys: []string{key}})).rows
		}
		want, wantLatest := ask(1)
		got, latest := ask(16)
		if len(want) < 40 || !reflect.DeepEqual(got, want) || !reflect.DeepEqual(latest, wantLatest) {
			t.Errorf("by %s: %d differences, want %d; or other latest records", key, len(got), len(want))
		}
	}
}
