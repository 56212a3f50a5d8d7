package compressed

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

func write(t testing.TB, file []byte, regions []Region) (Blocks, []byte) {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "object"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	bs, err := Write(t.Context(), f, bytes.NewReader(file), regions)
	if err != nil {
		t.Fatal(err)
	}
	object, err := os.ReadFile(f.Name())
	if err != nil {
		t.Fatal(err)
	}
	return bs, object
}

// sample returns a file with a region for each transform.
func sample() (file []byte, regions []Region) {
	random := rand.NewPCG(1, 2)
	file = bytes.Repeat([]byte("header"), 5)
	regions = append(regions, Region{int64(len(file)), 1})
	for range 200 {
		file = le.AppendUint32(file, uint32(0x11223300+random.Uint64()%256))
	}
	regions = append(regions, Region{int64(len(file)), 4})
	for i := range uint64(100) {
		file = le.AppendUint64(file, 5e10-i*1_000_000_007)
	}
	return file, append(regions, Region{int64(len(file)), 8})
}

// If this fails, stored objects no longer open. Never write the file again.
func TestVersion1(t *testing.T) {
	want, _ := sample()
	object, err := os.ReadFile("testdata/v1.golden")
	if err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	if err := ExpandAll(&got, bytes.NewReader(object)); err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Fatalf("another file, or %v", err)
	}
	bs, _ := Parse(object)
	for i, b := range bs {
		if b.transform != transform(i) {
			t.Errorf("block %d has transform %d", i, b.transform)
		}
	}
	for i := range object {
		object[i] ^= 4
		got.Reset()
		if err := ExpandAll(&got, bytes.NewReader(object)); err == nil && !bytes.Equal(got.Bytes(), want) {
			t.Errorf("a change of byte %d gives another file", i)
		}
		object[i] ^= 4
	}
}

func TestRangesOfALargeColumn(t *testing.T) {
	longtest.Sequential(t)
	file, regions := sample()
	start := int64(len(file))
	for i := range uint64(blockMax/8 + 9) {
		file = le.AppendUint64(file, i)
	}
	end := int64(len(file))
	bs, object := write(t, file, append(regions, Region{end, 8}))
	if len(object) > len(file)/1000 {
		t.Errorf("a counter of %d bytes takes %d", len(file), len(object))
	}
	for _, c := range [][3]int64{{0, 1, 1}, {start - 1, start, 1}, {start - 1, start + 1, 2}, {start, end, 2}} {
		some := bs.Covering(c[0], c[1])
		from, to := some.InObject()
		got, err := some.Expand(object[from:to])
		from, to = some.InFile()
		if err != nil || len(some) != int(c[2]) || from > c[0] || to < c[1] || !bytes.Equal(got, file[from:to]) {
			t.Errorf("%v: [%d, %d) in %d blocks, %v", c, from, to, len(some), err)
		}
	}
}

func FuzzExpand(f *testing.F) {
	file, regions := sample()
	bs, object := write(f, file, regions)
	for _, b := range bs {
		f.Add(object[b.frameAt:][:b.frameSize], uint32(b.size), uint16(b.width), byte(b.transform))
	}
	f.Fuzz(func(t *testing.T, frame []byte, size uint32, width uint16, how byte) {
		_, _ = Parse(frame)
		b := block{size: int64(size), frameSize: int64(len(frame)), width: int(width), transform: transform(how)}
		var got bytes.Buffer
		err := ExpandAll(&got, bytes.NewReader(append(Blocks{b}.Table(), frame...)))
		if err == nil && int64(got.Len()) != b.size {
			t.Errorf("%d bytes, want %d", got.Len(), size)
		}
	})
}
