package main

import (
	"path/filepath"
	"runtime/debug"
	"slices"

	"example.com/ledger/internal/testkit/rig"
)

// An embeddedSystem is a journal in its worker's process.
type embeddedSystem struct {
	name     string
	writer   *rig.Process
	follower *rig.Process // nil if another process cannot read the journal while it is written
	keeper   *rig.Process // reads the journal in batches that it may keep; nil if there is no such choice
}

// compareEmbedded keeps all workers running, since none has a busy thread while its journal is closed. They take turns
// within each round, in alternating order.
func (r *run) compareEmbedded() error {
	g := rig.NewGroup(r.ctx, r.dir)
	followed := func(name string, command ...string) embeddedSystem {
		return embeddedSystem{name: name, writer: g.Start(command...), follower: g.Start(command...)}
	}
	systems := []embeddedSystem{
		followed(ledgerStore, r.programs.worker, "store", "store"),
		followed(ledgerStream, r.programs.worker, "stream", "stream"),
		{name: ledgerPacked, writer: g.Start(r.programs.worker, "packed", "packed")},
		{name: byHand, writer: g.Start(r.programs.worker, "hand", "hand")},
	}
	systems[0].keeper = g.Start(r.programs.worker, "keeping", "store")
	if r.peers {
		archive := g.Start(r.programs.peer("archive", "archive", filepath.Join(r.sharedMemory, "archive"))...)
		systems = append(systems, followed(chronicle, r.programs.peer("chronicle", "chronicle")...),
			followed(objects, r.programs.peer("objects", "objects")...),
			embeddedSystem{name: aeronArchive, writer: archive})
	}
	for _, s := range systems {
		s.measure(g, r.records/5, new(results)) // for the JVMs' compilers
	}
	for range r.bursts {
		for _, s := range systems {
			s.measure(g, r.records, &r.results)
		}
		slices.Reverse(systems)
	}
	return g.End()
}

func (s embeddedSystem) measure(g *rig.Group, records int, to *results) {
	w := s.writer
	begin := func(synced int) {
		w.Ask("create", synced)
		settle(g)
	}
	burst := func(batch int) float64 {
		begin(0)
		warmMemory(2 * fillBytes * records)
		return w.Ask("append", records, batch)
	}
	to.add(singleAppends, s.name, burst(1))
	w.Ask("close")
	to.add(reads, s.name, w.Ask("read", records))
	if s.keeper != nil {
		to.add(reads, ledgerKeeping, s.keeper.Ask("read", records))
	}

	to.add(batchAppends, s.name, burst(batch))
	to.add(closing, s.name, w.Ask("close"))
	to.add(batchReads, s.name, w.Ask("read", records))
	if !converting[s.name] {
		to.add(vwap, s.name, w.Ask("vwap", records))
	}
	if s.name == ledgerStream || s.name == chronicle { // Aeron would mostly start its driver
		to.add(reopening, s.name, w.Ask("reopen", records))
	}

	begin(1)
	to.add(syncedAppends, s.name, w.Ask("append", records/2000, 1))
	w.Ask("close")

	if s.follower != nil {
		const gap = 10_000 // nanoseconds
		paced := records / 100
		begin(0)
		s.follower.Ask("follow", paced)
		w.Ask("pace", paced, gap)
		to.add(delay, s.name, s.follower.Answer())
		w.Ask("close")
	}
}

const fillBytes = 64

// warmMemory touches so much memory and frees it. A virtual machine may have given its free pages back to the host, and
// a write into those takes ten times as long. Linux gives pages back two seconds after they are freed, which leaves
// most bursts enough time.
func warmMemory(size int) {
	memory := make([]byte, size)
	for at := 0; at < size; at += 4096 {
		memory[at] = 1
	}
	debug.FreeOSMemory()
}

// settle writes the dirty pages of one measurement, so that the next does not pay for them.
func settle(g *rig.Group) { g.Finish("sync", "--file-system", g.Dir) }
