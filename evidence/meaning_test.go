package evidence

import (
	"strings"
	"testing"

	"example.com/ledger/internal/dictfile"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/evidencelog"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/internal/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// The changes in this file leave every record's bytes as they were signed, but not what a reader gets.

func (r *rig) read(name string) []byte { return must(streamdir.Read(r.fs, dir+"/"+name, 1<<24)) }

func (r *rig) write(name string, b []byte) { check(disk.Replace(r.fs, dir+"/"+name, disk.Content(b))) }

// signedRig returns a closed stream of 250 records with five strings, and its checkpoint.
func signedRig(t *testing.T, o stream.Options) (*rig, Checkpoint) {
	o.Capacity = 100
	r := newRig(t, o)
	r.learn(5)
	r.append(250)
	check(r.s.Seal())
	c := r.enable()
	check(r.s.Close())
	return r, c
}

func TestForgedSegmentBounds(t *testing.T) {
	for layout, forge := range map[segment.Layout]func(*segment.Header){
		segment.Rows:    func(h *segment.Header) { h.MaxTime = h.MinTime },
		segment.Columns: func(h *segment.Header) { h.Flags |= segment.FlagSorted },
	} {
		r, c := signedRig(t, stream.Options{Layout: layout})
		b := r.read(segment.Name(100))
		h := must(segment.DecodeHeader(b[:segment.HeaderSize]))
		forge(&h)
		r.write(segment.Name(100), append(h.Append(nil), b[segment.HeaderSize:]...))
		is(t, failure(verifyOn(r.fs, c)), ErrTampered, segment.Name(100))
	}
}

// editDictionary rewrites the dictionary in the indexed format.
func (r *rig) editDictionary(edit func(*dictfile.Table)) {
	table := must(metafile.DecodeDictionary("", r.read(metafile.DictionaryFile)))
	edit(table)
	_, b, err := table.Whole()
	check(err)
	r.write(metafile.DictionaryFile, b)
}

func TestStringsThatChangeSignedNumbers(t *testing.T) {
	for text, want := range map[string]error{"FORGED": ErrTampered, "(reserved code 1)": nil} {
		r := newRig(t, stream.Options{})
		r.learn(1)
		row := make([]byte, fills.Width())
		check(fills.PutInt(row, 0, 1))
		_, _, err := r.s.Append(row)
		check(err)
		c := r.enable()
		r.editDictionary(func(d *dictfile.Table) {
			d.List("px").Add(dictfile.Entry{Text: text})
			d.List("sym").Add(dictfile.Entry{Text: "UNUSED"})
		})
		for range 2 { // before and after the signer has logged them
			if _, err := verifyOn(r.fs, c); want != nil {
				is(t, err, want, "added after")
			} else {
				check(err)
			}
			r.checkpoint()
		}
	}
}

func TestCopyWithoutItsStrings(t *testing.T) {
	r, _ := signedRig(t, stream.Options{})
	check(evidencelog.MarkCopy(r.fs, dir, 250))
	writeDictionary(r.fs, r.s.Info().ID, r.symbols[:2])
	is(t, failure(verifyOn(r.fs)), ErrTampered, "is missing")
}

// An empty hash table in the indexed format would make a filter by string match nothing.
func TestDictionaryLookupIsChecked(t *testing.T) {
	r, _ := signedRig(t, stream.Options{})
	r.reopen(r.fs)
	r.checkpoint()
	a, list := &r.log.t.audit, must(r.log.readDictionary())["sym"]
	lists := map[string]*dictfile.List{"sym": dictfile.NewList(unfindable{list})}
	is(t, a.compareStrings(lists, a.size(), a.size()), ErrTampered, "does not find")
}

type unfindable struct{ *dictfile.List }

func (u unfindable) Entry(i int) dictfile.Entry { return u.List.Entry(uint64(i + 1)) }
func (unfindable) Find(string) (int, bool)      { return 0, false }
func (unfindable) Load() error                  { return nil }

func (r *rig) editSettings(edit func(*metafile.Stream)) {
	settings := must(metafile.DecodeStream("", r.read(metafile.StreamFile)))
	edit(&settings)
	r.write(metafile.StreamFile, must(settings.Encode()))
}

func TestSchemaVersionAfterTheCheckpoint(t *testing.T) {
	swap := schema.Change{Rename: []schema.Rename{{From: "px", To: "fee"}},
		Add: []schema.NewField{{Field: schema.Field{Name: "price", Kind: schema.I64}, Default: 7}}}
	r, c := signedRig(t, stream.Options{})
	r.editSettings(func(s *metafile.Stream) { *s = s.WithVersions(must(s.Versions().With(swap, 250))) })
	is(t, failure(verifyOn(r.fs, c)), ErrTampered, "without an entry")
	r.reopen(r.fs)
	if notes := must(verifyOn(r.fs, r.checkpoint())).Notes; len(notes) != 1 || !strings.Contains(notes[0], "no alter") {
		t.Errorf("notes: %q", notes)
	}

	r, c = signedRig(t, stream.Options{})
	r.reopen(r.fs)
	r.alter(swap)
	if notes := must(verifyOn(r.fs, c)).Notes; len(notes) != 1 {
		t.Errorf("notes: %q", notes)
	}
}

func TestForgedCompaction(t *testing.T) {
	r, c := signedRig(t, stream.Options{})
	r.editSettings(func(s *metafile.Stream) { s.Compaction.Key = "sym" })
	is(t, failure(verifyOn(r.fs, c)), ErrTampered, "compacted")
}

func TestForgedPartitionKey(t *testing.T) {
	r, p := newRig(t, stream.Options{}), Partition{Set: "set", Count: 2, Key: "sym"}
	r.enable()
	l := must(open(r.s, r.o, Host{Partition: func() (*Partition, error) { return new(p), nil }}))
	must(l.Checkpoint(t.Context()))
	p.Key = "px"
	is(t, failure(l.Verify(t.Context(), VerifyOptions{})), ErrTampered, "key px")
}

func TestKeyChangesOutliveAGeneration(t *testing.T) {
	r, monday := signedRig(t, stream.Options{})
	r.o.Keys = []Key{successor, venue}
	r.reopen(r.fs)
	rotated := r.checkpoint()
	old := must(Open(r.s, Options{Keys: []Key{venue}}))
	is(t, failure(old.NewGeneration(t.Context(), Start{Reason: "stolen"})), ErrKey, "retired")
	must(r.log.NewGeneration(t.Context(), Start{Reason: "restored"}))
	must(verifyOn(r.fs, monday)) // the old key has vouched for the new one
	check(old.begin(t.Context(), 3, Start{Reason: "stolen"}))
	is(t, failure(verifyOn(r.fs, rotated)), ErrTampered, "venue")
}
