//go:build unix

package clients

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/partition"
)

// A drillClient is a program in an adapter.
type drillClient struct {
	*cell
	adapter *adapter
	stream  string
	opened  []string // its producers, or its reader
	isLater bool     // it was built for laterSchema
}

func newDrillClient(c *cell, language string) drillClient {
	c.create(c.name, "")
	return drillClient{cell: c, adapter: c.pool.adapter(language)}
}

func (p *drillClient) ensure() error {
	if _, err := p.adapter.call("connect", p.location(), p.token, milliseconds(p.timeout), p.caFile); err != nil {
		return err
	}
	p.stream, p.isLater = p.adapter.newHandle(), p.schemaText == laterSchema
	_, err := p.adapter.call("ensure", p.stream, p.streams[0], p.schemaText)
	return err
}

func (p *drillClient) open(command string, arguments ...string) (response, error) {
	handle := p.adapter.newHandle()
	r, err := p.adapter.call(append([]string{command, handle}, arguments...)...)
	if err == nil {
		p.opened = append(p.opened, handle)
	}
	return r, err
}

func (p *drillClient) stop() {
	for _, handle := range p.opened {
		_, _ = p.adapter.call("close", handle) // it repeats the failure that has stopped the program
	}
	p.opened = nil
}

type drillConsumer struct {
	drillClient
	waiting bool // for the response to next
}

func newConsumer(c *cell, language string) program {
	c.reads = true
	return &drillConsumer{drillClient: newDrillClient(c, language)}
}

func (p *drillConsumer) start() error {
	p.told = p.told || p.restarts // its only state is the stored position, which goes back with the records
	if err := p.ensure(); err != nil {
		return err
	}
	_, err := p.open("consume", p.stream, "risk")
	return err
}

func (p *drillConsumer) try() {
	if !p.waiting {
		p.adapter.begin("next", p.opened[0])
	}
	p.waiting = true
}

func (p *drillConsumer) work() error {
	return persist(func() (bool, error) {
		p.try()
		p.waiting = false
		r, err := p.adapter.finish()
		said := r.String()
		switch {
		case strings.HasPrefix(said, "error rewound") && p.mustBeTold:
			p.told = true
		case strings.HasPrefix(said, "error gap") && p.has("retention"):
		case must(regexp.MatchString(timedOut, said)) && p.isImpatient(): // the same reader must continue
		case err != nil:
			return false, err
		}
		for _, row := range r.rows {
			p.done[p.check(row[2], row[4])] = true
		}
		return len(p.due()) == 0, nil
	})
}

// A drillWriter sends each record as a batch. In a set it has a producer for each partition.
type drillWriter struct {
	drillClient
	unique  bool
	batches int // that were acknowledged
	inDoubt bool
}

func newWriter(c *cell, language string, unique bool) program {
	return &drillWriter{drillClient: newDrillClient(c, language), unique: unique}
}

func (p *drillWriter) start() error {
	if r, err := p.adapter.call("features"); err == nil && p.unique && !slices.Contains(r.words, "unique") {
		return errors.New("the client has no unique keys")
	}
	if err := p.ensure(); err != nil {
		return err
	}
	newest := 0
	for i := range max(1, p.partitions) {
		batches, err := p.openProducer(i)
		if err != nil {
			return err
		}
		newest += batches
	}
	if newest != p.batches || p.inDoubt {
		p.told = p.told || newest < p.batches
		p.reconcile()
	}
	p.batches, p.inDoubt = newest, false
	return nil
}

func (p *drillWriter) openProducer(index int) (newest int, _ error) {
	target := p.stream
	if p.partitions > 0 {
		target = p.adapter.newHandle()
		name := fmt.Sprint(p.streams[0], "@", index)
		if _, err := p.adapter.call("ensure", target, name, p.schemaText); err != nil {
			return 0, err
		}
	}
	arguments := []string{target, gateway, "takeover=1"}
	if p.unique {
		arguments = append(arguments, "unique=id")
	}
	r, err := p.open("producer", arguments...)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(r.words[0])
}

// reconcile decides what to send again. With unique keys that is everything, unless keys may have moved in a set.
func (p *drillWriter) reconcile() {
	clear(p.done)
	if p.unique && p.partitions == 0 {
		return
	}
	p.showBucket(true)
	for n := range p.stored() {
		p.done[n] = true
	}
}

func (p *drillWriter) work() error {
	for _, n := range p.due() {
		if err := p.send(n); err != nil {
			return err
		}
	}
	return nil
}

func (p *drillWriter) send(n int) error {
	values := record{fmt.Sprint(timeOf(n).UnixNano()), fmt.Sprint(n), fmt.Sprint("A-", n), p.strings[n], "1.25"}
	if p.isLater {
		values = append(values, "")
	}
	producer := p.opened[partition.Of(uint64(n), len(p.opened))]
	_, err := p.adapter.call(batch("send", producer, values)...)
	if err == nil {
		_, err = p.adapter.call("flush", producer)
	}
	if err == nil {
		p.batches++
	} else if !strings.HasPrefix(err.Error(), "error duplicate") {
		p.inDoubt = true
		return err
	}
	p.done[n] = true
	return nil
}

// try leaves a batch in doubt, so the writer must open its producer again.
func (p *drillWriter) try() {
	err := p.send(p.issue())
	if err == nil {
		p.fault("a batch was acknowledged without a server")
	} else if !strings.Contains(strings.ToLower(err.Error()), "connection refused") {
		p.fault("it does not say why it cannot connect: %v", err)
	}
	p.halt()
}
