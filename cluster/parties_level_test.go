package cluster

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

// A node of release 11 refuses the roles of parties, so its state would differ from that of the others.
func TestRolesOfPartiesNeedTheirLevel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	buyer := &schema.Meanings{Roles: map[string]string{"buyer": "n"}}
	for _, level := range []uint32{state.LevelPassNulls, state.LevelParties} {
		b := newBenchWith(t, 1, nil, func(o *Options) { o.level = level })
		b.ok(b.leader().Create(b.ctx, "plain", StreamOptions{Schema: orders, Capacity: 16}))
		created := b.leader().Create(b.ctx, "stated", StreamOptions{Schema: orders, Capacity: 16, Meanings: buyer})
		plain := b.leader().Pin("plain", [16]byte{})
		altered := plain.AlterSchemaWith(b.ctx, schema.Change{}, AlterOptions{Meanings: buyer})
		if level == state.LevelParties {
			b.ok(errors.Join(created, altered))
			continue
		}
		for _, err := range []error{created, altered} {
			if err == nil || !strings.Contains(err.Error(), "level 17") {
				t.Errorf("at level %d: %v", level, err)
			}
		}
	}
}
