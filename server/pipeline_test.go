package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sync/semaphore"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A user is a line of the access file and what it must allow: the first letters of read, write,
// admin (of the streams "a" and "b") and manage (the cluster).
type user struct{ name, grant, can string }

var users = []user{
	{"reader", "read *", "r"},
	{"feed", "append *", "w"},
	{"gateway", "read,append a b", "rw"},
	{"owner", "admin a b", "rwa"},
	{"short", "admin ?", "rwa"},
	{"most", "admin [^p]*", "rwa"},
	{"root", "admin *", "rwam"},
	{"stranger", "admin other", ""},
}

// The model of the pipeline test. Stream "a" never changes; appends and new symbols go to "b".
type model struct {
	mu      sync.Mutex
	records map[uint64]int64  // time by sequence number
	symbols map[uint64]string // by code
}

// A probe is a request, the rights of which it needs one, and a check of the successful response.
type probe struct {
	needs    string // "": anybody
	request  protocol.Message
	response protocol.Message
	right    func() bool
	refusal  error // expected even with the rights
}

const handleA, handleB = 1, 2

// probes returns one request of every kind. The tag makes their arguments unique.
func (m *model) probes(u user, tag int, random *rand.Rand) []probe {
	sch, at := shapes.FillSchema(), random.Uint64N(3)
	symbol := fmt.Sprintf("S%02d", random.IntN(20))
	own, foreign := fmt.Sprintf("%s.%d", u.name, tag), fmt.Sprintf("other.%d", tag)
	open := func(needs string, o *protocol.Open) probe {
		var r protocol.Opened
		return probe{needs, o, &r, func() bool { return r.Published == 3 && r.ReadOnly != u.may("w") }, nil}
	}
	end := func(needs string, request protocol.Message, next uint64) probe {
		var r protocol.End
		return probe{needs, request, &r, func() bool { return r.Next == next && r.Published == 3 }, nil}
	}
	commit := func(needs, name string, a protocol.Action, next uint64) probe {
		return end(needs, &protocol.Commit{Handle: handleA, Name: fmt.Sprint(name, "-", a), Action: a, Value: at}, next)
	}
	stats := func(needs string, request protocol.Message, want string) probe {
		var r protocol.Stats
		return probe{needs, request, &r, func() bool { return bytes.Contains(r.JSON, []byte(want)) }, nil}
	}
	listed := `"streams":[]`
	if u.may("r") {
		listed = `"streams":["a","b"]`
	}
	readAndAppend := "r"
	if !u.may("w") {
		readAndAppend = "w"
	}
	var appended protocol.Appended
	var learned protocol.Learn
	var span protocol.Span
	return append(callProbes(), []probe{
		open("rw", &protocol.Open{Name: "a"}),
		open("w", &protocol.Open{Name: "a", Producer: gatewayID, Takeover: true}),
		commit("r", own, protocol.ActionPosition, 0), commit("a", foreign, protocol.ActionPosition, 0),
		commit("r", own, protocol.ActionCommit, at), commit("a", foreign, protocol.ActionCommit, at),
		commit("r", own, protocol.ActionReset, at), commit("a", foreign, protocol.ActionReset, at),
		commit("r", own, protocol.ActionRemove, 0), commit("a", foreign, protocol.ActionRemove, 0),
		commit("a", own, protocol.ActionHold, 0),
		stats("", &protocol.Stats{}, listed),
		{"m", &protocol.Manage{JSON: []byte("{}")}, new(protocol.Stats), nil, stream.ErrOption},
		{"r", &protocol.Span{Handle: handleA, Since: int64(at), Until: int64(at + 1), To: 3}, &span,
			func() bool { return span.From == at && span.To == at+1 }, nil},
		{"w", &protocol.AppendRecords{Handle: handleB, Want: protocol.AnySeq, Count: 1, Rows: rows(sch, tag, 1)}, &appended,
			func() bool { return agrees(m, m.records, appended.First, int64(tag)) }, nil},
		{readAndAppend, &protocol.Unique{Handle: handleA, Fields: []string{"none"}}, new(protocol.Unique), nil, stream.ErrOption},
		{"w", &protocol.Learn{Handle: handleB, // padded, so that both pooled and unpooled bodies occur
			JSON: fmt.Appendf(nil, `{"field":"sym",%*s"texts":[%q]}`, random.IntN(2*unpooledMax), "", symbol)}, &learned,
			func() bool {
				var x protocol.TextNumbers
				return json.Unmarshal(learned.JSON, &x) == nil && agrees(m, m.symbols, x.Numbers[0], symbol)
			}, nil},
	}...)
}

func (u user) may(needs string) bool { return needs == "" || bytes.ContainsAny([]byte(u.can), needs) }

// agrees records a value and reports whether the key had no other.
func agrees[V comparable](m *model, known map[uint64]V, key uint64, value V) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	old, found := known[key]
	known[key] = value
	return !found || old == value
}

// pipeline sends all requests in one write and checks the first response to each.
func pipeline(c *raw, u user, probes []probe) error {
	var frames []byte
	waiting := map[uint64]probe{}
	for _, p := range probes {
		c.last++
		frames, waiting[c.last] = protocol.Append(frames, c.last, p.request), p
		frames = protocol.Append(frames, c.last, &protocol.Grant{Bytes: 1})
		frames = protocol.Append(frames, 0, protocol.Bare(protocol.TypePing))
	}
	if _, err := c.Write(frames); err != nil {
		return err
	}
	for len(waiting) > 0 {
		h, body, err := c.next()
		if err != nil {
			return err
		}
		p, first := waiting[h.Request]
		if !first {
			continue // a pong, or the end of a read
		}
		delete(waiting, h.Request)
		want, refused := p.refusal, new(protocol.Error)
		if !u.may(p.needs) {
			want = ErrAccess
		}
		if err = refused; protocol.Decode(h, body, refused) != nil {
			err = errors.Join(protocol.Decode(h, body, p.response), failureOf(p.response))
		}
		if !errors.Is(err, want) || err == nil && !p.right() {
			return fmt.Errorf("%v %+v: got %+v and error %v, want error %v", p.request.Type(), p.request, p.response, err, want)
		}
		if _, err := c.Write(protocol.Append(nil, h.Request, protocol.Bare(protocol.TypeCancel))); err != nil {
			return err
		}
	}
	return nil
}

// TestPipelinedRequests sends every request type under every role, shuffled and pipelined on many
// connections. The handles are opened with full rights, so each request must check the role itself.
func TestPipelinedRequests(t *testing.T) {
	const seed, connections = 28, 16
	rounds := longtest.Short(1, 4)
	atEachSite(t, func(t *testing.T, s *site) {
		m := &model{records: map[uint64]int64{}, symbols: map[uint64]string{}}
		var full, actual []string
		for _, u := range users {
			full, actual = append(full, u.name+" admin *"), append(actual, u.name+" "+u.grant)
		}
		s.grant(full...)
		conns := make([]*raw, connections)
		for i := range conns {
			conns[i] = s.raw(users[i%len(users)].name)
			conns[i].open(&protocol.Open{Name: "a"})
			conns[i].open(&protocol.Open{Name: "b"})
		}
		s.grant(actual...)
		var all sync.WaitGroup
		for i, c := range conns {
			u, random := users[i%len(users)], rand.New(rand.NewPCG(seed, uint64(i)))
			probes := lockProbes(u, i)
			for round := range rounds {
				probes = append(probes, m.probes(u, i*rounds+round, random)...)
			}
			random.Shuffle(len(probes), func(i, j int) { probes[i], probes[j] = probes[j], probes[i] })
			all.Go(func() {
				if err := pipeline(c, u, probes); err != nil {
					t.Errorf("%s: %v", u.name, err)
				}
			})
		}
		all.Wait()
		m.compare(t, s.open("ops", "b"))
	})
}

// compare checks that the stream holds exactly what the responses promised.
func (m *model) compare(t *testing.T, s *store.Stream) {
	d, err := s.Dictionary(bounded(t))
	check(t, err)
	end := statsOf(t, s).NextSeq
	if len(m.records) == 0 || int(end) != 3+len(m.records) || d.Len("sym") != len(m.symbols) {
		t.Fatalf("%d records and %d symbols, want %d and %d", end, d.Len("sym"), 3+len(m.records), len(m.symbols))
	}
	for code, want := range m.symbols {
		if text, _ := d.Text("sym", code); text != want {
			t.Errorf("code %d is %s, but was given for %s", code, text, want)
		}
	}
	for rec := range slices.Chunk(allRows(t, s)[3*s.Schema().Width():], s.Schema().Width()) {
		if want := m.records[schema.Seq(rec)]; schema.Time(rec) != want {
			t.Errorf("record %d has time %d, want %d", schema.Seq(rec), schema.Time(rec), want)
		}
	}
}

func TestEveryRequestHasAProbe(t *testing.T) {
	probes := new(model).probes(users[0], 0, rand.New(rand.NewPCG(1, 1)))
	for kind := range protocol.OptionalTypes {
		if emptyRequest(kind) != nil && !slices.ContainsFunc(probes, func(p probe) bool { return p.request.Type() == kind }) {
			t.Errorf("no probe for %v", kind)
		}
	}
}

func TestReleasedBuffersAreOverwritten(t *testing.T) {
	b := &buffer{bytes: []byte("seven b")}
	b.release()
	if !bytes.Equal(b.bytes, bytes.Repeat([]byte{releasedByte}, 7)) {
		t.Errorf("a released buffer holds %q", b.bytes)
	}
}

// TestQueuedAppendsAreReleased: a connection that ends with appends in its queue returns their memory.
func TestQueuedAppendsAreReleased(t *testing.T) {
	budget := semaphore.NewWeighted(100)
	body, err := acquireBuffer(context.Background(), budget, 100)
	check(t, err)
	o := &opened{queue: make(chan *request, 1)}
	o.queue <- &request{arrival: new(arrivals).add(), body: body}
	o.close()
	if !budget.TryAcquire(100) {
		t.Error("the frame budget is still in use")
	}
}
