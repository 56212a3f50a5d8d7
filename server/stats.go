package server

import (
	"context"
	"encoding/json"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// figures are what a Stats answers for a stream.
type figures struct {
	Name       string           `json:"name"`
	Capacity   int              `json:"capacity"`
	Durability string           `json:"durability"`
	Layout     string           `json:"layout"`
	SyncEvery  time.Duration    `json:"sync_every_ns"`
	Retention  retention.Policy `json:"retention"`
	AppendTime bool             `json:"append_time"`
	CreatedAt  time.Time        `json:"created_at"`
	Stats      stream.Stats     `json:"stats"`
	Consumers  string           `json:"consumers_error,omitempty"`
	Staleness  *time.Duration   `json:"staleness_ns,omitempty"`

	Texts map[string][]dictionary.Entry `json:"texts,omitempty"` // what fields' numbers stand for, from 1
}

// stats answers a Stats.
func (c *conn) stats(ctx context.Context, m *protocol.Stats) (protocol.Message, error) {
	var what any
	if m.Handle == 0 && string(m.JSON) == protocol.IdentityOnly {
		what = c.server.identity()
	} else if m.Handle == 0 {
		names, err := c.server.registry.Names()
		if err != nil {
			return nil, err
		}
		mine := make([]string, 0, len(names))
		for _, name := range names {
			if c.who.May(RoleRead, name) {
				mine = append(mine, name)
			}
		}
		figures := map[string]any{"streams": mine}
		if now := c.server.registry.Cluster(); now != nil {
			figures["cluster"] = now
		}
		what = figures
	} else {
		o, err := c.find(m.Handle, RoleRead)
		if err != nil {
			return nil, err
		}
		if err := o.fresh(ctx); err != nil {
			return nil, err
		}
		err = o.with(ctx, func(h *Handle) error {
			s, err := h.Stats()
			info := h.Settings()
			f := figures{Name: o.name, SyncEvery: info.SyncEvery, Retention: info.Retention,
				Capacity: info.Capacity, Durability: info.Durability.String(),
				Layout: info.Layout.String(), AppendTime: info.AppendTime, CreatedAt: info.CreatedAt}
			if s.ConsumersErr != nil {
				f.Consumers, s.ConsumersErr = s.ConsumersErr.Error(), nil
			}
			if age, ok := h.Staleness(); ok {
				f.Staleness = &age
			}
			if snap, err := h.Snapshot(); err == nil { // clients start reading here, so include the bucket
				s.FirstSeq = min(s.FirstSeq, snap.First())
				_ = snap.Close()
			}
			if f.Stats = s; err == nil {
				f.Texts, err = textsOf(ctx, h, c.who)
			}
			what = f
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(what)
	if err != nil {
		return nil, err
	}
	return &protocol.Stats{Handle: m.Handle, JSON: text}, nil
}

// textsOf returns the texts that the stream's dictionary has for fields.
func textsOf(ctx context.Context, h *Handle, who *Principal) (map[string][]dictionary.Entry, error) {
	s, err := h.asStore(ctx, who)
	if err != nil {
		return nil, err
	}
	d, err := s.Dictionary(ctx)
	if err != nil {
		return nil, err
	}
	texts := make(map[string][]dictionary.Entry)
	for field, list := range d.Texts() {
		for i := range list {
			texts[field] = append(texts[field], d.Entry(field, uint64(i+1)))
		}
	}
	return h.inVersion(texts), nil
}
