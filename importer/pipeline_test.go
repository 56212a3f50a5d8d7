package importer_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/importer"
	"example.com/ledger/internal/remote/framing"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	pipelineBatch   = 32 // records, at a capacity of 16
	pipelineRecords = 100 * pipelineBatch
	heldAnswer      = 20 // by then every pipeline is open
)

// A relay stands between a client and its server, and counts the pipelined batches that are unanswered.
type relay struct {
	hold int    // keep heldAnswer back until so many batches are unanswered
	held func() // called then; it may be nil
	cut  bool   // then break the connection, so that the answers are lost

	claims atomic.Int64 // of producers, by an Open that does not share them

	mu           sync.Mutex
	flying, most int
	full         chan struct{}
}

// connect returns a store that reaches address through the relay.
func (r *relay) connect(t *testing.T, address string) *store.Store {
	r.full = make(chan struct{})
	var answers atomic.Int64
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		far, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		own, near := net.Pipe()
		go forward(near, far, r.request)
		go forward(far, near, func(h protocol.Header, body []byte) (pass bool) {
			pass = true
			if h.Type == protocol.TypeAppended {
				pass = answers.Add(1) != heldAnswer || r.release()
				r.count(-1)
			}
			return pass
		})
		return own, nil
	}
	// The relay also holds pings back. A client that gave up would send its batches again, and count them as existing.
	o := client.Options{Token: "secret", Dial: dial, DeadTimeout: time.Hour}
	db := must(client.Dial(t.Context(), address, o)).Store()
	t.Cleanup(func() { must(0, db.Close()) })
	return db
}

func (r *relay) request(h protocol.Header, body []byte) bool {
	var open protocol.Open
	if protocol.Decode(h, body, &open) == nil && open.Producer != (stream.ProducerID{}) && !open.Shared {
		r.claims.Add(1)
	}
	if h.Type == protocol.TypeAppend {
		r.count(1)
	}
	return true
}

func (r *relay) count(n int) (most int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.flying += n
	if r.flying > r.most && r.flying == r.hold {
		close(r.full)
	}
	r.most = max(r.most, r.flying)
	return r.most
}

func (r *relay) release() (pass bool) {
	if r.hold == 0 {
		return true
	}
	select {
	case <-r.full:
	case <-time.After(poll.Patience): // the count of batches fails the test
	}
	if r.held != nil {
		r.held()
	}
	return !r.cut
}

// forward copies frames until a connection ends or see returns false.
func forward(from, to net.Conn, see func(protocol.Header, []byte) bool) {
	defer func() { _ = errors.Join(from.Close(), to.Close()) }() // the other direction closes them too
	for in := framing.NewReader(from, 4096); ; {
		h, body, err := in.Frame(protocol.BodyMax)
		if err != nil || !see(h, body) {
			return
		}
		frame := append(make([]byte, protocol.HeaderSize), body...)
		protocol.Seal(frame, h.Type, h.Request)
		if _, err := to.Write(frame); err != nil {
			return
		}
	}
}

// listening calls f with the address of a server that has the stream "s", and then checks its records.
func listening(t *testing.T, partitions, records int, f func(s site, address string)) {
	s := site{T: t, root: t.TempDir()}
	c := store.Config{Schema: trades, Capacity: pipelineBatch / 2, Durability: stream.Os, Partitions: partitions}
	if partitions > 0 {
		c.Key = "id"
	}
	s.with(direct, func(db *store.Store) { must(0, db.Create(t.Context(), "s", c)) })
	registry := must(server.OpenRegistry(s.root, server.RegistryOptions{}))
	srv := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = srv.Serve(l) }() // a failure shows in the requests
	f(s, l.Addr().String())
	must(0, errors.Join(srv.Shutdown(t.Context()), registry.Close()))
	if records > 0 {
		s.holds(records)
	}
}

func TestImportKeepsBatchesInFlight(t *testing.T) {
	longtest.Slow(t)
	for name, c := range map[string]struct {
		partitions, want int
		dedupe, again    bool
	}{
		"stream": {want: 16},
		"set":    {want: 16, partitions: 2},
		"dedupe": {want: 16, dedupe: true},
		"again":  {want: 16, again: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			listening(t, c.partitions, pipelineRecords, func(s site, address string) {
				r := &relay{hold: c.want}
				db, o := r.connect(t, address), s.file(0, pipelineRecords)
				o.Dedupe, o.Again = c.dedupe, c.again
				if report := must(importer.Import(t.Context(), db, "s", o)); report.Appended != pipelineRecords {
					t.Errorf("the import: %+v", report)
				}
				if most := r.count(0); most < r.hold || most > 16*max(1, c.partitions) {
					t.Errorf("up to %d batches were unanswered, want %d", most, c.want)
				}
				o.Again = false
				if report := must(importer.Import(t.Context(), db, "s", o)); report.Appended != 0 {
					t.Errorf("the second import: %+v", report)
				}
			})
		})
	}
}

// The second import runs to its end while the first has a full pipeline.
func TestPipelinedImportIsOvertaken(t *testing.T) {
	longtest.Slow(t) // it must seal more than 2,000 segments
	const records = pipelineBatch * (stream.ProducerWindow + 100)
	listening(t, 0, records, func(s site, address string) {
		other, o := new(relay).connect(t, address), s.file(0, records)
		second := make(chan importer.Report, 1)
		r := &relay{hold: 16, held: func() { second <- must(importer.Import(t.Context(), other, "s", o)) }}
		slow := must(importer.Import(t.Context(), r.connect(t, address), "s", o))
		fast := <-second
		if fast.Appended == 0 || slow.Appended+fast.Appended != records || slow.Appended+slow.Existing != records {
			t.Errorf("the imports: %+v and %+v", slow, fast)
		}
	})
}

// A claim on the producer would refuse the batches that follow one at a time, and those of an identical import.
func TestPipelinedImportContinuesAfterReconnect(t *testing.T) {
	for _, dedupe := range []bool{false, true} {
		listening(t, 0, pipelineRecords, func(s site, address string) {
			r, o := &relay{hold: 16, cut: true}, s.file(0, pipelineRecords)
			o.Dedupe = dedupe
			report := must(importer.Import(t.Context(), r.connect(t, address), "s", o))
			if report.Appended+report.Existing != pipelineRecords || r.claims.Load() > 0 {
				t.Errorf("the import claimed its producer %d times: %+v", r.claims.Load(), report)
			}
		})
	}
}

func TestPipelinedImportResumes(t *testing.T) {
	listening(t, 0, pipelineRecords, func(s site, address string) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		o, over := s.file(0, pipelineRecords), make(chan struct{})
		r := &relay{hold: 16, held: func() {
			cancel()
			<-over
		}}
		_, err := importer.Import(ctx, r.connect(t, address), "s", o)
		close(over)
		if !errors.Is(err, context.Canceled) || !errors.Is(err, store.ErrFateUnknown) {
			t.Errorf("the interrupted import: %v", err)
		}
		report := must(importer.Import(t.Context(), new(relay).connect(t, address), "s", o))
		if report.Existing == 0 || report.Appended+report.Existing != pipelineRecords {
			t.Errorf("the second import: %+v", report)
		}
	})
}

func TestPipelinedDedupeStopsForAnotherClient(t *testing.T) {
	listening(t, 0, 0, func(s site, address string) {
		other := must(new(relay).connect(t, address).Open(t.Context(), "s", store.OpenOptions{}))
		r := &relay{hold: 16, held: func() { must(other.Append(t.Context(), make([]byte, trades.Width()))) }}
		o := s.file(0, pipelineRecords)
		o.Dedupe = true
		report, err := importer.Import(t.Context(), r.connect(t, address), "s", o)
		if !errors.Is(err, stream.ErrSeqMismatch) || !strings.Contains(err.Error(), "run it again") {
			t.Errorf("got %v, want the advice to run it again", err)
		}
		if end := must(other.Locate(t.Context(), store.Start{End: true})); uint64(end) != report.Appended+1 {
			t.Errorf("the stream ends at %d after %+v", end, report)
		}
	})
}
