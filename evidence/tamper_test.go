package evidence

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A forgery is a stream that an attacker writes from scratch, with valid checksums.
type forgery struct {
	*rand.Rand
	settings metafile.Stream
	first    int      // the records below are deleted
	rows     [][]byte // by sequence number; nil if deleted
	symbols  []string
	reason   string   // in drops.json, if it is not retention
	prices   []string // a dictionary for px
}

const (
	forgedCapacity = 100
	forgedAlter    = 400 // the second schema version starts here
)

func (f *forgery) anyRecord() int { return f.first + f.IntN(len(f.rows)-f.first) }

// neighbour returns another record in the same schema version.
func (f *forgery) neighbour(i int) int {
	for {
		if k := f.anyRecord(); k != i && (k < forgedAlter) == (i < forgedAlter) {
			return k
		}
	}
}

var manipulations = []struct {
	name  string
	apply func(*forgery)
}{
	{"edit", func(f *forgery) { f.rows[f.anyRecord()][8+f.IntN(18)] ^= 1 << f.IntN(8) }},
	{"reorder", func(f *forgery) {
		i := f.anyRecord()
		k := f.neighbour(i)
		f.rows[i], f.rows[k] = f.rows[k], f.rows[i]
	}},
	{"truncate", func(f *forgery) { f.rows = f.rows[:f.anyRecord()] }},
	{"remove and renumber", func(f *forgery) {
		i := forgedAlter + f.IntN(len(f.rows)-forgedAlter-1)
		f.rows = append(slices.Delete(f.rows, i, i+1), slices.Clone(f.rows[i]))
	}},
	{"swap strings", func(f *forgery) {
		i := f.IntN(len(f.symbols) - 1)
		f.symbols[i], f.symbols[i+1] = f.symbols[i+1], f.symbols[i]
	}},
	{"remove strings", func(f *forgery) { f.symbols = f.symbols[:f.IntN(len(f.symbols))] }},
	{"swap streams", func(f *forgery) { f.settings.ID = metafile.FormatID([16]byte{byte(f.Uint32())}) }},
	{"change a scale", func(f *forgery) {
		scaled := must(fills.WithScale("px", uint8(3+f.IntN(10))))
		f.settings = f.settings.WithVersions(must(schema.NewHistory(scaled).With(addFee, forgedAlter)))
	}},
	{"turn it off", func(f *forgery) { f.settings.Evidence = false }},
	{"delete", func(f *forgery) {
		i := f.anyRecord()
		clear(f.rows[i:min(len(f.rows), i+1+f.IntN(200))])
	}},
	{"list as tiered", func(f *forgery) {
		i := f.anyRecord()
		clear(f.rows[i:min(len(f.rows), i+1+f.IntN(200))])
		f.reason = metafile.ReasonTiered
	}},
	{"finish a cancelled deletion", func(f *forgery) { clear(f.rows[cancelled.From:cancelled.To]) }},
	{"finish a cancelled tiering", func(f *forgery) {
		clear(f.rows[cancelled.From:cancelled.To])
		f.reason = metafile.ReasonTiered
	}},
	{"add a version", func(f *forgery) {
		changes := []schema.Change{cancelledChange, {Retire: []string{"px"}},
			{Rename: []schema.Rename{{From: "px", To: "cost"}, {From: "fee", To: "price"}}}}
		f.settings = f.settings.WithVersions(must(f.settings.Versions().With(changes[f.IntN(3)], uint64(len(f.rows)))))
	}},
	{"change a default", func(f *forgery) {
		change := addFee
		change.Add = []schema.NewField{{Field: addFee.Add[0].Field, Default: 8 + f.Int64N(100)}}
		f.settings = f.settings.WithVersions(must(schema.NewHistory(fills).With(change, forgedAlter)))
	}},
	{"name a number", func(f *forgery) { f.prices = []string{"free"} }},
}

// The signer announced these and then logged that they did not happen.
var (
	cancelled       = Range{2 * forgedCapacity, 3 * forgedCapacity}
	cancelledChange = schema.Change{Rename: []schema.Rename{{From: "px", To: "limit"}}}
)

// cancel signs an action that fails.
func (r *rig) cancel(a stream.Action) {
	must(r.log.Begin(r.Context(), a))(errors.New("the disk failed"))
}

// altering returns the action that changes the schema.
func (r *rig) altering(c schema.Change) stream.Action {
	return stream.Action{Kind: stream.ActionAlter, After: must(r.s.Info().With(stream.Change{Schema: &c}))}
}

func (f *forgery) write(fsys disk.FS) {
	id, h := must(metafile.ParseID(f.settings.ID)), f.settings.Versions()
	put := func(name string, b []byte) { check(disk.Make(fsys, dir+"/"+name, false, disk.Content(b))) }
	check(fsys.Mkdir(dir))
	put(metafile.StreamFile, must(f.settings.Encode()))
	writeDictionary(fsys, id, f.symbols, f.prices...)
	drops := metafile.Drops{ID: f.settings.ID}
	for from, to := 0, 0; from < len(f.rows); from = to {
		var rows []byte
		for to = from; to < len(f.rows) && (f.rows[to] == nil) == (f.rows[from] == nil) &&
			(to == from || to%forgedCapacity != 0); to++ {
			if f.rows[to] != nil {
				schema.PutSeq(f.rows[to], uint64(to))
			}
			rows = append(rows, f.rows[to]...)
		}
		if rows == nil {
			reason := cmp.Or(f.reason, metafile.ReasonRetention)
			drops = drops.Add(metafile.Drop{From: uint64(from), To: uint64(to), Reason: reason})
			continue
		}
		meta := segment.Meta{ID: id, Capacity: forgedCapacity, Schema: h.Version(h.At(uint64(from))).Stored}
		image, _, err := new(segment.Writer).Encode(meta, segment.Columns, rows, 1, segment.FlagDurable)
		check(err)
		put(segment.Name(uint64(from)), image)
	}
	put(metafile.DropsFile, must(drops.Encode()))
}

// coverUps are what the attacker does with the evidence log, given its original frames.
var coverUps = []struct {
	name   string
	honest bool // an unchanged stream still passes
	apply  func(f *forgery, log evidencelog.Log, frames []frame)
}{
	{"keep", true, func(_ *forgery, log evidencelog.Log, frames []frame) { writeFrames(log, frames) }},
	{"pose as a copy", true, func(f *forgery, log evidencelog.Log, frames []frame) {
		writeFrames(log, frames)
		check(evidencelog.MarkCopy(log.FS, dir, f.Uint64N(uint64(len(f.rows))+1)))
	}},
	{"sign again", true, func(_ *forgery, log evidencelog.Log, frames []frame) { signAgain(log, frames, venue) }},
	{"sign with another key", false, func(_ *forgery, log evidencelog.Log, frames []frame) {
		signAgain(log, frames, intruder)
	}},
	{"roll back and continue", false, func(f *forgery, log evidencelog.Log, frames []frame) {
		writeFrames(log, frames[:1+f.IntN(3)])
		_ = reading(log.FS, Options{Keys: []Key{venue}}, func(l *Log) error {
			_, err := l.Checkpoint(context.Background())
			return err
		})
	}},
	{"new generation", true, func(_ *forgery, log evidencelog.Log, frames []frame) {
		writeFrames(log, frames)
		_ = reading(log.FS, Options{Keys: []Key{venue}}, func(l *Log) error {
			_, err := l.NewGeneration(context.Background(), Start{Reason: "routine"})
			return err
		})
	}},
	{"remove", false, func(*forgery, evidencelog.Log, []frame) {}},
}

func writeFrames(log evidencelog.Log, frames []frame) (end int64) {
	for _, f := range frames {
		payload := f.encode()
		check(log.Append(end, payload))
		end += evidencelog.FrameSize(payload)
	}
	return end
}

// signAgain keeps the audit entries, hashes the forged records, and signs. Where records are missing it keeps
// the original hashes. It also offers the original hashes as edges, which nothing signs.
func signAgain(log evidencelog.Log, frames []frame, key Key) {
	frames = slices.Clone(frames)
	_ = reading(log.FS, Options{}, func(l *Log) error {
		t := newTree(log, l.id)
		return l.withRecords(context.Background(), t, func(r *records) error {
			for i := range frames {
				f := &frames[i]
				subtrees := must(f.subtrees(t.size()))
				f.hashes, f.edges = nil, nil
				for _, x := range subtrees {
					if x.level < tileLevel {
						f.edges = append(f.edges, x)
					}
					if h, err := r.hash(x.node); err == nil {
						x.hash = h
					}
					f.hashes, t.frontier = append(f.hashes, x.hash), t.frontier.push(x, nil)
				}
				f.checkpoint.Stream, f.checkpoint.Root = l.id, t.frontier.root()
				f.checkpoint = must(f.checkpoint.signed([]Key{key}))
			}
			return nil
		})
	})
	writeFrames(log, frames)
}

func TestManipulationsAreDetected(t *testing.T) {
	longtest.Sequential(t)
	r := newRig(t, stream.Options{Capacity: forgedCapacity})
	r.learn(5)
	r.enable()
	r.append(330)
	r.checkpoint()
	r.append(forgedAlter - 330)
	r.alter(addFee)
	must(r.s.Retain(retention.Policy{BeforeSeq: forgedCapacity}, false))
	for _, kind := range []stream.ActionKind{stream.ActionDelete, stream.ActionTier} {
		r.cancel(stream.Action{Kind: kind,
			Ranges: []stream.Range{{From: stream.Seq(cancelled.From), To: stream.Seq(cancelled.To)}}})
	}
	r.cancel(r.altering(cancelledChange))
	r.appendPrice(1)
	r.append(219)
	r.checkpoint()
	anchored := must(r.anchor.Latest(t.Context(), [16]byte{}))
	var frames []frame
	must(r.log.t.log.Scan(0, func(_ int64, payload []byte) error {
		if f := must(decodeFrame(payload)); f.kind == frameSigned {
			frames = append(frames, f)
		}
		return nil
	}))
	settings := must(metafile.DecodeStream("", must(streamdir.Read(r.fs, dir+"/"+metafile.StreamFile, 1<<20))))
	attack := func(seed uint64, manipulate func(*forgery), coverUp int) error {
		f := &forgery{Rand: rand.New(rand.NewPCG(seed, 35)), settings: settings, first: forgedCapacity,
			rows: make([][]byte, len(r.rows)), symbols: slices.Clone(r.symbols)}
		for seq := f.first; seq < len(f.rows); seq++ {
			f.rows[seq] = slices.Clone(r.rows[uint64(seq)])
		}
		manipulate(f)
		fsys := sim.New().FS()
		f.write(fsys)
		check(fsys.Mkdir(evidencelog.Folder(dir)))
		coverUps[coverUp].apply(f, evidencelog.Log{FS: fsys, Dir: dir, Generation: 1}, frames)
		return reading(fsys, Options{}, func(l *Log) error {
			o := VerifyOptions{Against: []Checkpoint{anchored}, Keys: trusted, SkipTiered: f.IntN(2) == 0}
			return failure(l.Verify(t.Context(), o))
		})
	}
	for i, c := range coverUps {
		if err := attack(0, func(*forgery) {}, i); (err == nil) != c.honest {
			t.Fatalf("unchanged records, %s: %v", c.name, err)
		}
	}
	for seed := range longtest.Pick(2*len(manipulations), 4*len(manipulations)*len(coverUps), 10_000) {
		m, c := manipulations[seed%len(manipulations)], seed%len(coverUps)
		if err := attack(uint64(seed), m.apply, c); !errors.Is(err, ErrTampered) {
			t.Fatalf("seed %d: %s, %s: %v", seed, m.name, coverUps[c].name, err)
		}
	}
}

// The key's holder edits a record, signs a tree in which the old checkpoint ends inside a stored subtree, and
// offers the old hashes as edges.
func TestEdgesDoNotHideAnEdit(t *testing.T) {
	r := newRig(t, stream.Options{Capacity: 1000})
	r.append(128)
	old := r.enable()
	var frames []frame
	check(r.log.refresh(t.Context()))
	must(r.log.t.log.Scan(0, func(_ int64, payload []byte) error {
		frames = append(frames, must(decodeFrame(payload)))
		return nil
	}))
	r.append(128)
	f := &forgery{settings: metafile.Stream{ID: metafile.FormatID(old.Stream), Schema: fills, Capacity: forgedCapacity,
		Durability: "commit", Layout: "columns", Evidence: true}}
	for seq := range uint64(256) {
		f.rows = append(f.rows, r.rows[seq])
	}
	f.rows[7][16]++
	log := evidencelog.Log{FS: sim.New().FS(), Dir: dir, Generation: 1}
	f.write(log.FS)
	check(log.FS.Mkdir(evidencelog.Folder(dir)))
	forged := &frames[1]
	forged.pieces, forged.edges, forged.checkpoint.Size = []int64{256}, []hashed{{node{7, 0}, old.Root}}, 256
	check(reading(log.FS, Options{}, func(l *Log) error {
		return l.withRecords(t.Context(), newTree(log, l.id), func(r *records) (err error) {
			forged.checkpoint.Root, err = r.hash(node{tileLevel, 0})
			return err
		})
	}))
	forged.hashes, forged.checkpoint = []Hash{forged.checkpoint.Root}, must(forged.checkpoint.signed([]Key{venue}))
	writeFrames(log, frames[:2])
	must(verifyOn(log.FS)) // the forgery agrees with itself
	is(t, failure(verifyOn(log.FS, old)), ErrTampered, "128 records differ")
}
