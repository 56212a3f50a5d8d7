package tier

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/stream"
)

// newUploaded returns a stream without strings, whose records are both on disk and in the bucket.
func newUploaded(t *testing.T) *archive {
	a := &archive{t: t, b: new(storetest.Memory)}
	dir := newStream(t, 8)
	a.tr = openTier(t, dir, a.b, Options{Sync: func() error { return a.s.Sync() }})
	var err error
	a.s, err = stream.Open(dir, attach(t, a.tr))
	noError(t, err)
	t.Cleanup(func() { _ = a.s.Close() })
	noError(t, a.upload(a.tr, 0))
	return a
}

func (a *archive) learn(text string) {
	d, err := dictionary.Of(a.s)
	noError(a.t, err)
	_, err = d.Learn(a.tr.dir, "qty", text)
	noError(a.t, err)
}

func (a *archive) ship() {
	appendRecords(a.t, a.s, 1, 7)
	noError(a.t, errorOf(a.tr.ShipTail(a.t.Context())))
}

// wantRestoredDictionary restores the stream, checks its dictionary, and returns its directory.
func (a *archive) wantRestoredDictionary(want []byte) string {
	a.t.Helper()
	dest := filepath.Join(a.t.TempDir(), "restored")
	noError(a.t, errorOf(Restore(a.t.Context(), a.b, a.tr.id(), dest, Options{})))
	got, err := os.ReadFile(filepath.Join(dest, metafile.DictionaryFile))
	if err != nil || !bytes.Equal(got, want) {
		a.t.Fatalf("the restored stream has %q (%v), want %q", got, err, want)
	}
	return dest
}

var dictionaryLosses = map[string]func(path string) error{
	"missing": os.Remove,
	"corrupt": func(path string) error { return os.Truncate(path, 0) },
}

func TestBucketKeepsItsNewestDictionary(t *testing.T) {
	longtest.Slow(t)
	all := []string{"root", "tail", "root tail", "tail tail", "tail root"}
	for state, lose := range dictionaryLosses {
		for _, places := range longtest.Short([]string{"root tail"}, all) {
			for _, restart := range []bool{false, true} {
				t.Run(fmt.Sprint(state, " ", places, " ", restart), func(t *testing.T) {
					t.Parallel()
					a := newUploaded(t)
					for i, place := range strings.Fields(places) {
						a.learn(fmt.Sprint("string ", i))
						if place == "tail" {
							a.ship()
						} else {
							noError(t, errorOf(a.tr.Upload(t.Context())))
						}
					}
					path := filepath.Join(a.tr.dir, metafile.DictionaryFile)
					want, err := os.ReadFile(path)
					noError(t, err, lose(path))
					a.ship()
					a.wantRestoredDictionary(want)

					tr := a.tr
					if restart {
						tr = a.fresh()
					}
					for range 2 {
						noError(t, a.upload(tr, 1))
						got, err := tr.DictionaryFile(t.Context())
						if err != nil || !bytes.Equal(got, want) {
							t.Fatalf("the bucket has %q (%v), want %q", got, err, want)
						}
					}
					if restart && strings.Count(a.log.String(), "dictionary.json is "+state) != 1 {
						t.Errorf("want one warning, got %q", a.log.String())
					}
				})
			}
		}
	}
}

func TestAdoptionKeepsTheDictionaryOfTheTail(t *testing.T) {
	for state, lose := range dictionaryLosses {
		t.Run(state, func(t *testing.T) {
			a := newUploaded(t)
			a.learn("in the root")
			noError(t, a.upload(a.tr, 1))
			a.learn("in the tail")
			a.ship()
			want, err := os.ReadFile(filepath.Join(a.tr.dir, metafile.DictionaryFile))
			noError(t, err)

			dir := a.wantRestoredDictionary(want)
			noError(t, lose(filepath.Join(dir, metafile.DictionaryFile)))
			heir := openTier(t, dir, a.b, a.options())
			noError(t, heir.Adopt(t.Context()))
			a.wantRestoredDictionary(want)
			noError(t, errorOf(heir.Upload(t.Context())))
			a.wantRestoredDictionary(want)
		})
	}
}

func TestCorruptDictionaryIsStoredIfThereIsNoOther(t *testing.T) {
	for name, store := range map[string]func(*archive){
		"upload": func(a *archive) { noError(a.t, a.upload(a.tr, 1)) },
		"tail":   (*archive).ship,
		"repair": func(a *archive) {
			a.remove("/root/")
			noError(a.t, errorOf(a.fresh().Repair(a.t.Context(), false)))
		},
	} {
		for _, corrupt := range []string{"", "junk"} {
			t.Run(name+" "+corrupt, func(t *testing.T) {
				a := newUploaded(t)
				noError(t, os.WriteFile(filepath.Join(a.tr.dir, metafile.DictionaryFile), []byte(corrupt), 0o600))
				for range 2 {
					store(a)
					a.wantRestoredDictionary([]byte(corrupt))
				}
			})
		}
	}
}

// A dictionary shrinks when it becomes indexed, and when its replaced runs are removed.
func TestBucketKeepsStringsThatALongerFileLacks(t *testing.T) {
	a := newUploaded(t)
	d := dictionary.New(a.s.Info().ID) // which reserves no codes
	path := filepath.Join(a.tr.dir, metafile.DictionaryFile)
	var older, newer []byte
	for i := 0; len(newer) >= len(older); i++ {
		if i == 2000 {
			t.Fatal("the file never shrank")
		}
		_, err := d.Assign("qty", fmt.Sprint("string ", i))
		noError(t, err, d.Save(a.tr.dir))
		older = newer
		newer, err = os.ReadFile(path)
		noError(t, err)
	}
	noError(t, a.upload(a.tr, 1))
	noError(t, os.WriteFile(path, older, 0o600))
	noError(t, a.upload(a.tr, 1))
	got, err := a.tr.DictionaryFile(t.Context())
	noError(t, err)
	if !metafile.DictionaryCovers(got, newer) {
		t.Error("the bucket has lost a string")
	}
}
