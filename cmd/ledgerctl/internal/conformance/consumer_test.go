package conformance

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/store"
)

// consumeExclusively reads everything with Restart, after a second loop has waited in vain for the name.
func (p program) consumeExclusively() result {
	for _, err := range p.s.Consume(p.ctx, "exclusive", store.ConsumeOptions{}) {
		if err != nil {
			return result{err: err}
		}
		standby, cancel := context.WithCancel(p.ctx)
		for _, err := range p.s.Consume(wait.OnStandby(standby, cancel), "exclusive", store.ConsumeOptions{}) {
			if !errors.Is(err, context.Canceled) {
				p.Errorf("a standby got a step, with the error %v", err)
			}
			break
		}
		cancel()
		break
	}
	all := len(p.model.live())
	parts, err := p.s.Parts(p.ctx)
	p.ok(err)
	for _, part := range parts {
		c, err := part.Consumer(p.ctx, "exclusive")
		p.ok(err)
		end, err := part.Locate(p.ctx, store.Start{End: true})
		p.ok(err)
		p.ok(c.Reset(p.ctx, end))
	}
	restarted := p.s.Consume(p.ctx, "exclusive", store.ConsumeOptions{Restart: true})
	return p.collect(restarted, func(n int) bool { return n < all })
}
