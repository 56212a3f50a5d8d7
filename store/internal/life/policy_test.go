package life

import (
	"os"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// correctPolicy sets a policy that would drop nearly everything, and removes it before a writer runs. Nothing that an
// operator does in between may cost a record.
func (l *life) correctPolicy() {
	l.stopped(func() {
		l.ok(stream.Alter(l.dir(), stream.Change{Retention: &retention.Policy{KeepRecords: 1}}, stream.OpenOptions{}))
		switch away := l.newDir(); l.rand.IntN(3) {
		case 0:
			l.check(os.Rename(l.dir(), away))
			l.ok(stream.Alter(away, stream.Change{Capacity: new(7 + l.rand.IntN(3))}, stream.OpenOptions{}))
			l.check(os.Rename(away, l.dir()))
		case 1:
			if l.bucket == "" {
				l.ok(stream.Backup(l.ctx, l.dir(), away))
				l.putBack(streamCopy{away, l.saved()})
			}
		}
		db, err := connect.Open(l.ctx, l.root, connect.Options{})
		l.check(err)
		s, err := db.Open(l.ctx, streamName, store.OpenOptions{})
		l.check(err)
		l.ok(s.Retain(l.ctx, retention.Policy{KeepRecords: 1 << 40}, false))
		l.ok(s.Alter(l.ctx, stream.Change{Retention: &retention.Policy{}}))
		l.check(db.Close())
	})
}

// applyPolicy leaves a policy in force for one seal, which must drop exactly what it selects.
func (l *life) applyPolicy() {
	s := l.other.orders.Stream()
	l.ok(s.Seal(l.ctx))
	l.first = len(l.orders)
	l.ok(s.Alter(l.ctx, stream.Change{Retention: &retention.Policy{BeforeSeq: uint64(l.first)}}))
	l.trade()
	l.ok(s.Seal(l.ctx))
	poll.Until(l.T, "the drop", func() bool {
		described, err := s.Describe(l.ctx)
		l.check(err)
		return int(described[0].Stats.FirstSeq) == l.first
	})
	l.ok(s.Alter(l.ctx, stream.Change{Retention: &retention.Policy{}}))
}
