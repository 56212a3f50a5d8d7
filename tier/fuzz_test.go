package tier

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/testkit/storetest"
)

// FuzzRoot: whatever a bucket returns for a root is an error or a root that can be used, and
// what was read is written the same.
func FuzzRoot(f *testing.F) {
	m := new(storetest.Memory)
	tr := openTier(f, newStream(f, 48), m, Options{entriesMax: 2})
	if _, err := tr.Upload(f.Context()); err != nil {
		f.Fatal(err)
	}
	for key, b := range m.Objects() {
		if strings.Contains(key, "/"+rootKey(1)[:5]) {
			f.Add(b)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := decodeRoot(b)
		if err != nil {
			return
		}
		next := r.clone()
		forget(next, 1<<62, 1<<63, new(ExpireReport))
		for _, e := range r.Entries {
			_ = e.key()
		}
		again, err := r.encode()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := decodeRoot(again); err != nil {
			t.Fatalf("what was read can't be read again: %v", err)
		}
	})
}

// FuzzPart: likewise of a part, whose checksum may be right.
func FuzzPart(f *testing.F) {
	m := new(storetest.Memory)
	tr := openTier(f, newStream(f, 48), m, Options{entriesMax: 2})
	if _, err := tr.Upload(f.Context()); err != nil {
		f.Fatal(err)
	}
	for key, b := range m.Objects() {
		if strings.Contains(key, "/parts/") {
			f.Add(b)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		es, err := decodeEntries(sha256.Sum256(b), b)
		if err != nil || len(es) == 0 {
			return
		}
		if _, _, err := encodePart(es); err != nil {
			t.Fatal(err)
		}
	})
}

// FuzzSpans: spans are a set of bytes.
func FuzzSpans(f *testing.F) {
	f.Add([]byte{0, 3, 9, 2, 5, 12, 1, 4, 6})
	f.Fuzz(func(t *testing.T, script []byte) {
		var s journal.Ranges
		var model [32]bool
		for ; len(script) >= 3; script = script[3:] {
			x := journal.Range{From: uint64(script[1] % 32), To: uint64(script[2] % 33)}
			if x.From >= x.To {
				continue
			}
			missing := s.Gaps(x.From, x.To)
			for i := x.From; i < x.To; i++ {
				in := slices.ContainsFunc(missing, func(y journal.Range) bool { return y.From <= i && i < y.To })
				if in == model[i] {
					t.Fatalf("%v without %v is %v", s, x, missing)
				}
				model[i] = script[0]%2 == 0
			}
			if script[0]%2 == 0 {
				s = s.Add(x.From, x.To)
			} else {
				s = without(s, x)
			}
		}
		for i, want := range model {
			if got := s.Has(uint64(i)); got != want {
				t.Fatalf("byte %d in %v: %v, want %v", i, s, got, want)
			}
		}
	})
}
