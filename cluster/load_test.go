package cluster

import (
	"testing"
)

func TestLoadIsLightOnlyBetweenBulkAppends(t *testing.T) {
	t.Parallel()
	var l load
	for i, round := range []struct {
		bytes int64
		light bool
	}{{56, false}, {0, false}, {lightBytes, true}, {0, false}, {56, true}, {lightBytes + 1, false}, {56, false},
		{lightBytes + 1, false}, {56, false}, {56, true}} {
		l.bytes = round.bytes
		if got := l.endRound(); got != round.light {
			t.Errorf("round %d of %d bytes: light is %v", i, round.bytes, got)
		}
	}
}
