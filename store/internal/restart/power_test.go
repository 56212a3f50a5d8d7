package restart

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/replay"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

var powerSeeds = flag.Int("seeds", 0, "run TestHoldersAfterPowerCuts with so many seeds")

// TestHoldersAfterPowerCuts runs random histories of a writer and of all that remembers a position. Each holder keeps
// the values that it has seen, and drops some only when it is told of a rewind. Once it has caught up, its values are
// the stream's. It is told of no rewind unless values were lost.
func TestHoldersAfterPowerCuts(t *testing.T) {
	needMarks(t)
	seeds := longtest.Pick(8, 30, 600)
	if *powerSeeds > 0 {
		seeds = *powerSeeds
	}
	for seed := range seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			config := store.Config{Capacity: 32, AnyDurability: true}
			config.Durability = []stream.Durability{stream.Sealed, stream.Os, stream.Commit}[seed%3]
			if seed%2 == 1 {
				config.Partitions, config.Key = 2, "value"
			}
			if seed%5 == 4 {
				config.Capacity = quietCapacity
			}
			newHistory(t, newMachine(t, rand.New(rand.NewPCG(uint64(seed), 0)), config)).run()
		})
	}
}

type history struct {
	*machine
	saved   string // the holders' own disk, which loses nothing
	bucket  string
	now     []content // of each partition, while a holder runs
	holders []holder

	local, served, scanned []values
	cursor                 store.Cursor
	replayed               []values
}

type holder struct {
	name    string
	catchUp func()
}

func newHistory(t *testing.T, m *machine) *history {
	t.Helper()
	h := &history{machine: m, saved: t.TempDir(), bucket: t.TempDir()}
	for _, held := range []*[]values{&h.local, &h.served, &h.scanned, &h.replayed} {
		for range m.dirs {
			*held = append(*held, values{})
		}
	}
	h.holders = []holder{{"a local consumer", h.consumeLocally}, {"a server's consumer", h.consumeServed},
		{"a cursor", h.scan}, {"a replay", h.replay}, {"a backup", h.backUp}, {"the uploader", h.upload},
		{"Rebuild", h.rebuild}}
	return h
}

// run has rounds of a run of the writer, its end, and a restart of the writer and the holders in any order.
func (h *history) run() {
	for range 5 {
		for range 1 + h.random.IntN(4) {
			h.step("append", h.append)
			if h.random.IntN(6) == 0 {
				h.step("sync", h.sync)
			}
			if h.random.IntN(8) == 0 {
				h.step("seal on a full disk", h.sealOnFullDisk)
			}
			h.runHolders(0.3)
		}
		switch h.random.IntN(8) {
		case 0:
			h.step("kill", h.kill)
		case 1, 2:
			h.step("stop", h.stop)
		case 3:
			h.step("stop", h.stop)
			h.step("reboot", func() { h.cut(1) })
		default:
			keep := []float64{0, 0, 0.5, 0.9}[h.random.IntN(4)]
			h.step(fmt.Sprint("cut, keeping ", keep), func() { h.cut(keep) })
		}
		if !h.started && h.random.IntN(3) == 0 {
			h.step("joint start", h.startJointly)
		}
		h.runHolders(0.2)
		if h.random.IntN(2) == 0 {
			h.step("start with little space", h.startWithLittleSpace)
			h.runHolders(0.2)
		}
		if h.random.IntN(3) == 0 { // the next cut then follows the first appends after a clean stop
			h.step("stop", h.stop)
		}
	}
	h.step("start", h.start)
	h.step("stop", h.stop)
	h.runHolders(1)
}

func (h *history) step(name string, do func()) {
	h.t.Log(name)
	do()
}

// runHolders lets each holder catch up with a probability.
func (h *history) runHolders(chance float64) {
	for _, i := range h.random.Perm(len(h.holders)) {
		if h.random.Float64() < chance {
			h.look()
			h.step(h.holders[i].name, h.holders[i].catchUp)
			h.saveHolders()
		}
	}
}

func (h *history) look() {
	h.show()
	h.now = nil
	for _, dir := range h.dirs {
		h.now = append(h.now, readContent(h.t, h.disk.FS(), dir))
	}
}

// take handles one step of a scan.
func (h *history) take(held []values, step store.Records, err error) {
	if rewound, ok := errors.AsType[*stream.RewoundError](err); ok {
		if step.Cursor == nil {
			h.t.Fatalf("the loop ends with an error that its caller skips: %v", err)
		}
		h.rewind(held, step.Cursor, rewound)
		return
	}
	if errors.Is(err, stream.ErrDropped) {
		return
	}
	check(h.t, err)
	for i, row := range slices.Collect(slices.Chunk(must(step.AppendRows(nil)), tickBytes)) {
		index := 0
		if step.Partitions != nil {
			index = step.Partitions[i]
		}
		held[index].add(h.t, row)
	}
}

// rewind drops the values from a cursor on. The cursor of a set does not say which partition the error is about.
func (h *history) rewind(held []values, to store.Cursor, told *stream.RewoundError) {
	h.t.Log(told)
	justified := false
	for i, span := range to {
		lost := h.now[i].lacks(held[i]) || h.now[i].hasGapIn(told.To, told.From)
		if span.Next.Seq == told.To && !metafile.Marked(span.Next.Lineage) {
			justified = justified || lost
			maps.DeleteFunc(held[i], func(seq stream.Seq, _ uint64) bool { return seq >= told.To })
		}
	}
	if !justified {
		h.t.Fatalf("nothing was lost, but the holder is told: %v", told)
	}
}

// compare checks a holder that has caught up. Only a writer can report what a power cut has taken.
func (h *history) compare(held []values) {
	for i, now := range h.now {
		if h.started && !maps.Equal(held[i], now.values) {
			h.t.Fatalf("%s has\n%v, but the holder has\n%v", h.dirs[i], now.values, held[i])
		}
	}
}

func (h *history) consumeLocally() { h.consume(h.mirror, "local", h.local, func() {}) }

// startJointly lets the writer begin its recovery during the consumer's first step. That writer works on the mirror,
// which then becomes the machine's disk.
func (h *history) startJointly() {
	h.look()
	var writer sync.WaitGroup
	startWriter := sync.OnceFunc(func() {
		recovering := make(chan struct{})
		writer.Go(func() { h.recoverMirror(sync.OnceFunc(func() { close(recovering) })) })
		<-recovering
	})
	func() {
		defer writer.Wait()
		h.consume(h.mirror, "local", h.local, startWriter)
		startWriter()
	}()
	h.adoptMirror()
}

// rebuild starts the writer, as consumeServed does.
func (h *history) rebuild() {
	h.start()
	h.look()
	db := open(h.t.Context(), h.mirror, func(text string) { h.t.Log(text) })
	defer func() { check(h.t, db.Close()) }()
	ticks := must(store.Ensure[tick](h.t.Context(), db, "ticks", store.Config{AnyDurability: true}))
	var got, want []uint64
	check(h.t, ticks.Rebuild(h.t.Context(), func(x tick) { got = append(got, x.Value) }))
	for _, now := range h.now {
		want = slices.AppendSeq(want, maps.Values(now.values))
	}
	slices.Sort(want)
	if !slices.Equal(got, want) { // a value is also the record's time
		h.t.Fatalf("the stream has\n%v, but Rebuild applies\n%v", want, got)
	}
}

// consumeServed starts the writer, as a server does. On the mirror the server then stands in for it.
func (h *history) consumeServed() {
	h.start()
	h.look()
	registry := must(server.OpenRegistry(h.mirror, server.RegistryOptions{}))
	s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	defer func() { check(h.t, errors.Join(s.Shutdown(context.Background()), registry.Close())) }()
	h.consume("ledger://"+l.Addr().String(), "served", h.served, func() {})
}

func (h *history) consume(location, name string, held []values, onStep func()) {
	db := open(h.t.Context(), location, nil)
	defer func() { check(h.t, db.Close()) }()
	ticks := must(db.Open(h.t.Context(), "ticks", store.OpenOptions{}))
	parts := must(ticks.Parts(h.t.Context()))

	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, stop := context.WithTimeout(h.t.Context(), poll.Patience)
	defer stop()
	watcher.Go(func() {
		for ctx.Err() == nil && !h.committedAll(ctx, parts, name) {
			time.Sleep(time.Millisecond)
		}
		stop()
	})
	for step, err := range ticks.Consume(ctx, name, store.ConsumeOptions{}) {
		if errors.Is(err, context.Canceled) {
			break
		}
		h.take(held, step, err)
		onStep()
	}
	h.compare(held)
}

func (h *history) committedAll(ctx context.Context, parts []*store.Stream, name string) bool {
	for i, part := range parts {
		p, exists, err := must(part.Consumer(h.t.Context(), name)).Position(ctx)
		if err != nil || !exists || p.Seq < h.now[i].end || metafile.Marked(p.Lineage) {
			return false
		}
	}
	return true
}

func (h *history) scan() {
	db := open(h.t.Context(), h.mirror, nil)
	defer func() { check(h.t, db.Close()) }()
	ticks := must(db.Open(h.t.Context(), "ticks", store.OpenOptions{}))
	request := store.ScanRequest{Resume: h.cursor, Follow: true, Checkpoints: true}
	for step, err := range ticks.Scan(h.t.Context(), request) {
		h.take(h.scanned, step, err)
		h.cursor = step.Cursor
		if err == nil && step.Cursor.Remaining() == 0 {
			break
		}
	}
	h.compare(h.scanned)
}

// A tickList is the state of a replay.
type tickList struct{ values values }

func (l *tickList) Apply(in *tick, out []tick) []tick {
	l.values[stream.Seq(len(l.values))] = in.Value // a replay accepts no gap
	return out
}

func (l *tickList) MarshalBinary() ([]byte, error) { return json.Marshal(l.values) }
func (l *tickList) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, &l.values) }

// replay runs on a fake clock, because it waits for a stream that ends before its snapshot.
func (h *history) replay() {
	synctest.Test(h.t, func(t *testing.T) {
		db := open(t.Context(), h.mirror, nil)
		defer func() { check(t, db.Close()) }()
		ticks := must(store.Ensure[tick](t.Context(), db, "ticks", store.Config{AnyDurability: true}))
		for i, now := range h.now {
			input := ticks
			if len(h.now) > 1 {
				input = must(ticks.Partition(i))
			}
			var told bytes.Buffer
			state := &tickList{values{}}
			err := replay.Run(t.Context(), input, store.Typed[tick]{}, state, replay.Options{Every: 4,
				Dir: filepath.Join(h.saved, fmt.Sprint("replay", i)), Logger: slog.New(slog.NewTextHandler(&told, nil))})
			if len(now.gaps) > 0 && (errors.Is(err, stream.ErrDropped) || !h.started) {
				continue
			}
			check(t, err)
			if !maps.Equal(state.values, now.values) {
				t.Fatalf("%s has\n%v, but the replay has\n%v", h.dirs[i], now.values, state.values)
			}
			if bytes.Contains(told.Bytes(), []byte("skipping")) && !now.lacks(h.replayed[i]) {
				t.Fatalf("nothing was lost, but the replay is told: %s", &told)
			}
			h.replayed[i] = state.values
		}
	})
}

// backUp adopts a copy that has lost records, and accepts lost records that the copy has kept in a gap.
func (h *history) backUp() {
	for i, now := range h.now {
		dest := filepath.Join(h.saved, fmt.Sprint("backup", i))
		dir := filepath.Join(h.mirror, h.dirs[i])
		_, err := stream.Backup(h.t.Context(), dir, dest)
		if errors.Is(err, stream.ErrExists) {
			_, err = stream.BackupWith(h.t.Context(), dir, dest, stream.BackupOptions{Adopt: true})
		}
		check(h.t, err)
		copied := readContent(h.t, disk.OS(), dest)
		maps.DeleteFunc(copied.values, func(seq stream.Seq, _ uint64) bool { return now.hasGapIn(seq, seq+1) })
		if !maps.Equal(copied.values, now.values) {
			h.t.Fatalf("%s has\n%v, but the backup has\n%v", h.dirs[i], now.values, copied.values)
		}
	}
}

// upload is never told of anything, because it takes only durable records.
func (h *history) upload() {
	ctx, archive := h.t.Context(), must(bucket.Open("file://"+filepath.ToSlash(h.bucket), bucket.Options{}))
	for i, now := range h.now {
		dir := filepath.Join(h.mirror, h.dirs[i])
		uploader := must(tier.Open(dir, archive, tier.Options{Owner: "machine"}))
		report, err := uploader.Upload(ctx)
		check(h.t, err)
		r := must(stream.OpenReader(dir))
		durable := r.Cursors().Durable
		check(h.t, r.Close())
		end, err := uploader.ShipTail(ctx)
		if errors.Is(err, stream.ErrDropped) && now.hasGapIn(report.End, now.end) {
			durable, err = report.End, nil // the records after a gap wait until they are sealed
		}
		check(h.t, err)
		uploaded := content{values: values{}}
		if max(end, report.End) > 0 {
			restored := filepath.Join(h.t.TempDir(), "restored")
			id := metafile.FormatID(must(stream.ReadInfo(dir)).ID)
			_, err := tier.Restore(ctx, archive, id, restored, tier.Options{})
			check(h.t, err)
			uploaded = readContent(h.t, disk.OS(), restored)
		}
		want := maps.Clone(now.values)
		maps.DeleteFunc(want, func(seq stream.Seq, _ uint64) bool { return seq >= max(durable, uploaded.end) })
		if !maps.Equal(uploaded.values, want) {
			h.t.Fatalf("%s has the durable values\n%v, but the bucket has\n%v", h.dirs[i], want, uploaded.values)
		}
	}
}
