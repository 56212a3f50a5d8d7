package server

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/wire"
)

// Check is May with the reason for a refusal: ErrAccess, or wire.ErrUnauthorized once the
// credential has been revoked. If role is a set of roles, any one of them is enough.
func (p *Principal) Check(role Role, stream string) error {
	if p.may(role, stream) {
		return nil
	}
	if p.ctx.Err() != nil {
		return fmt.Errorf("%w: revoked", wire.ErrUnauthorized)
	}
	action := "open"
	switch role {
	case RoleRead:
		action = "read"
	case RoleAppend:
		action = "append to"
	case RoleAdmin:
		action = "administer"
	case RoleAppend | RoleAdmin:
		action = "sign"
	}
	return fmt.Errorf("%w: %s may not %s %.256s", ErrAccess, p.name, action, stream)
}

// matchesAll recognizes the patterns that match every stream name.
var matchesAll = lazyregexp.New(`^(\*+\??\**|\?\*+)$`)

// administersAll reports whether the principal is an admin of every possible stream. Asking May
// about the name "*" is not enough: patterns such as "?" and "[^p]*" match that name too.
func (p *Principal) administersAll() bool {
	return slices.ContainsFunc(*p.rules.Load(), func(r rule) bool {
		return r.roles&RoleAdmin != 0 && slices.ContainsFunc(r.globs, matchesAll.MatchString)
	})
}

// ownsConsumer reports whether a consumer is named after the principal. The longest name wins: if
// there is a principal "desk.eu", the consumer "desk.eu.risk" does not belong to "desk".
func (p *Principal) ownsConsumer(consumer string) bool {
	named := strings.HasPrefix(consumer, p.name+".")
	if !named || p.access == nil {
		return named
	}
	p.access.mu.Lock()
	defer p.access.mu.Unlock()
	for i := len(p.name) + 1; i < len(consumer); i++ {
		if consumer[i] == '.' && p.access.rules[consumer[:i]] != nil {
			return false
		}
	}
	return true
}

// A permit is a running request that depends on a role.
type permit struct {
	role   Role
	stream string
	cancel context.CancelCauseFunc
}

// While returns a context that is cancelled when the principal no longer has the role on the
// stream, before Access.Reload returns. The cause is the error of Check. Call stop when done.
func (p *Principal) While(ctx context.Context, role Role, stream string) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	x := &permit{role, stream, cancel}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.permits[x] = struct{}{}
	p.enforce(x)
	return ctx, func() {
		cancel(nil)
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.permits, x)
	}
}

// setRules replaces the principal's rules and ends the requests that they no longer allow.
func (p *Principal) setRules(rules []rule) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rules.Store(&rules)
	for x := range p.permits {
		p.enforce(x)
	}
}

func (p *Principal) enforce(x *permit) {
	if err := p.Check(x.role, x.stream); err != nil {
		x.cancel(err)
	}
}
