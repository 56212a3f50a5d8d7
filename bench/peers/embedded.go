package main

import (
	"path/filepath"
	"slices"
)

// An embeddedSystem is a journal in its worker's process.
type embeddedSystem struct {
	name     string
	writer   *process
	follower *process // nil if another process cannot read the journal while it is written
}

// compareEmbedded keeps all workers running, since none has a busy thread while its journal is closed. They take turns
// within each round, in alternating order.
func (r *run) compareEmbedded() error {
	g := r.newGroup()
	followed := func(name string, command ...string) embeddedSystem {
		return embeddedSystem{name, g.start(command...), g.start(command...)}
	}
	systems := []embeddedSystem{
		followed(ledgerStore, r.programs.worker, "store", "store"),
		followed(ledgerStream, r.programs.worker, "stream", "stream"),
	}
	if r.peers {
		archive := g.start(r.programs.peer("archive", "archive", filepath.Join(r.sharedMemory, "archive"))...)
		systems = append(systems, followed(chronicle, r.programs.peer("chronicle", "chronicle")...),
			embeddedSystem{name: aeronArchive, writer: archive})
	}
	for _, s := range systems {
		s.measure(g, r.records/5, new(results)) // for the JVMs' compilers
	}
	for range r.rounds {
		for _, s := range systems {
			s.measure(g, r.records, &r.results)
		}
		slices.Reverse(systems)
	}
	return g.end()
}

func (s embeddedSystem) measure(g *group, records int, to *results) {
	w := s.writer
	begin := func(synced int) {
		w.ask("create", synced)
		g.settle()
	}
	begin(0)
	to.add(singleAppends, s.name, w.ask("append", records, 1))
	w.ask("close")
	to.add(reads, s.name, w.ask("read", records))

	begin(0)
	to.add(batchAppends, s.name, w.ask("append", records, batch))
	to.add(closing, s.name, w.ask("close"))

	begin(1)
	to.add(syncedAppends, s.name, w.ask("append", records/2000, 1))
	w.ask("close")

	if s.follower != nil {
		const gap = 10_000 // nanoseconds
		paced := records / 100
		begin(0)
		s.follower.ask("follow", paced)
		w.ask("pace", paced, gap)
		to.add(delay, s.name, s.follower.answer())
		w.ask("close")
	}
}
