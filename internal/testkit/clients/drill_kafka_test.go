//go:build unix

package clients

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// A drillConnector is a task of the Kafka plugin, on a simulated topic.
type drillConnector struct {
	*cell
	settings []string
}

func (p *drillConnector) call(command string, arguments ...string) (response, error) {
	return p.pool.adapter("kafka").call(append([]string{command, fmt.Sprint(p.name, p.pool.drills)}, arguments...)...)
}

func (p *drillConnector) set(settings ...string) { p.settings = append(p.settings, settings...) }

func (p *drillConnector) startAs(kind string) error {
	p.set("name=drill", "ledger.location="+p.location(), "ledger.token="+p.token, "ledger.stream="+p.streams[0])
	if p.caFile != "" {
		p.set("ledger.trust=" + p.caFile)
	}
	_, err := p.call(kind, p.settings...)
	return err
}

// tell runs a command that cannot fail unless the adapter has ended, which the next call reports.
func (p *drillConnector) tell(command string, arguments ...string) {
	_, _ = p.call(command, arguments...)
}

func (p *drillConnector) stop() { p.tell("stop") }

type drillSink struct {
	drillConnector
	skips    bool // each round has a bad message, which the operator skips
	end      int  // of the topic
	afterBad int
}

func newSink(c *cell, skips bool) program {
	c.create(c.name, "--field kafka_offset:u64")
	c.unaided = true
	p := &drillSink{cell: c, skips: skips}
	p.set("topics=orders", "consumer.override.isolation.level=read_committed",
		"ledger.kafka.bootstrap.servers=127.0.0.1:1") // the simulation takes their place
	return p
}

func (p *drillSink) start() error { return p.startAs("sink") }
func (p *drillSink) skip()        { p.set(fmt.Sprint("ledger.start.offsets=orders:0:", p.afterBad)) }

// try restarts the task, which would otherwise hold the adapter for its client's half minute.
func (p *drillSink) try() {
	p.stop()
	if err := p.start(); err != nil {
		p.fault("an outage has ended the task: %v", err)
	}
}

func (p *drillSink) work() error {
	for i, n := range p.due() {
		if p.skips && i == 1 {
			p.tell("produce", strings.Replace(p.message(n), `"n": `, `"n": -`, 1))
			p.end++
			p.afterBad = p.end
		}
		p.tell("produce", p.message(n))
		p.end++
		p.done[n] = true
	}
	return persist(func() (bool, error) {
		r, err := p.call("put")
		p.showBucket(true) // a task may wait for it
		return err == nil && r.words[0] == "true", err
	})
}

type drillSource struct {
	drillConnector
	source string // the stream of the last start
	next   int    // the seq after the last message
}

func newSource(c *cell) program {
	c.create(c.name, "")
	c.reads = true
	p := &drillSource{cell: c, source: c.name}
	p.set("ledger.topic=out", "task.index=0", "task.count=1")
	return p
}

func (p *drillSource) start() error {
	p.source = p.streams[0]
	return p.startAs("source")
}

func (p *drillSource) setOffset(member, seq string) { p.tell("offset", member, seq) }

// followMove sets the offsets after a migration.
func (p *drillSource) followMove() {
	p.setOffset(p.source, fmt.Sprint(p.next))
	for i := range p.partitions {
		member := fmt.Sprint(p.source, "@", i)
		var consumer struct{ Position string }
		mustSucceed(json.Unmarshal([]byte(p.ctl("consumers", p.url(member), "--format jsonl")), &consumer))
		p.setOffset(member, consumer.Position)
	}
}

func (p *drillSource) try() {
	p.stop() // as the task does when its client gives up
	if _, err := p.call("poll"); err != nil {
		p.fault("an outage has ended the task: %v", err)
	}
}

func (p *drillSource) work() error {
	mayRepeat := p.partitions > 0 && p.has("migrate") // the records have moved within the set
	return persist(func() (bool, error) {
		r, err := p.call("poll")
		for _, row := range r.rows {
			n := p.check(row[2], row[4])
			if p.done[n] && !mayRepeat {
				return false, fmt.Errorf("the topic has record %d twice", n)
			}
			p.done[n], p.next = true, must(strconv.Atoi(row[0]))+1
		}
		return len(p.due()) == 0, err
	})
}
