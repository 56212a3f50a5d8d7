package dictionary

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/stream"
)

const largeCount = 4000 // strings: too many for JSON

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func grow(t *testing.T, d *Dictionary, n int) {
	t.Helper()
	for range n {
		_, err := d.Assign("id", fmt.Sprintf("client-order-%06d", d.Len("id")+1))
		ok(t, err)
	}
}

func asJSON(t *testing.T, d *Dictionary) []byte {
	t.Helper()
	b, err := metafile.EncodeDictionaryJSON(d.t)
	ok(t, err)
	return b
}

func TestLargeDictionaryKeepsEverything(t *testing.T) {
	dir, id := t.TempDir(), [16]byte{1}
	d := New(id)
	ok(t, d.SetEntries("sym", []Entry{{Text: "e\u0301"}, {Text: `<"\>`, PxScale: 12, QtyScale: 3}}))
	d.Close("sym")
	grow(t, d, 10)
	for _, more := range []int{0, largeCount, 1} {
		grow(t, d, more)
		d.Widen("id", 2, uint8(more%7), 1)
		ok(t, d.SetTick("sym", "é", "0.5"))
		want := asJSON(t, d)
		ok(t, d.Save(dir))
		b, err := os.ReadFile(filepath.Join(dir, File))
		ok(t, err)
		loaded, err := Load(dir, id)
		ok(t, err)
		code, _ := loaded.Number("sym", "é")
		if dictfile.Detect(b) != (more > 0) || !bytes.Equal(asJSON(t, loaded), want) || code != 1 {
			t.Fatalf("%d more: indexed %v, é is %d, or the content differs", more, dictfile.Detect(b), code)
		}
		if size := metafile.DictionarySize(loaded.t); size != int64(len(want)) {
			t.Errorf("the size is %d, want %d", size, len(want))
		}
	}
	if _, err := Load(dir, [16]byte{2}); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("another stream's dictionary: %v", err)
	}
}

// TestSaveSurvivesCrashes cuts the power before every operation, also after a kill and another save.
func TestSaveSurvivesCrashes(t *testing.T) {
	random, id := rand.New(rand.NewPCG(33, 1)), [16]byte{1}
	read := func(image *sim.Disk, least int) *Dictionary {
		b, err := streamdir.Read(image.FS(), "/"+File, metafile.SidecarMax)
		ok(t, err)
		d, err := Decode(File, b, id)
		ok(t, err)
		if text, _ := d.Text("id", uint64(least)); text != fmt.Sprintf("client-order-%06d", least) {
			t.Fatalf("code %d was saved, but is %q", least, text)
		}
		return d
	}
	machine, d, saved := sim.New(), New(id), 1
	grow(t, d, saved)
	ok(t, dictstore.Save(machine.FS(), "/", d.t))
	machine.SetHook(func(sim.Op) error {
		read(machine.CutRandom(random, 0.6), saved)
		killed := machine.Kill()
		next := read(killed, saved)
		grow(t, next, 1)
		ok(t, dictstore.Save(killed.FS(), "/", next.t))
		read(killed.CutRandom(random, 0), next.Len("id"))
		return nil
	})
	for _, more := range []int{1, 1, 1, 1, 1, largeCount, 1, 1, 60, 1} {
		grow(t, d, more)
		ok(t, dictstore.Save(machine.FS(), "/", d.t))
		saved += more
	}
}

func TestReaderBesideAWriterSeesNoCut(t *testing.T) {
	machine, d := sim.New(), New([16]byte{1})
	learn := func() {
		grow(t, d, 1)
		ok(t, dictstore.Save(machine.FS(), "/", d.t))
	}
	for range dictstore.RewritesMax + 2 {
		learn()
	}
	b, err := streamdir.Read(overtakenFS{machine.FS(), learn}, "/"+File, metafile.SidecarMax)
	ok(t, err)
	read, err := Decode(File, b, [16]byte{1})
	ok(t, err)
	if read.Len("id") != d.Len("id") {
		t.Errorf("%d of %d strings were read", read.Len("id"), d.Len("id"))
	}
}

// An overtakenFS calls write whenever the size of a file has been taken.
type overtakenFS struct {
	disk.FS
	write func()
}

type overtakenFile struct {
	disk.File
	write func()
}

func (o overtakenFS) Open(path string) (disk.File, error) {
	f, err := o.FS.Open(path)
	return overtakenFile{f, o.write}, err
}

func (o overtakenFile) Size() (int64, error) {
	defer o.write()
	return o.File.Size()
}

func TestNewStringCostsOneSync(t *testing.T) {
	machine, d, syncs := sim.New(), New([16]byte{1}), 0
	machine.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpSync || op.Kind == sim.OpDataSync || op.Kind == sim.OpSyncDir {
			syncs++
		}
		return nil
	})
	const added = 1000
	for range added {
		grow(t, d, 1)
		ok(t, dictstore.Save(machine.FS(), "/", d.t))
	}
	b, err := streamdir.Read(machine.FS(), "/"+File, metafile.SidecarMax)
	ok(t, err)
	if syncs < added || syncs > added+10 || len(b) > 400_000 {
		t.Errorf("%d strings took %d syncs and %d bytes", added, syncs, len(b))
	}
}

func TestHardLinkedCopyKeepsItsStrings(t *testing.T) {
	dir, copied, d := t.TempDir(), t.TempDir(), New([16]byte{1})
	for i := range 10 {
		if i == 8 {
			ok(t, os.Link(filepath.Join(dir, File), filepath.Join(copied, File)))
		}
		grow(t, d, 1)
		ok(t, d.Save(dir))
	}
	other, err := Load(copied, [16]byte{1})
	ok(t, err)
	if other.Len("id") != 8 {
		t.Errorf("the copy has %d strings, want 8", other.Len("id"))
	}
}

func TestMirrorAppendsOrCopies(t *testing.T) {
	machine, d, id := sim.New(), New([16]byte{1}), [16]byte{2}
	var before []byte
	for _, step := range []struct {
		missed, added int
		appends       bool
	}{{0, largeCount, false}, {0, 2, true}, {1, 2, false}, {0, 0, true}, {1, 0, false}} {
		grow(t, d, step.missed)
		d.t.Fields["id"].ForgetChanges()
		grow(t, d, step.added)
		d.Widen("id", 1, uint8(d.Len("id")%10), 0)
		ok(t, dictstore.Mirror(machine.FS(), d.t, "id", d.t.Fields["id"].Changes(), "/", id))
		b, err := streamdir.Read(machine.FS(), "/"+File, metafile.SidecarMax)
		ok(t, err)
		got, err := Decode(File, b, id)
		ok(t, err)
		appended := before != nil && bytes.HasPrefix(b[dictfile.PrefixSize:], before[dictfile.PrefixSize:])
		if appended != step.appends || !reflect.DeepEqual(got.t.Fields["id"].Entries(0), d.t.Fields["id"].Entries(0)) {
			t.Fatalf("%+v: appended %v, or the entries differ", step, appended)
		}
		before = b
	}
}

// A server may have thousands of small dictionaries, and only the collector would close their files.
func TestSmallDictionaryNeedsNoOpenFile(t *testing.T) {
	dir, id := t.TempDir(), [16]byte{1}
	d := New(id)
	var read *Dictionary
	for range 2 * dictstore.RewritesMax {
		grow(t, d, 1)
		ok(t, d.Save(dir))
		var err error
		read, err = OpenOnDemand(dir, id, read)
		ok(t, err)
		if read.file != nil {
			t.Fatalf("a file with %d strings stays open", d.Len("id"))
		}
		if got := read.Texts(); !reflect.DeepEqual(got, d.Texts()) {
			t.Fatalf("got %v (%v), want %v", got, read.Err(), d.Texts())
		}
	}
}
