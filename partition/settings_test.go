package partition

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// golden is a partitions.json: files in the field are like this.
const golden = `{
  "version": 1,
  "id": "000102030405060708090a0b0c0d0e0f",
  "partitions": 8,
  "before": [
    4
  ],
  "key": "sym",
  "crc": "c5ca41e3"
}
`

// TestSettings pins the bytes of partitions.json, and finds damage.
func TestSettings(t *testing.T) {
	want := settings{Version: 1, ID: "000102030405060708090a0b0c0d0e0f", Partitions: 8, Before: []int{4}, Key: "sym"}
	b := must[[]byte](t)(want.encode())
	if string(b) != golden {
		t.Fatalf("encoded as\n%s", b)
	}
	if got, err := decode("f", b); err != nil || got.ID != want.ID || got.Partitions != 8 ||
		!slices.Equal(got.Before, want.Before) || got.Key != "sym" {
		t.Errorf("decoded as %+v, %v", got, err)
	}
	for i := range b {
		c := bytes.Clone(b)
		c[i] ^= 1
		if _, err := decode("f", c); !errors.Is(err, stream.ErrCorrupt) {
			t.Fatalf("byte %d changed: %v", i, err)
		}
	}
	for _, bad := range []settings{{Partitions: 1}, {ID: want.ID}, {ID: want.ID, Partitions: Max + 1},
		{ID: want.ID, Partitions: 4, Before: []int{4}}, {ID: want.ID, Partitions: -1}} {
		if _, err := decode("f", must[[]byte](t)(bad.encode())); !errors.Is(err, stream.ErrCorrupt) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}

// FuzzSettings: any bytes are settings, or an error of a kind.
func FuzzSettings(f *testing.F) {
	f.Add([]byte(golden))
	f.Add([]byte(strings.Replace(golden, "8", "-8", 1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := decode("f", b)
		if err != nil {
			if !errors.Is(err, stream.ErrCorrupt) && !errors.Is(err, stream.ErrVersion) {
				t.Fatalf("the error is of no kind: %v", err)
			}
			return
		}
		if p := Of(7, s.Partitions); p < 0 || p >= s.Partitions {
			t.Fatalf("key 7 is in %d of %d", p, s.Partitions)
		}
	})
}

// TestOf pins where keys go: docs/spec/format.md has this table. Where partitions are added a
// key stays or goes to a new one, and the keys of each are about as many.
func TestOf(t *testing.T) {
	for _, c := range []struct {
		key  uint64
		n    int
		want int
	}{{0, 8, 0}, {1, 8, 3}, {2, 8, 0}, {3, 8, 1}, {1 << 40, 8, 2}, {^uint64(0), 8, 7}, {3, 1000, 226}} {
		if got := Of(c.key, c.n); got != c.want {
			t.Errorf("Of(%d, %d) = %d, want %d", c.key, c.n, got, c.want)
		}
	}
	const keys = 20_000
	for n := 1; n < 40; n++ {
		count := make([]int, n)
		for key := range uint64(keys) {
			now, next := Of(key, n), Of(key, n+1)
			if next != now && next != n {
				t.Fatalf("key %d goes from %d of %d to %d of %d", key, now, n, next, n+1)
			}
			count[now]++
		}
		if least, most := slices.Min(count), slices.Max(count); least < keys/n*3/4 || most > keys/n*5/4 {
			t.Errorf("%d partitions have %d to %d keys", n, least, most)
		}
	}
}

// TestCreate: what an interrupted creation left is used, and what has records isn't; keys
// that don't fit are refused, when partitions are made and when they are opened.
func TestCreate(t *testing.T) {
	sch := tick(t)
	dir := filepath.Join(t.TempDir(), "a", "b")
	o := Options{Partitions: 3, Key: "sym", Options: stream.Options{Schema: sch, Durability: stream.Os, Capacity: 8}}
	for name, bad := range map[string]Options{
		"no partitions": {Key: "sym", Options: o.Options}, "too many": {Partitions: Max + 1, Key: "sym", Options: o.Options},
		"no schema": {Partitions: 2, Key: "sym"},
	} {
		if _, err := Create(dir, bad); !errors.Is(err, stream.ErrOption) {
			t.Errorf("%s: %v", name, err)
		}
	}
	noKey, other := o, o
	noKey.Key, other.Key = "", "price"
	for _, bad := range []Options{noKey, other} {
		if _, err := Create(dir, bad); !errors.Is(err, ErrKey) {
			t.Errorf("key %q: %v", bad.Key, err)
		}
	}
	if _, err := Open(dir, OpenOptions{}); !errors.Is(err, stream.ErrNotFound) {
		t.Errorf("open what isn't there: %v", err)
	}
	left := must[*stream.Stream](t)(stream.Create(Dir(dir, 1), stream.Options{Schema: sch, Capacity: 99}))
	if err := left.Close(); err != nil {
		t.Fatal(err)
	}
	s := must[*Stream](t)(Create(dir, o))
	if c := s.Partition(1).Info().Capacity; c != 8 {
		t.Errorf("partition 1 has a capacity of %d", c)
	}
	if marks, _ := filepath.Glob(filepath.Join(dir, ".removed-*")); len(marks) > 0 {
		t.Errorf("the set has the files %q", marks)
	}
	if _, err := Create(dir, o); !errors.Is(err, stream.ErrLocked) {
		t.Errorf("create over a live one: %v", err)
	}
	if _, err := Open(dir, OpenOptions{}); !errors.Is(err, stream.ErrLocked) {
		t.Errorf("a second writer: %v", err)
	}
	r := make([]byte, sch.Width())
	must[[]Range](t)(s.Append(r))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Create(dir, o); !errors.Is(err, stream.ErrExists) {
		t.Errorf("create twice: %v", err)
	}
	if _, err := Open(dir, OpenOptions{KeyFunc: schema.Seq}); !errors.Is(err, ErrKey) {
		t.Errorf("open with a function: %v", err)
	}
	if err := os.Remove(filepath.Join(dir, SettingsFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := Create(dir, o); !errors.Is(err, stream.ErrExists) {
		t.Errorf("create over records: %v", err)
	}
}

// TestGrow: after partitions were added a key's records are in those that Holding names,
// and merged they are in order.
func TestGrow(t *testing.T) {
	sch := tick(t)
	dir := filepath.Join(t.TempDir(), "s")
	byKey := func(r []byte) uint64 { return sch.Uint(r, 0) / 2 } // a function of the record
	s := must[*Stream](t)(Create(dir, Options{Partitions: 2, KeyFunc: byKey,
		Options: stream.Options{Schema: sch, Durability: stream.Os, Capacity: 8}}))
	const keys = 12
	ts := int64(0)
	for _, n := range []int{2, 3, 7} {
		if n > 2 {
			if err := GrowWith(dir, n, GrowOptions{}); !errors.Is(err, stream.ErrLocked) {
				t.Fatalf("grow a live one: %v", err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if err := GrowWith(dir, 2, GrowOptions{}); !errors.Is(err, stream.ErrOption) {
				t.Fatalf("to fewer: %v", err)
			}
			if err := errors.Join(GrowWith(dir, n, GrowOptions{}), GrowWith(dir, n, GrowOptions{})); err != nil { // a repeated call succeeds
				t.Fatal(err)
			}
			s = must[*Stream](t)(Open(dir, OpenOptions{KeyFunc: byKey}))
		}
		for i := range 10 * keys {
			r := make([]byte, sch.Width())
			schema.PutTime(r, ts)
			if err := errors.Join(sch.PutUint(r, 0, uint64(i%keys)), sch.PutUint(r, 1, uint64(ts)/keys)); err != nil {
				t.Fatal(err)
			}
			must[[]Range](t)(s.Append(r))
			ts++
		}
	}
	snap := must[Snapshot](t)(s.Snapshot())
	next, at := make([]uint64, keys), 0
	for e, err := range snap.Records() {
		if err != nil {
			t.Fatal(err)
		}
		key := sch.Uint(e.Record, 0)
		if n := sch.Uint(e.Record, 1); n != next[key] || !slices.Contains(s.set.holding(key/2), e.Partition) {
			t.Fatalf("%v is record %d of key %d, and %d is due; the key is in %v", e.ID, n, key, next[key],
				s.set.holding(key/2))
		}
		next[key]++
		at++
	}
	if at != int(ts) {
		t.Errorf("%d records of %d", at, ts)
	}
	if err := errors.Join(snap.Close(), s.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestID: ids are read as they are printed.
func TestID(t *testing.T) {
	for _, id := range []ID{{}, {3, 1042}, {Max - 1, 1<<64 - 1}} {
		if got, err := ParseID(id.String()); got != id || err != nil {
			t.Errorf("%v: %v, %v", id, got, err)
		}
	}
	for _, bad := range []string{"", "3", ":", "a:1", "1:-1", "1000:1", "1:2:3"} {
		if id, err := ParseID(bad); !errors.Is(err, ErrID) {
			t.Errorf("%q: %v, %v", bad, id, err)
		}
	}
}

// holding returns the partitions in which a key's records may be: where they go now, and
// where they went when there were fewer.
func (s settings) holding(key uint64) []int {
	var out []int
	for _, n := range append(s.Before[:len(s.Before):len(s.Before)], s.Partitions) {
		if p := Of(key, n); len(out) == 0 || out[len(out)-1] != p {
			out = append(out, p)
		}
	}
	return out
}
