package server

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
	"example.com/ledger/wire"
)

// restart returns a new server on the site's directory.
func (s *site) restart() *site {
	s.stop()
	return startSite(s.t, s.root, s.node != nil)
}

func (r *raw) openAs(id stream.ProducerID, instance byte, takeover bool) (o protocol.Opened, err error) {
	r.t.Helper()
	err = r.want(r.ask(&protocol.Open{Name: "a", Producer: id, Instance: [16]byte{instance}, Takeover: takeover}), &o)
	return o, err
}

func oneRecord(handle uint32, number uint64) *protocol.AppendRecords {
	return &protocol.AppendRecords{Handle: handle, Number: number, Want: protocol.AnySeq, Count: 1,
		Rows: rows(shapes.FillSchema(), 0, 1)}
}

// crowd has more short-lived clients append than a stream remembers.
func (s *site) crowd() {
	const each = 256
	for round := range uint64(stream.ProducersMax/each + 2) {
		c := s.raw("ops")
		var handles []uint32
		for i := range uint64(each) {
			id := stream.ProducerID{15: 1}
			binary.LittleEndian.PutUint64(id[:], round*each+i)
			handles = append(handles, c.open(&protocol.Open{Name: "a", Producer: id, Fresh: true}).Handle)
		}
		for _, handle := range handles {
			c.ask(oneRecord(handle, 1))
		}
		for range handles {
			if h, _, err := c.next(); err != nil || h.Type != protocol.TypeAppended {
				s.t.Fatalf("a new client got %v, %v", h.Type, err)
			}
		}
		check(s.t, c.Close())
	}
}

func TestTakeoverSurvivesRestart(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		_, err := s.raw("ops").openAs(gatewayID, 1, false)
		check(t, err)
		s = s.restart() // the old gateway is not connected during the takeover
		_, err = s.raw("ops").openAs(gatewayID, 2, true)
		check(t, err)
		for range 2 {
			for _, takeover := range []bool{false, true} {
				_, err = s.raw("ops").openAs(gatewayID, 1, takeover)
				wantError(t, "the old gateway", err, wire.ErrFenced)
			}
			s = s.restart()
		}
		c := s.raw("ops")
		standby, err := c.openAs(gatewayID, 2, false)
		check(t, err)
		check(t, c.want(c.ask(oneRecord(standby.Handle, 1)), &protocol.Appended{}))
	})
}

func TestRefusedZombieDoesNotDisturbOwner(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		old := s.gateway("ops", store.ProducerOptions{})
		check(t, appendRecord(bounded(t), old))
		standby := s.gateway("ops", store.ProducerOptions{Takeover: true})
		s.disconnect() // the old gateway is the first to return
		wantError(t, "the old gateway", appendRecord(bounded(t), old), wire.ErrFenced)
		check(t, appendRecord(bounded(t), standby))
	})
}

func TestConnectedProducerIsKept(t *testing.T) {
	longtest.Slow(t) // a smaller crowd displaces nobody
	t.Parallel()
	atEachSite(t, func(t *testing.T, s *site) {
		c := s.raw("ops")
		named, err := c.openAs(gatewayID, 1, false)
		check(t, err)
		random := c.open(&protocol.Open{Name: "a", Producer: stream.ProducerID{2}, Fresh: true})
		for number := uint64(1); number <= 2; number++ {
			for _, handle := range []uint32{named.Handle, random.Handle} {
				check(t, c.want(c.ask(oneRecord(handle, number)), &protocol.Appended{}))
			}
			if number == 1 {
				s.crowd()
			}
		}
	})
}

func TestQuietProducerSurvivesRestart(t *testing.T) {
	t.Parallel()
	longtest.Slow(t) // a smaller crowd displaces nobody
	atEachSite(t, func(t *testing.T, s *site) {
		check(t, appendRecord(bounded(t), s.gateway("ops", store.ProducerOptions{})))
		s.crowd()
		s = s.restart()
		check(t, appendRecord(bounded(t), s.open("ops", "a")))
		if n := s.gateway("ops", store.ProducerOptions{}).Newest(); n != 1 {
			t.Errorf("the gateway's newest batch is %d, want 1", n)
		}
	})
}

// forgetAll makes the stream take every unknown producer for a forgotten one.
func forgetAll(t *testing.T, dir string) {
	r, err := stream.OpenReader(dir)
	check(t, err)
	var table producer.Table
	table.ForgetAll()
	check(t, os.WriteFile(filepath.Join(dir, metafile.ProducersFile), table.Encode(r.Info().ID, 1<<40), 0o644))
	check(t, r.Close())
}

func TestNewProducerIsNotForgotten(t *testing.T) {
	for _, clustered := range []bool{false, true} {
		root := newRoot(t, "a")
		forgetAll(t, filepath.Join(root, "a"))
		s := startSite(t, root, clustered)
		st := s.open("ops", "a")
		undeclared := openProducer(t, st, stream.ProducerID{3}, store.ProducerOptions{})
		wantError(t, "an undeclared producer", appendRecord(bounded(t), undeclared), stream.ErrProducerUnknown)
		declared := openProducer(t, st, gatewayID, store.ProducerOptions{New: true})
		random := openProducer(t, st, stream.ProducerID{}, store.ProducerOptions{})
		s.disconnect() // before their first batch
		statsOf(t, st) // reconnects
		for _, p := range []appender{declared, random, st} {
			check(t, errors.Join(appendRecord(bounded(t), p), appendRecord(bounded(t), p)))
		}
		if clustered {
			_, _, err := s.node.AppendWith(bounded(t), "a", rows(shapes.FillSchema(), 0, 1),
				cluster.AppendOptions{Producer: stream.ProducerID{4}, Number: 1, NewProducer: true})
			check(t, err)
		}
	}
}

func TestNewProducerExcludesOthers(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		first := s.gateway("ops", store.ProducerOptions{New: true})
		_, err := s.raw("ops").openAs(gatewayID, 1, false)
		wantError(t, "a second instance before the first batch", err, wire.ErrProducerBusy)
		check(t, appendRecord(bounded(t), first))
	})
}

func TestDamagedOwnersFile(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	s.gateway("ops", store.ProducerOptions{Takeover: true})
	s.stop()
	dir := filepath.Join(s.root, "a")
	problems := func() int {
		report, err := verify.Stream(t.Context(), dir)
		check(t, err)
		return len(report.Problems) + len(report.Notes)
	}
	if n := problems(); n != 0 {
		t.Fatalf("%d findings in an intact stream", n)
	}
	check(t, os.WriteFile(filepath.Join(dir, metafile.OwnersFile), []byte("{}"), 0o644))
	if problems() == 0 {
		t.Error("verify misses the corruption")
	}
	s = s.restart()
	check(t, appendRecord(bounded(t), s.gateway("ops", store.ProducerOptions{})))
}
