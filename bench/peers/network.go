package main

import (
	"fmt"
	"time"

	"example.com/ledger/internal/testkit/rig"
)

// A networkSystem is a server or cluster. Only one runs at a time, because an idle one still takes processor time.
type networkSystem struct {
	name  string
	start func(r *run, g *rig.Group, nodes int) (client *rig.Process)
	jvm   bool
}

// networkRows are the measurements of one durability.
type networkRows struct {
	synced                    int
	singles, batches, waiting row
}

var (
	ledgerSystem = networkSystem{name: ledger, start: startLedger}
	kafkaSystem  = networkSystem{name: kafka, start: startKafka, jvm: true}
	aeronSystem  = networkSystem{name: aeronCluster, start: startAeron, jvm: true}
)

func rowsOf(place string, synced int) networkRows {
	return networkRows{
		synced:  synced,
		singles: row{title: place + ", single records", unit: perSecond},
		batches: row{title: fmt.Sprintf("%s, batches of %d", place, batch), unit: perSecond},
		waiting: row{title: place + ", one waiting caller", unit: microseconds},
	}
}

func (r *run) compareServers() error {
	return r.compareOnNetwork(1, []networkSystem{ledgerSystem, kafkaSystem},
		rowsOf("Server, unsynced", 0), rowsOf("Server, synced", 1))
}

func (r *run) compareClusters() error {
	return r.compareOnNetwork(3, []networkSystem{ledgerSystem, kafkaSystem, aeronSystem},
		rowsOf("Three nodes, synced", 1))
}

func (r *run) compareOnNetwork(nodes int, systems []networkSystem, durabilities ...networkRows) error {
	for _, s := range systems {
		if s.jvm && !r.peers {
			continue
		}
		g := rig.NewGroup(r.ctx, r.dir)
		client := s.start(r, g, nodes)
		round := func(lasts time.Duration, to *results) {
			for _, rows := range durabilities {
				rows.measure(client, s.name, lasts, to)
			}
		}
		round(r.lasts/4, new(results))
		for began := time.Now(); s.jvm && g.Err() == nil && time.Since(began) < time.Duration(nodes)*r.warmUp; {
			round(r.lasts/2, new(results))
		}
		for range r.rounds {
			round(r.lasts, &r.results)
		}
		if err := g.End(); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

func (rows networkRows) measure(client *rig.Process, system string, lasts time.Duration, to *results) {
	measure := func(words ...any) float64 {
		settle(client.Group)
		figure := client.Ask(words...)
		client.Ask("check")
		return figure
	}
	client.Ask("create", rows.synced)
	to.add(rows.waiting, system, measure("wait", lasts.Milliseconds()))
	to.add(rows.singles, system, measure("send", lasts.Milliseconds(), 1))
	to.add(rows.batches, system, measure("send", lasts.Milliseconds(), batch))
}
