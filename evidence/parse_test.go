package evidence

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

// samples returns a proof of a record with a string, and a consistency proof.
func samples(t testing.TB) (record, consistency *Proof) {
	r := newRig(t, stream.Options{})
	r.learn(50)
	r.append(3)
	older := r.enable()
	r.append(4)
	c := r.checkpoint()
	return r.proves(2, c), must(r.log.ProveConsistency(t.Context(), older, c))
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	p, _ := samples(t)
	private, public, _ := GenerateKey("börse")
	utf16 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder()
	for name, save := range map[string]func(string) string{
		"CRLF":       func(s string) string { return strings.ReplaceAll(s+"\n", "\n", "\r\n") },
		"BOM":        func(s string) string { return "\ufeff" + s },
		"UTF-16":     func(s string) string { return must(utf16.String(s)) },
		"indented":   func(s string) string { return "\n  " + strings.ReplaceAll(s, "\n", " \n  ") + "\n\n" },
		"no newline": strings.TrimSpace,
	} {
		t.Run(name, func(t *testing.T) {
			both := must(ParseCheckpoints([]byte(save(p.Checkpoint.String() + "\n" + p.Checkpoint.String()))))
			if len(both) != 2 || both[0] != p.Checkpoint || both[1] != p.Checkpoint {
				t.Errorf("checkpoints: %v", both)
			}
			must(must(ParseProof([]byte(save(string(p.Encode()))))).Check(trusted))
			keys := must(ParsePublicKeys([]byte(save("# ours\n" + public))))
			if key := must(ParseKey([]byte(save(private)))); key.Public != public || keys[0] != public {
				t.Errorf("keys: %v and %v, want %v", key.Public, keys, public)
			}
		})
	}
}

func TestMalformedInput(t *testing.T) {
	p, _ := samples(t)
	private, public, _ := GenerateKey("venue")
	note, proof := p.Checkpoint.String(), string(p.Encode())
	key := func(s string) error { return failure(ParseKey([]byte(s))) }
	keys := func(s string) error { return failure(ParsePublicKeys([]byte(s))) }
	checkpoint := func(s string) error { return failure(ParseCheckpoint([]byte(s))) }
	parse := func(s string) error { return failure(ParseProof([]byte(s))) }
	for _, c := range []struct {
		err  error
		text string
	}{
		{key(public), "public key"}, {key(private[:len(private)-4]), "one line"}, {key(""), "empty"},
		{keys(private), "private key"}, {keys("# none"), "no public key"}, {keys(public + "\nx"), "line 2"},
		{checkpoint(proof), "ledger/ID"}, {checkpoint(note + note), "found 2"},
		{checkpoint(strings.Replace(note, "\n7\n", "\n07\n", 1)), "size"},
		{checkpoint(strings.Replace(note, "\n7\n", "\n9223372036854775807\n", 1)), "size"},
		{checkpoint(strings.Replace(note, "—", "-", 1)), "em dash"},
		{checkpoint(strings.Repeat("x", InputMax+1)), "larger"},
		{parse(note), "JSON"}, {parse("{}"), "needs"}, {parse(proof[:len(proof)/2]), "JSON"},
		{parse(strings.Replace(proof, `"record"`, `"px": 1, "record"`, 1)), "px"},
		{parse(strings.Replace(proof, `"record"`, `"record": null, "record"`, 1)), "duplicate"},
	} {
		if is(t, c.err, ErrMalformed, c.text); strings.Contains(c.err.Error(), private[len(private)-20:len(private)-4]) {
			t.Errorf("the error shows the private key: %v", c.err)
		}
	}
	is(t, parse(`{"ledger_proof": 3, "new": 1}`), stream.ErrVersion, "3")
	for _, name := range []string{"", "a b", "a+b", "a\n", "\xff", strings.Repeat("a", KeyNameMax+1)} {
		if _, _, err := GenerateKey(name); !errors.Is(err, ErrMalformed) {
			t.Errorf("key name %q: %v", name, err)
		}
	}
}

// sameStatement checks that a proof that passes states nothing but what the genuine ones do.
func sameStatement(t *testing.T, text []byte, record, consistency Result) {
	p, err := ParseProof(text)
	var got Result
	if err == nil {
		got, err = p.Check(trusted)
	}
	switch {
	case errors.Is(err, ErrMalformed), errors.Is(err, ErrTampered), errors.Is(err, ErrSignature),
		errors.Is(err, stream.ErrVersion):
	case err != nil:
		t.Fatalf("unexpected error: %v", err)
	case got.Record == nil && got.Older.body() != consistency.Older.body() && got.Older.body() != got.Checkpoint.body(),
		got.Record != nil && (!bytes.Equal(got.Record.Row, record.Record.Row) ||
			len(got.Record.Uncertain) == 0 && got.Record.Strings["sym"] != record.Record.Strings["sym"]):
		t.Fatalf("accepted %+v from %s", got, text)
	}
}

func TestChangedProofsFail(t *testing.T) {
	longtest.SlowSequential(t)
	record, consistency := samples(t)
	for _, p := range []*Proof{record, consistency} {
		text := p.Encode()
		for i := 0; i < len(text); i += longtest.Short(31, 3) {
			text[i] ^= 1
			sameStatement(t, text, must(record.Check(trusted)), must(consistency.Check(trusted)))
			text[i] ^= 1
		}
		is(t, failure(p.Check(PublicKeys{intruder.Public})), ErrSignature, "venue")
	}
	record.Record.Leaf[len(record.Record.Leaf)-1]++
	is(t, failure(record.Check(trusted)), ErrTampered, "record")
	consistency.Checkpoint.Size++
	is(t, failure(consistency.Check(trusted)), ErrSignature, "differ")
}

func FuzzProof(f *testing.F) {
	record, consistency := samples(f)
	f.Add(record.Encode())
	f.Add(consistency.Encode())
	first, second := must(record.Check(trusted)), must(consistency.Check(trusted))
	f.Fuzz(func(t *testing.T, text []byte) { sameStatement(t, text, first, second) })
}

func FuzzCheckpointsAndKeys(f *testing.F) {
	p, _ := samples(f)
	private, public, _ := GenerateKey("venue")
	for _, seed := range []string{p.Checkpoint.String(), private, public} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		all, errAll := ParseCheckpoints(text)
		for _, c := range all {
			if again, err := ParseCheckpoint([]byte(c.String())); err != nil || again != c {
				t.Fatalf("%q does not read back: %v", c, err)
			}
		}
		key, errKey := ParseKey(text)
		if errKey == nil {
			check(key.validate())
		}
		for _, err := range []error{errAll, errKey, failure(ParsePublicKeys(text))} {
			if err != nil && !errors.Is(err, ErrMalformed) {
				t.Fatal(err)
			}
		}
	})
}

func FuzzFrames(f *testing.F) {
	r := newRig(f, stream.Options{Capacity: 100})
	r.learn(2)
	r.append(300)
	r.enable()
	r.checkpoint()
	log := r.log.t.log
	var frames [][]byte
	must(log.Scan(0, func(_ int64, payload []byte) error {
		frames = append(frames, payload)
		return nil
	}))
	f.Add(frames[0], frames[1])
	f.Add(frames[0], frames[2])
	f.Fuzz(func(t *testing.T, first, second []byte) {
		tree := newTree(log, r.log.id)
		if tree.apply(0, first) == nil && tree.apply(1, second) == nil && tree.last.Size != tree.size() {
			t.Fatalf("the tree has %d leaves, its checkpoint %d", tree.size(), tree.last.Size)
		}
	})
}
