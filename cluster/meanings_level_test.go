package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
)

// A node of an earlier release refuses these meanings, so its state would differ from that of the others.
func TestMeaningsNeedTheirLevel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	cases := []struct {
		meanings schema.Meanings
		level    uint32
	}{
		{schema.Meanings{Roles: map[string]string{"buyer": "n"}}, state.LevelParties},
		{schema.Meanings{Roles: map[string]string{"tif": ""}}, state.LevelReadings},
		{schema.Meanings{Holds: schema.HoldsTable}, state.LevelReadings},
	}
	for _, level := range []uint32{state.LevelPassNulls, state.LevelParties, state.LevelReadings} {
		b := newBenchWith(t, 1, nil, func(o *Options) { o.level = level })
		for i, c := range cases {
			plain, stated := fmt.Sprint("plain", i), fmt.Sprint("stated", i)
			b.ok(b.leader().Create(b.ctx, plain, StreamOptions{Schema: orders, Capacity: 16}))
			created := b.leader().Create(b.ctx, stated, StreamOptions{Schema: orders, Capacity: 16, Meanings: &c.meanings})
			pinned := b.leader().Pin(plain, [16]byte{})
			altered := pinned.AlterSchemaWith(b.ctx, schema.Change{}, AlterOptions{Meanings: &c.meanings})
			if level >= c.level {
				b.ok(errors.Join(created, altered))
				continue
			}
			for _, err := range []error{created, altered} {
				if err == nil || !strings.Contains(err.Error(), fmt.Sprint("level ", c.level)) {
					t.Errorf("%+v at level %d: %v", c.meanings, level, err)
				}
			}
		}
	}
}
