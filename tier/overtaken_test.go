package tier

import (
	"context"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// An overtakenTier lets another call run between a choice of segments and its confirmation.
type overtakenTier struct {
	stream.Tier
	before chan func()
}

func (o overtakenTier) Confirm(ctx context.Context, chosen []retention.Dropped) ([]retention.Dropped, error) {
	select {
	case other := <-o.before:
		other()
	default:
	}
	return o.Tier.Confirm(ctx, chosen)
}

func TestRetentionThatIsOvertakenDropsTheRest(t *testing.T) {
	dir, before := newStream(t, 32), make(chan func(), 1)
	tr := openTier(t, dir, new(storetest.Memory), Options{})
	s, err := stream.Open(dir, stream.OpenOptions{Tier: func(s *stream.Stream, old stream.Tier) (stream.Tier, error) {
		attached, err := attach(t, tr).Tier(s, old)
		return overtakenTier{attached, before}, err
	}})
	noError(t, err)
	t.Cleanup(func() { noError(t, s.Close()) })
	noError(t, errorOf(s.Alter(stream.Change{Tier: new(`{"url": "s3://bucket"}`)})), errorOf(tr.Upload(t.Context())))

	before <- func() { noError(t, errorOf(s.Retain(retention.Policy{BeforeSeq: 8}, false))) }
	dropped, err := s.Retain(retention.Policy{BeforeSeq: 24}, false)
	if err != nil || len(dropped) != 2 || dropped[0].First != 8 {
		t.Errorf("dropped %+v, %v; want the segments from 8 to 24", dropped, err)
	}
}
