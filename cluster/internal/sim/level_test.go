package sim

import (
	"errors"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
)

// newLevel is the format level that the new release of these histories knows. At that level its
// leaders log entries which an older release can't carry out.
const newLevel = 2

var (
	errLevel = errors.New("this release doesn't know the format level")
	newKind  = []byte("new") // the body of an entry of that level
)

// level lets the members say what they know, and the one that leads make use of it.
func (w *world) level() {
	for _, n := range w.nodes {
		if n.up && n.frozen <= w.now {
			n.report()
		}
	}
	if l := w.leader(); l != nil {
		l.upgraded()
	}
}

// install lets a node go on with the new release or, at times, with the old one again.
func (n *node) install() {
	n.release = newLevel
	if n.w.chance(0.2) {
		n.release = 1
	}
	n.release = max(n.release, n.w.firstLevel())
	n.w.say("node %d gets release %d", n.id, n.release)
	n.die("another release")
}

// report lets the others know the node's release, if the log has another one.
func (n *node) report() {
	m, ok := n.state.Members.Find(n.id)
	l := n.w.leader()
	if !ok || l == nil || m.Knows() == n.release || n.w.net.cut[[2]uint64{n.id, l.id}] {
		return
	}
	m.Level = n.release
	l.log1(command.Command{Kind: command.Member, Body: encode(n.w, m)})
}

// upgraded raises the level, or logs what only that has.
func (n *node) upgraded() {
	switch {
	case n.release < newLevel || !n.core.Ready():
	case n.state.Level >= newLevel || n.w.bug == levelIgnored:
		n.log1(command.Command{Kind: command.Mark, Body: newKind})
	default:
		n.log1(command.Command{Kind: command.Level, Body: encode(n.w, newLevel)})
	}
}

// log1 proposes one command.
func (n *node) log1(c command.Command) {
	n.step(core.Input{Proposals: []core.Proposal{{Data: n.w.entry(n, c)}}})
}

// knows checks that a node carries out nothing that its release doesn't know. It ends when the level
// rises past that.
func (n *node) knows(c command.Command) {
	if string(c.Body) == string(newKind) && n.release < newLevel {
		n.w.fail("node %d, of release %d, carries out an entry of level %d", n.id, n.release, newLevel)
	}
	if n.state.Level > n.release {
		n.die(errLevel.Error())
	}
}
