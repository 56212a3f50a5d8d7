package report

import (
	"context"
	"math"

	"example.com/ledger/internal/format/roles"
)

// check examines a request and its stream before the query reads its records. Each check refuses, or passes.
func (x *execution) check(ctx context.Context, d Definition) error {
	readsRoles := d.takes != anyRecords
	checks := []struct {
		applies bool
		run     func() error
	}{
		{readsRoles, func() error { return x.checkRetired(roles.Symbol) }},
		{readsRoles, x.checkRivals},
		{true, func() error { return x.checkRange(ctx) }},
		{true, func() error { return x.checkWords(ctx, math.MaxUint64) }},
		{true, func() error { return x.checkFillKinds(ctx, d) }},
	}
	for _, c := range checks {
		if !c.applies {
			continue
		}
		if err := c.run(); err != nil {
			return err
		}
	}
	return nil
}
