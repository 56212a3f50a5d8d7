package client

import (
	"context"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/wire"
)

// A dictionaryCache holds the newest dictionary that a connection, or any node of a cluster, has sent. There a shorter
// one is only late. From a server's next connection it may be that of a restored stream.
type dictionaryCache struct {
	mu     sync.Mutex
	link   *link // of the last response
	newest *dictionary.Dictionary

	last *dictionary.Dictionary // the last complete one
	tag  string                 // of last
}

func (c *dictionaryCache) lastLink() *link {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.link
}

// Dictionary implements report.Source. The server sends it only if it has changed.
func (s source) Dictionary(ctx context.Context) (*dictionary.Dictionary, error) {
	return s.dictionary(ctx, false)
}

// DictionaryOnDemand is Dictionary without the entries of large fields, which are requested when needed.
func (s source) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	return s.dictionary(ctx, true)
}

// askDictionary sends a request about the dictionary, and returns the link that responded.
func (s source) askDictionary(ctx context.Context, r *wirecall.Request, value any) (from *link, err error) {
	c := &s.d.codes
	err = s.d.attempt(ctx, func(l *link) error {
		from = l
		if l != c.lastLink() { // this node may lack the codes of records from the last one
			r.MaxStaleness = new(time.Duration)
		}
		return l.invoke(ctx, *r, into(value))
	})
	return from, err
}

func (s source) dictionary(ctx context.Context, brief bool) (*dictionary.Dictionary, error) {
	c, r := &s.d.codes, s.read(wirecall.OpDictionary)
	r.Brief = brief
	c.mu.Lock()
	r.Tag = c.tag
	tagged := c.last
	c.mu.Unlock()
	var got wirecall.Dictionary
	from, err := s.askDictionary(ctx, &r, &got)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if from != c.link && s.d.client.ClusterID() == "" {
		c.newest = nil
	}
	c.link = from
	if r.Tag != "" && got.Tag == r.Tag {
		return c.keep(tagged, got.Tag), nil
	}
	d := dictionary.New(s.d.members()[0].id).WithVersions(s.d.history)
	for field, entries := range got.Fields {
		if err := d.SetEntries(field, entries); err != nil {
			return nil, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
		}
	}
	for _, field := range got.Closed {
		d.Close(field)
	}
	for _, field := range got.Declared {
		d.Declare(field)
	}
	for field, count := range got.Omitted {
		entries := &remoteEntries{ctx: ctx, source: s, field: field, count: max(count, 0),
			link: from, entries: map[int]dictfile.Entry{}, indexes: map[string]int{}}
		dictionaries.Table(d).Fields[d.OriginalName(field)] = dictfile.NewList(entries)
	}
	if len(got.Omitted) > 0 {
		return d, nil
	}
	return c.keep(d, got.Tag), nil
}

// keep notes a complete dictionary, and returns the newest. mu must be held.
func (c *dictionaryCache) keep(d *dictionary.Dictionary, tag string) *dictionary.Dictionary {
	if c.newest == nil || d != c.last && !covers(c.newest, d) {
		c.newest = d
	}
	c.last, c.tag = d, tag
	return c.newest
}

// covers reports whether a has everything that b has.
func covers(a, b *dictionary.Dictionary) bool {
	for field, n := range b.Lens() {
		if n > a.Len(field) {
			return false
		}
		for i := range uint64(n) {
			x, y := a.Entry(field, i+1), b.Entry(field, i+1)
			if x.Text != y.Text || x.PxScale < y.PxScale || x.QtyScale < y.QtyScale || x.Tick == "" && y.Tick != "" {
				return false
			}
		}
	}
	for _, field := range b.Declared() {
		if !a.Has(field) {
			return false
		}
	}
	return len(a.ClosedFields()) >= len(b.ClosedFields())
}
