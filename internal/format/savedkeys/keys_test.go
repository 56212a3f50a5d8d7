package savedkeys

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"reflect"
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/schema"
)

var streamID = metafile.FormatID([16]byte{1})

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func example() *File {
	f := New(streamID)
	r := f.Declare(Window{"account,id", 500})
	r.Counted = r.Counted.Add(0, 3)
	f.Add(r, []Key{{7, 10, 0}, {9, 1100, 1}, {8, 1200, 2}}, 200)
	return f
}

func TestGolden(t *testing.T) {
	f := example()
	golden := must(os.ReadFile("testdata/keys-1.json"))
	if got := must(f.Encode()); !bytes.Equal(got, golden) || !reflect.DeepEqual(must(Decode(golden, streamID)), f) {
		t.Errorf("got %s", got)
	}
	if err := metafile.CheckSidecar("", golden, streamID); err != nil {
		t.Error(err)
	}
	for i := range golden {
		golden[i] ^= 1
		if !must(Decode(golden, streamID)).Damaged {
			t.Errorf("a change of byte %d is not noticed", i)
		}
		golden[i] ^= 1
	}
}

func TestHashFollowsTheFormat(t *testing.T) {
	s := must(schema.New(schema.Nanosecond, schema.Field{Name: "account", Kind: schema.U16},
		schema.Field{Name: "id", Kind: schema.Char16}))
	record, fields := make([]byte, s.Width()), s.Members()
	record[fields[0].Offset] = 5
	if _, present := Hash(s, fields, record); present {
		t.Error("an empty ID is a key")
	}
	copy(fields[1].Bytes(record), "A-1")
	want := sha256.Sum256([]byte("\x01\x05\x03A-1"))
	if got, present := Hash(s, fields, record); !present || got != le.Uint64(want[:]) {
		t.Errorf("got %x, %v", got, present)
	}
}

func TestKeysAgainstModel(t *testing.T) {
	random, dir, id := rand.New(rand.NewPCG(1, 2)), t.TempDir(), [16]byte{1}
	latest := map[uint64]int64{}
	for round := range int64(8) {
		f, expired := must(Read(disk.OS(), dir, id)), 100*round-200
		var keys []Key
		for range 1000 {
			k := Key{Hash: random.Uint64N(3000), Time: 100*round + random.Int64N(150)}
			keys, latest[k.Hash] = append(keys, k), max(latest[k.Hash], k.Time)
		}
		r := f.Declare(Window{"id", 100})
		f.Add(r, keys, expired)
		must(0, f.Write(disk.OS(), dir))
		gone := must(ReadHead(disk.OS(), dir, id)).Rule("id").Gaps.Gone
		for hash, want := range latest {
			if want <= gone {
				want = Never
			}
			if got := r.LastUse(hash); got != want || gone > expired {
				t.Fatalf("round %d: key %d was last used at %d, want %d; gone until %d", round, hash, got, want, gone)
			}
		}
	}
}

func TestOldestKeysBeyondTheLimitAreLost(t *testing.T) {
	f, r := &File{Rules: make([]*Rule, keysMax/1024)}, &Rule{}
	var keys []Key
	for n := range int64(1030) {
		keys = append(keys, Key{Hash: uint64(-n), Time: n + 1})
	}
	if f.Add(r, keys, Never); len(r.Keys) != 1024 || r.Gaps.Gone != 6 {
		t.Errorf("%d keys, gone until %d", len(r.Keys), r.Gaps.Gone)
	}
}

func TestOnlyTheNewestWriteIsShared(t *testing.T) {
	f, dir, id, seen := example(), t.TempDir(), [16]byte{1}, Writes()
	must(0, f.Write(disk.OS(), dir))
	if must(ReadNewer(dir, id, seen)) != f {
		t.Error("the file was read again")
	}
	if must(ReadNewer(dir, id, Writes())) == f || must(ReadNewer(t.TempDir(), id, seen)) == f {
		t.Error("an earlier write, or that of another directory, was shared")
	}
}

// FuzzDecode gives each input a checksum, without which it would only reach salvage.
func FuzzDecode(f *testing.F) {
	golden := must(os.ReadFile("testdata/keys-1.json"))
	f.Add(golden[:bytes.LastIndex(golden, []byte(`"crc"`))])
	f.Fuzz(func(t *testing.T, members []byte) {
		sum := crc32.ChecksumIEEE(fmt.Appendf(nil, `%s"crc": ""}`, members))
		file, err := Decode(fmt.Appendf(nil, `%s"crc": "%08x"}`, members, sum), streamID)
		if errors.Is(err, disk.ErrVersion) {
			return
		}
		must(file, err).Cut(2)
		for _, r := range file.Rules {
			file.Add(r, []Key{{5, 2000, 3}}, 0)
		}
		encoded := must(file.Encode())
		if again := must(must(Decode(encoded, streamID)).Encode()); !bytes.Equal(again, encoded) {
			t.Errorf("%s became %s", encoded, again)
		}
	})
}
