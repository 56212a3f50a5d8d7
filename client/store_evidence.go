package client

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/stream"
)

// Evidence implements evidencecall.Runner. Package store/audit is the API.
func (p *part) Evidence(ctx context.Context, e evidencecall.Request) (a evidencecall.Response, err error) {
	r := p.read(wirecall.OpEvidence)
	r.Evidence = &e
	if e.Do == evidencecall.NewGeneration { // a retry would start another one
		err = p.d.attempt(ctx, func(l *link) error {
			err := l.invoke(ctx, r, into(&a))
			if errors.Is(err, errLost) || errors.Is(err, ErrFateUnknown) {
				return finalError{fmt.Errorf("%w: %w", errChangeUnknown, err)}
			}
			return err
		})
	} else {
		err = p.d.do(ctx, r, 0, &a)
	}
	if errors.Is(err, stream.ErrOption) && strings.Contains(err.Error(), `unknown field "evidence"`) {
		err = fmt.Errorf("tamper evidence of %s: %w", p.name, errLegacy) // released servers have no code for this
	}
	a.Remote = true
	return a, err
}
