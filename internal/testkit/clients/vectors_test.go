//go:build unix

package clients

import (
	"context"
	"encoding/hex"
	"fmt"
	"math/big"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// vectors returns the columns of each line of a file.
func vectors(name string) (lines [][]string) {
	for line := range strings.Lines(string(must(os.ReadFile(filepath.Join("testdata", name))))) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
		}
	}
	if len(lines) == 0 {
		panic(name + " has no vectors")
	}
	return lines
}

// A stream's ID is random, so a client's tags show only in the scenario "schema change".
func TestTagVectors(t *testing.T) {
	for _, v := range vectors("tags.tsv") {
		s, id := parseSchema(v[1]), [16]byte(must(hex.DecodeString(v[0])))
		if got := fmt.Sprintf("%d %08x", s.Width(), s.Tag(id)); got != v[2]+" "+v[3] {
			t.Errorf("%q: got %s", v, got)
		}
	}
}

func TestPartitionVectors(t *testing.T) {
	for _, v := range vectors("partitions.tsv") {
		signed, _ := new(big.Int).SetString(v[0], 10)
		key := signed.Mod(signed, new(big.Int).Lsh(big.NewInt(1), 64)).Uint64()
		got := fmt.Sprint(partition.Of(key, 2), partition.Of(key, 7), partition.Of(key, 256))
		if got != strings.Join(v[1:], " ") {
			t.Errorf("%q: got %s", v, got)
		}
	}
}

// withValue returns a record of valueSchema in which all other fields are 0.
func withValue(field, value string) record {
	r := record{"1000", "0", "0", "0", "0", "0", "0", "0", "0", "0.00", "0.000000000000000000", "", "", "", ""}
	r[slices.Index(strings.Fields(valueSchema), field)] = value
	return r
}

func values(s *suite) {
	st := s.server()
	a := s.client(st.location)
	handle := a.open("ensure", "values", valueSchema)
	var accepted [][]string
	var want []record
	for _, v := range vectors("values.tsv") {
		if len(v) > 4 { // a spelling, which the words of an adapter cannot express
			continue
		}
		r := withValue(v[0], must(url.PathUnescape(v[1])))
		if v[2] == "refused" { // with the valid record before it
			a.expect(a.ask(batch("append", handle, withValue("tiny:i8", "1"), r)...), "error value refused")
			continue
		}
		a.expect(a.ask(batch("append", handle, r)...), fmt.Sprint("ok ", len(want)))
		accepted = append(accepted, v)
		want = append(want, withValue(v[0], must(url.PathUnescape(v[3]))))
	}
	a.scans(handle, want...)
	st.withStream("values", func(ctx context.Context, stored *store.Stream) error {
		for seq, v := range accepted {
			name, _, _ := strings.Cut(v[0], ":")
			field, _ := stored.Schema().Member(name)
			if got := hex.EncodeToString(field.Bytes(must(stored.Get(ctx, stream.Seq(seq))))); got != v[2] {
				s.Errorf("%q is stored as %s", v, got)
			}
		}
		return nil
	})
}

func producerIDs(s *suite) {
	st := s.server()
	a := s.client(st.location)
	handle := a.orders()
	for n, v := range vectors("producers.tsv") {
		a.expect(a.deliver(a.open("producer", handle, v[0]), order(n, "")), "ok")
		st.withStream("orders", func(ctx context.Context, stored *store.Stream) error {
			newest, err := stored.Producer(ctx, stream.ProducerID(must(hex.DecodeString(v[1]))))
			if newest != 1 {
				s.Errorf("%q: the stream has %d batches of that ID", v, newest)
			}
			return err
		})
	}
}

func partitionKeys(s *suite) {
	const partitions, column = 7, 2
	st := s.server()
	a := s.client(st.location)
	for name, field := range map[string]string{"medium": "medium:i32", "huge": "huge:u64"} {
		st.create(name, valueSchema, store.Config{Partitions: partitions, Key: name, Durability: stream.Os})
		var all []record
		want := map[string][]record{}
		for _, v := range vectors("partitions.tsv") {
			if strings.HasPrefix(v[0], "-") == (name == "medium") {
				all = append(all, withValue(field, v[0]))
				want[v[column]] = append(want[v[column]], withValue(field, v[0]))
			}
		}
		a.append(a.open("ensure", name, valueSchema), all...)
		for i := range partitions {
			a.scans(a.open("ensure", partition.Name(name, i), valueSchema), want[fmt.Sprint(i)]...)
		}
	}
}
