package report

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
)

// A condition is outdated exactly when the dictionary has got one of its strings.
func TestConditionAwaitsOnlyItsOwnStrings(t *testing.T) {
	s, err := schema.New(schema.Millisecond, schema.Field{Name: "sym", Kind: schema.U16},
		schema.Field{Name: "acct", Kind: schema.U16})
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(20) {
		random, d := rand.New(rand.NewPCG(seed, 0)), dictionary.New([16]byte{})
		learn := func(field, text string) {
			if _, err := d.Assign(field, text); err != nil {
				t.Fatal(err)
			}
		}
		learn("sym", "first")
		missing, list := map[string]bool{}, []string{"'first'"}
		for range 10 {
			text := fmt.Sprint("é", random.IntN(50))
			missing[text] = true
			list = append(list, "'"+strings.ReplaceAll(text, "é", "e\u0301")+"'")
		}
		c := Condition{Where: "sym in [" + strings.Join(list, ",") + "]", AllowUnknown: true}
		load := func(context.Context) (*dictionary.Dictionary, error) { return d, nil }
		_, outdated, err := c.BindNoting(t.Context(), s, load, nil)
		for want := false; err == nil && !want; {
			field, text := []string{"sym", "acct"}[random.IntN(2)], fmt.Sprint("é", random.IntN(50))
			learn(field, text)
			want = field == "sym" && missing[text]
			var got bool
			if got, err = outdated(t.Context()); got != want {
				t.Fatalf("seed %d: after %s in %s, outdated is %v", seed, text, field, got)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
