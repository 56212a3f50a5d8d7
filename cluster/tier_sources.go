package cluster

import (
	"context"
	"encoding/json"

	"example.com/ledger/internal/tierapi"
)

// shipOther implements tierapi.Cut.ShipOther.
func (j *tierJob) shipOther(ctx context.Context, id [16]byte) {
	for _, l := range j.e.catalog.where(func(l *listed) bool { return l.id == id }) {
		var schedule tierapi.Schedule
		_ = json.Unmarshal([]byte(l.tier.Settings), &schedule) // a stream without a bucket has no tail
		if schedule.TailSeconds == 0 {
			continue
		}
		if other, err := j.owner.job(j.e, l); err == nil {
			_ = other.shipTail(ctx) // its own worker meets the same error, and reports it
		}
	}
}
