package evidence

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// withoutCounts returns a checkpoint with only its first signature, as release d54550d writes it.
func withoutCounts(c Checkpoint) Checkpoint {
	return must(ParseCheckpoint([]byte(strings.Join(strings.SplitAfter(c.note, "\n")[:6], ""))))
}

// proofEdits change the proof p with parts of another genuine proof of the same stream.
var proofEdits = map[string]func(random *rand.Rand, p, other *Proof){
	"remove an entry": func(random *rand.Rand, p, _ *Proof) {
		if n := len(p.Entries); n > 0 {
			i := random.IntN(n)
			p.Entries = slices.Delete(p.Entries, i, i+1)
		}
	},
	"remove all strings": func(_ *rand.Rand, p, _ *Proof) { p.Entries = p.Entries[:min(2, len(p.Entries))] },
	"add an entry": func(random *rand.Rand, p, other *Proof) {
		p.Entries = append(p.Entries, other.Entries[random.IntN(len(other.Entries))])
	},
	"replace an entry": func(random *rand.Rand, p, other *Proof) {
		if i := random.IntN(len(other.Entries)); i < len(p.Entries) {
			p.Entries[i] = other.Entries[i]
		}
	},
	"shuffle the entries": func(random *rand.Rand, p, _ *Proof) {
		random.Shuffle(len(p.Entries), func(i, k int) { p.Entries[i], p.Entries[k] = p.Entries[k], p.Entries[i] })
	},
	"take the entries":    func(_ *rand.Rand, p, other *Proof) { p.Entries = slices.Clone(other.Entries) },
	"take the checkpoint": func(_ *rand.Rand, p, other *Proof) { p.Checkpoint = other.Checkpoint },
	"move the record":     func(random *rand.Rand, p, _ *Proof) { p.Record.Index = random.Int64N(p.Checkpoint.Size) },
	"remove the counts":   func(_ *rand.Rand, p, _ *Proof) { p.Checkpoint = withoutCounts(p.Checkpoint) },
	"take the counts": func(_ *rand.Rand, p, other *Proof) {
		line := strings.TrimPrefix(other.Checkpoint.note, withoutCounts(other.Checkpoint).note)
		p.Checkpoint = must(ParseCheckpoint([]byte(withoutCounts(p.Checkpoint).note + line)))
	},
}

// An edited proof fails, or shows the genuine record, or says for which fields it may lack a string.
func TestEditedProofsShowNothingElse(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 20})
	r.append(5)
	checkpoints := []Checkpoint{r.enable()} // no field has a string yet
	r.learn(3)
	r.append(25)
	checkpoints = append(checkpoints, r.checkpoint())
	r.alter(addFee)
	r.learn(4)
	r.append(30)
	checkpoints = append(checkpoints, r.checkpoint())
	names, outcomes := slices.Sorted(maps.Keys(proofEdits)), map[string]int{}
	for seed := range longtest.Pick(100, 500, 10_000) {
		random := rand.New(rand.NewPCG(uint64(seed), 46))
		anyProof := func() *Proof {
			c := checkpoints[random.IntN(len(checkpoints))]
			return must(r.log.Prove(t.Context(), stream.Seq(random.Int64N(c.Size)), c))
		}
		p, other := anyProof(), anyProof()
		want := must(p.Check(trusted)).Record
		var applied []string
		for range 1 + random.IntN(3) {
			applied = append(applied, names[random.IntN(len(names))])
			proofEdits[applied[len(applied)-1]](random, p, other)
		}
		result, err := p.Check(trusted)
		switch got := result.Record; {
		case errors.Is(err, ErrTampered), errors.Is(err, ErrMalformed), errors.Is(err, ErrSignature):
			outcomes["refused"]++
		case err != nil, got.Seq != want.Seq, !got.Schema.Equal(want.Schema):
			t.Fatalf("seed %d, %v: %+v, %v", seed, applied, got, err)
		case maps.Equal(got.Strings, want.Strings):
			outcomes["same"]++
		case len(got.Strings) == 0 && slices.Contains(got.Uncertain, want.Schema.Field(1).Name) &&
			slices.Contains(applied, "remove the counts"):
			outcomes["uncertain"]++
		default:
			t.Fatalf("seed %d, %v: accepted %+v for %+v", seed, applied, got, want)
		}
	}
	if len(outcomes) != 3 {
		t.Errorf("outcomes: %v", outcomes)
	}
}

func TestProofTellsCodesFromNumbers(t *testing.T) {
	r := newRig(t, stream.Options{})
	r.enable()
	r.alter(schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "lots", Kind: schema.I8}}}})
	r.learn(1)
	r.editDictionary(func(d *dictfile.Table) { d.List("no such field").Add(dictfile.Entry{Text: "x"}) })
	row := make([]byte, r.s.Schema().Width())
	check(errors.Join(r.s.Schema().PutInt(row, 1, 2), r.s.Schema().PutInt(row, 2, 1)))
	_, _, err := r.s.Append(row)
	check(err)
	p := must(r.log.Prove(t.Context(), 0, r.checkpoint()))
	if got := must(p.Check(trusted)).Record; !slices.Equal(got.Codes, []string{"sym"}) || got.Uncertain != nil {
		t.Errorf("with counts: %+v", got)
	}
	p.Checkpoint = withoutCounts(p.Checkpoint)
	if got := must(p.Check(trusted)).Record; got.Codes != nil || !slices.Equal(got.Uncertain, []string{"sym", "lots"}) {
		t.Errorf("without counts: %+v", got)
	}
}

// Either key of a rotation is enough to check the counts.
func TestCountsOfARotation(t *testing.T) {
	r := newRig(t, stream.Options{})
	r.learn(3)
	r.enable()
	r.o.Keys = []Key{successor, venue}
	r.reopen(r.fs)
	c := r.checkpoint()
	for _, key := range r.o.Keys {
		if counts := must(c.stringCounts(PublicKeys{key.Public})); !slices.Equal(counts, []uint64{0, 3}) {
			t.Errorf("%s: %v", key.Signer.Name(), counts)
		}
	}
}
