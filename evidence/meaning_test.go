package evidence

import (
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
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
	for text, want := range map[string]error{"FORGED": ErrTampered, "(reserved code 2)": nil} {
		for _, layout := range []segment.Layout{segment.Rows, segment.Columns, segment.Packed} {
			r := newRig(t, stream.Options{Layout: layout})
			r.learn(1)
			r.appendPrice(2)
			check(r.s.Seal())
			c := r.enable()
			writeDictionary(r.fs, c.Stream, []string{"SYM1", "UNUSED"}, "unused")
			r.checkpoint() // the signer now remembers that a record holds 2
			writeDictionary(r.fs, c.Stream, []string{"SYM1", "UNUSED"}, "unused", text)
			for _, err := range []error{failure(verifyOn(r.fs, c)), failure(r.log.Checkpoint(t.Context()))} {
				if want != nil {
					is(t, err, want, "added after")
				} else {
					check(err)
				}
			}
		}
	}
}

// The record is out of the signer's sight while the string is logged.
func TestLateStringThatTheSignerMissed(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 1})
	r.appendPrice(1)
	r.appendPrice(5)
	r.enable()
	check(r.s.Seal())
	image := r.read(segment.Name(0))
	r.lose(0, 1)
	writeDictionary(r.fs, r.s.Info().ID, nil, "FORGED")
	c := r.checkpoint()
	check(r.s.Close())
	r.write(segment.Name(0), image)
	check(r.fs.Remove(dir + "/" + metafile.DropsFile))
	is(t, failure(verifyOn(r.fs, c)), ErrTampered, "added after")
	is(t, reading(r.fs, Options{}, func(l *Log) error { return failure(l.Prove(t.Context(), 0, c)) }),
		ErrTampered, "added after")
}

func TestFirstStringOfAFieldIsNoted(t *testing.T) {
	r := newRig(t, stream.Options{})
	r.appendPrice(5)
	c := r.enable()
	writeDictionary(r.fs, c.Stream, []string{"SYM1"}, "x") // the record's sym is 0, which prints as before
	if notes := must(verifyOn(r.fs, c)).Notes; len(notes) != 1 || !strings.Contains(notes[0], "field px") {
		t.Errorf("notes: %q", notes)
	}
}

func TestStringForASignedDefault(t *testing.T) {
	r := newRig(t, stream.Options{})
	r.append(3)
	r.enable()
	r.alter(schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "venue", Kind: schema.U8}, Default: 1}}})
	r.learn(1)
	c := r.checkpoint()
	r.editDictionary(func(d *dictfile.Table) { d.List("venue").Add(dictfile.Entry{Text: "XNYS"}) })
	is(t, failure(verifyOn(r.fs, c)), ErrTampered, "XNYS")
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
	is(t, failure(r.log.Checkpoint(t.Context())), ErrTampered, "without an entry")
	is(t, failure(r.s.Alter(stream.Change{Capacity: new(7)})), ErrTampered, "without an entry")
	second := must(r.log.NewGeneration(t.Context(), Start{Reason: "the signer has stopped"}))
	must(verifyOn(r.fs, second))
	is(t, failure(verifyOn(r.fs, c, second)), ErrTampered, "without an entry")

	r, c = signedRig(t, stream.Options{})
	r.reopen(r.fs)
	r.alter(swap)
	if notes := must(verifyOn(r.fs, c)).Notes; len(notes) != 1 {
		t.Errorf("notes: %q", notes)
	}
}

// A crash leaves an alteration without an outcome. It authorizes only the version that it describes.
func TestOpenAlterationAllowsOneVersion(t *testing.T) {
	otherDefault := addFee
	otherDefault.Add = []schema.NewField{{Field: addFee.Add[0].Field, Default: 999}}
	for i, change := range []schema.Change{addFee, otherDefault, cancelledChange} {
		r, c := signedRig(t, stream.Options{})
		r.reopen(r.fs)
		must(r.log.Begin(t.Context(), r.altering(addFee)))
		check(r.s.Close())
		r.editSettings(func(s *metafile.Stream) { *s = s.WithVersions(must(s.Versions().With(change, 250))) })
		r.reopen(r.fs)
		for _, err := range []error{failure(verifyOn(r.fs, c)), failure(r.log.Checkpoint(t.Context()))} {
			if i == 0 {
				check(err)
			} else {
				is(t, err, ErrTampered, "without an entry")
			}
		}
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
