package stream

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
)

// warningLog keeps the lines of a log.
type warningLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *warningLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, string(line))
	return len(line), nil
}

// take returns how many lines have a text, and forgets them.
func (l *warningLog) take(text string) int {
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	before := len(l.lines)
	l.lines = slices.DeleteFunc(l.lines, func(line string) bool { return strings.Contains(line, text) })
	return before - len(l.lines)
}

func TestLastingFailuresRepeatAndEnd(t *testing.T) {
	for j, file := range map[jobName]string{jobSeal: ".seg", jobRetain: metafile.DropsFile} {
		synctest.Test(t, func(t *testing.T) {
			var log warningLog
			var broken atomic.Bool
			d := sim.New()
			d.SetHook(func(op sim.Op) error {
				if broken.Load() && op.Kind == sim.OpCreate && strings.Contains(op.Path, file) {
					return syscall.EIO
				}
				return nil
			})
			s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: shapes.FillSchema(), Capacity: 8,
				Retention: retention.Policy{KeepRecords: 1},
				Logger:    slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))}))
			defer s.Close()
			broken.Store(true)
			for range 2 {
				if _, _, err := s.Append(make([]byte, 9*s.Schema().Width())); err != nil {
					t.Fatal(err)
				}
			}
			failed := "job=" + string(j)
			if n := log.take(failed); n != 1 {
				t.Errorf("%s: %d warnings at first, want 1", j, n)
			}
			time.Sleep(10 * repeatEvery)
			if n := log.take(failed); n < 5 || n > 10 {
				t.Errorf("%s: %d warnings in ten minutes", j, n)
			}
			broken.Store(false)
			time.Sleep(10 * repeatEvery)
			if n := log.take("resumed"); n != 1 || log.take(failed) > 1 {
				t.Errorf("%s: its end was logged %d times; the rest: %q", j, n, log.lines)
			}
		})
	}
}

// Another program has taken all free space. The drop must free some, and lose no key.
func TestFullDiskLosesNoKeys(t *testing.T) {
	const capacity, segments = 4096, 5
	q := keyedQueue{T: t, disk: sim.New()}
	layout := must[*schema.Schema](t)(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64},
		schema.Field{Name: "a", Kind: schema.U64}, schema.Field{Name: "b", Kind: schema.U64}))
	q.s = must[*Stream](t)(createOn(q.disk.FS(), "/s", Options{Schema: layout, Capacity: capacity,
		Durability: Sealed}))
	defer q.s.Close()
	q.ok(internalAPI{}.DeclareKeys(q.s, savedkeys.Window{Fields: "id", Span: 50}))
	rows := make([]byte, segments*capacity*layout.Width())
	for i := range segments * capacity {
		schema.PutTime(rows[i*layout.Width():], 100)
		q.ok(layout.PutUint(rows[i*layout.Width():], 0, 1+uint64(i)))
	}
	for batch := range slices.Chunk(rows, capacity*layout.Width()) {
		_, _, err := q.s.Append(batch)
		q.ok(err)
	}
	q.ok(q.s.Seal())
	q.s.awaitIdle()
	const plenty = 1 << 40
	q.disk.SetCapacity(plenty)
	q.disk.SetCapacity(plenty - must[int64](t)(q.disk.FS().Free("/s")))

	if saved, gone := q.drop(); saved != segments*capacity || gone != savedkeys.Never {
		t.Errorf("%d keys are saved, and those up to %d are lost", saved, gone)
	}
	if first := must[Stats](t)(q.s.Stats()).FirstSeq; first != segments*capacity {
		t.Errorf("the records from %d on are left", first)
	}
}

func TestIdleReaderUnmapsDeletedFiles(t *testing.T) {
	if lease.Strict {
		t.Skip("this build unmaps a file after each use")
	}
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s := must[*Stream](t)(Create(dir, Options{Schema: shapes.FillSchema(), Capacity: 8}))
		defer s.Close()
		if _, _, err := s.Append(make([]byte, 16*s.Schema().Width())); err != nil || s.Seal() != nil {
			t.Fatal(err)
		}
		r := must[*Reader](t)(OpenReader(dir))
		defer r.Close()
		snap := must[*Snapshot](t)(r.Snapshot())
		must[[]byte](t)(snap.Get(nil, 0))
		must[[]byte](t)(snap.Get(nil, 8))
		files := snap.v.files
		must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 8}, false))
		time.Sleep(3 * idleCheck)
		must[[]byte](t)(snap.Get(nil, 0))
		if err := snap.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * idleCheck)
		before := segment.Maps()
		files[0].Evict()
		between := segment.Maps()
		files[1].Evict()
		if deleted, kept := before-between, between-segment.Maps(); deleted != 0 || kept != 1 {
			t.Errorf("the deleted file has %d mappings, and the kept one %d", deleted, kept)
		}
	})
}
