//go:build unix

package clients

import (
	"math/rand/v2"
	"syscall"

	"example.com/ledger/internal/testkit/longtest"
)

// A model is a client that writes and follows the stream of orders, and the records that the stream must have.
type model struct {
	*adapter
	stream, producer string
	readers          []string
	want             []record
	read             int // by each reader
}

func newModel(a *adapter) *model {
	m := &model{adapter: a, stream: a.orders()}
	m.producer = a.producer(m.stream, 0)
	m.readers = []string{a.open("scan", m.stream, "follow=1", "from=0")}
	if a.supports("consumers") {
		m.readers = append(m.readers, a.open("consume", m.stream, "model"))
	}
	return m
}

func (m *model) more(n int) []record {
	records := orders(len(m.want), len(m.want)+n)
	m.want = append(m.want, records...)
	return records
}

// settle flushes, appends without the producer, and checks that the readers get each record once.
func (m *model) settle() {
	m.Helper()
	m.ok("flush", m.producer)
	m.append(m.stream, m.more(2)...)
	for _, reader := range m.readers {
		m.reads(reader, m.read, m.want[m.read:]...)
	}
	m.read = len(m.want)
}

// randomFaults breaks connections and kills the server while batches are on their way.
func randomFaults(s *suite) {
	random := rand.New(rand.NewPCG(1, 2))
	st := s.server()
	m := newModel(s.client(st.location))
	sendSome := func() {
		for range 1 + random.IntN(30) {
			m.ok(batch("send", m.producer, m.more(1+random.IntN(3))...)...)
		}
	}
	for range longtest.Pick(4, 12, 200) {
		f := faults{loseResponses: random.IntN(2) == 0, loseAppends: random.IntN(4) == 0}
		st.proxy.set(f)
		sendSome()
		if f != (faults{}) {
			st.proxy.awaitLoss()
		}
		if random.IntN(3) == 0 {
			st.restart(func() {})
		}
		st.proxy.cut(faults{})
		sendSome()
		m.settle()
	}
	st.holds(m.want...)
}

// failover kills the leader, and then freezes its successor, whose connections stay open.
func failover(s *suite) {
	st := s.cluster()
	m := newModel(s.client(st.location))
	m.settle()
	for range longtest.Pick(1, 1, 5) {
		leader := st.leader()
		m.send(m.producer, m.more(100)...)
		leader.kill()
		m.send(m.producer, m.more(100)...)
		m.settle()
		leader.serve()

		leader = st.leader()
		m.send(m.producer, m.more(100)...)
		s.check(leader.cmd.Process.Signal(syscall.SIGSTOP))
		m.send(m.producer, m.more(100)...)
		m.settle()
		s.check(leader.cmd.Process.Signal(syscall.SIGCONT))
		m.settle()
	}
	st.holds(m.want...)
}
