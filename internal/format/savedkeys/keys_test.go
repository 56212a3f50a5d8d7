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
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
)

var streamID = metafile.FormatID([16]byte{1})

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newPlace(fsys disk.FS) Place {
	must(0, fsys.Mkdir("/s"))
	return Place{FS: fsys, Dir: "/s", Stream: [16]byte{1}}
}

func (p Place) bytes(name string) []byte { return must(streamdir.Read(p.FS, p.path(name), 1<<20)) }

func keepAll(k Key) (Key, bool) { return k, true }

func TestGolden(t *testing.T) {
	p, old := newPlace(sim.New().FS()), must(os.ReadFile("testdata/keys-1.json"))
	f := must(Decode(old, streamID))
	must(0, p.Write(f))
	for name, golden := range map[string]string{metafile.KeysFile: "keys-2.json", f.Runs()[0].Name(): "run-1.keys"} {
		if got := p.bytes(name); !bytes.Equal(got, must(os.ReadFile("testdata/"+golden))) {
			t.Errorf("%s is %q", name, got)
		}
	}
	var keys []Key
	for k, err := range p.merged(must(p.Read()).Runs()) {
		keys = append(keys, must(k, err))
	}
	if !reflect.DeepEqual(keys, []Key{{8, 1200, 2}, {9, 1100, 1}}) || f.Rules[0].Gaps.Gone != 10 {
		t.Errorf("got %v and %+v", keys, f.Rules[0])
	}
	for _, golden := range [][]byte{old, p.bytes(metafile.KeysFile)} {
		must(0, metafile.CheckSidecar(metafile.KeysFile, golden, streamID))
		for i := range golden {
			golden[i] ^= 1
			if !must(Decode(golden, streamID)).Damaged {
				t.Errorf("a change of byte %d is not noticed", i)
			}
			golden[i] ^= 1
		}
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

func TestRunsAgainstModel(t *testing.T) {
	for _, fsys := range []disk.FS{sim.New().FS(), sim.New().WindowsFS()} {
		random, p, f := rand.New(rand.NewPCG(1, 2)), newPlace(fsys), New(streamID)
		r := f.Declare(Window{"id", 1000})
		var model []Key
		var l Lookup
		randomHash := func() uint64 { return random.Uint64N(3000) * 0x9e3779b97f4a7c15 }
		for round := range longtest.Pick(50, 300, 1000) {
			from := len(model)
			for range random.IntN(100) {
				model = append(model, Key{randomHash(), random.Int64N(1000), uint64(len(model))})
			}
			r.Add(must(p.Save(slices.Clone(model[from:]))))
			for runs := Due(r.Runs, r.Window, 0); runs != nil; runs = Due(r.Runs, r.Window, 0) {
				r.Remove(runs...)
				r.Add(must(p.Merge(p, runs, keepAll)))
			}
			if round%7 == 6 {
				model = model[:len(model)*9/10]
				f.Cut(uint64(len(model)))
			}
			must(0, p.Commit(f))
			must(0, l.Use(p, must(p.Read()).Runs()))
			for range 100 {
				hash, after := randomHash(), random.Int64N(1000)
				want := slices.ContainsFunc(model, func(k Key) bool { return k.Hash == hash && k.Time > after })
				if must(l.UsedAfter(hash, after)) != want {
					t.Fatalf("round %d: key %d after %d: want %v", round, hash, after, want)
				}
			}
		}
		l.Close()
		must(0, p.Sweep(f))
		if files := must(fsys.ReadDir(p.Dir)); len(files) != len(r.Runs)+1 {
			t.Errorf("%d files for %d runs", len(files), len(r.Runs))
		}
	}
}

func TestHundredMillionKeysAreInFewRuns(t *testing.T) {
	const segment, total = 1 << 16, 100_000_000
	r, written := &Rule{Window: Window{"id", 1}}, uint64(0)
	write := func(count uint32) {
		written += uint64(count)
		r.Add(Run{ID: written, Count: count})
	}
	for range total / segment {
		write(segment)
		for runs := Due(r.Runs, r.Window, 0); runs != nil; runs = Due(r.Runs, r.Window, 0) {
			var count uint32
			for _, run := range runs {
				count += run.Count
			}
			r.Remove(runs...)
			write(count)
		}
		if len(r.Runs) >= 80 || written > 2*total {
			t.Fatalf("%d runs after %d keys were written", len(r.Runs), written)
		}
	}
}

// A changed byte fails the check, never hides a key, and gets no new checksum.
func TestCorruptRun(t *testing.T) {
	p, random := newPlace(sim.New().FS()), rand.New(rand.NewPCG(1, 2))
	var keys []Key
	for n := range uint64(40) {
		keys = append(keys, Key{random.Uint64(), 5, n})
	}
	good := must(p.Save(keys))
	run := good
	run.image = p.bytes(run.Name())
	var l Lookup
	must(0, l.Use(p, []Run{run}))
	for i := 0; i < len(run.image); i += longtest.Pick(13, 1, 1) {
		run.image[i] ^= 1 << (i % 8)
		if err := p.Check(run); !errors.Is(err, disk.ErrCorrupt) {
			t.Errorf("byte %d: %v", i, err)
		}
		for _, k := range keys {
			if used, err := l.UsedAfter(k.Hash, 4); !used && !errors.Is(err, disk.ErrCorrupt) {
				t.Fatalf("byte %d hides a key: %v", i, err)
			}
		}
		if merged, err := p.Merge(p, []Run{run}, keepAll); err == nil && merged.Checksum != good.Checksum {
			t.Errorf("byte %d is merged", i)
		}
		run.image[i] ^= 1 << (i % 8)
	}
}

// FuzzDecode gives each input a checksum, without which it would only reach salvage.
func FuzzDecode(f *testing.F) {
	for _, name := range []string{"keys-1.json", "keys-2.json"} {
		golden := must(os.ReadFile("testdata/" + name))
		f.Add(golden[:bytes.LastIndex(golden, []byte(`"crc"`))])
	}
	image := must(os.ReadFile("testdata/run-1.keys"))
	f.Fuzz(func(t *testing.T, members []byte) {
		sum := crc32.ChecksumIEEE(fmt.Appendf(nil, `%s"crc": ""}`, members))
		file, err := Decode(fmt.Appendf(nil, `%s"crc": "%08x"}`, members, sum), streamID)
		if errors.Is(err, disk.ErrVersion) {
			return
		}
		must(file, err).Cut(2)
		for _, run := range file.Runs() {
			var l Lookup
			run.image = image
			must(0, l.Use(Place{}, []Run{run}))
			if used, _ := l.UsedAfter(5, Never); used {
				t.Errorf("%+v has a key that was never saved", run)
			}
		}
		encoded := must(file.Encode())
		if again := must(must(Decode(encoded, streamID)).Encode()); !bytes.Equal(again, encoded) {
			t.Errorf("%s became %s", encoded, again)
		}
	})
}
