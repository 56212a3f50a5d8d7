package stream

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
)

// tierSettings returns the settings of a tier in their one form. The engine reads no more of
// them than that they are an object.
func tierSettings(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	var b bytes.Buffer
	if err := json.Compact(&b, []byte(s)); err != nil || b.Bytes()[0] != '{' {
		return "", fmt.Errorf("%w: the tier settings are not a JSON object", ErrOption)
	}
	return b.String(), nil
}

// A Tier keeps the sealed segments of an open stream in a bucket, too. Package tier has one:
// see OpenOptions.Tier. Any number of goroutines may call it.
type Tier interface {
	Remote
	// Confirm returns those of the chosen segments that are in the bucket for certain.
	// Nothing else is dropped. It may take its time.
	Confirm(ctx context.Context, chosen []retention.Dropped) ([]retention.Dropped, error)
	// Stats returns the figures, without asking the bucket.
	Stats() TierStats
	// Close ends the work in the background, and returns when it has ended.
	Close() error
}

// TierStats are the figures of a Tier.
type TierStats struct {
	EndSeq   Seq       // the bucket has the records below
	SafeSeq  Seq       // the same, with records that aren't sealed yet: what a lost machine leaves
	SafeAt   time.Time // when that was so; zero where the newest records aren't uploaded
	Uploaded int64     // bytes, since the stream was opened
	Failures uint64    // uploads, drops and expiries that failed since, and were tried again
	Waiting  time.Time // since when a sealed segment waits to be uploaded; zero if none does
	Fenced   bool      // another copy of the stream owns the bucket: nothing is uploaded or dropped
	Forked   bool      // the bucket has other records under the same numbers: likewise

	Expired    uint64 `json:",omitempty"` // records that expired in the bucket, since the stream was opened
	Reinstated uint64 `json:",omitempty"` // expired records that came back, because the setting keeps them
	ExpiryHeld string `json:",omitempty"` // what held back the last expiry; "" if nothing did

	Requests   []TierRequests // since the stream was opened
	CacheBytes int64          // of columns that were read from the bucket, and are kept
	Misses     uint64         // ranges that were fetched, as the cache didn't have them
}

// TierRequests are the requests to a bucket that ended alike.
type TierRequests struct {
	Op     string // "put", "get", "head", "list" or "delete"
	Code   string // "ok", or in a word what went wrong
	Count  uint64
	Time   time.Duration                 // of all together
	Within [len(TierRequestTimes)]uint64 // how many took at most the time at the same place
}

// TierRequestTimes are the times by which requests are counted.
var TierRequestTimes = [...]time.Duration{10 * time.Millisecond, 30 * time.Millisecond, 100 * time.Millisecond,
	300 * time.Millisecond, time.Second, 3 * time.Second, 10 * time.Second, 30 * time.Second}

// remoteOf is where a snapshot finds what isn't here.
func (s *Stream) remoteOf(o ReadOptions) Remote {
	if t := s.attached.tier.current.Load(); o.Remote == nil && t != nil {
		return *t
	}
	return o.Remote
}

// retainTiered is Retain of a tiered stream. No lock is held while others are asked.
func (s *Stream) retainTiered(p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	chosen, err := s.retain(p, true, nil)
	if err != nil || len(chosen) == 0 {
		return nil, err
	}
	if s.replica && dryRun { // its cluster asks the bucket
		return chosen, nil
	}
	var sure []retention.Dropped
	if t := s.attached.tier.current.Load(); t != nil {
		if sure, err = (*t).Confirm(orBackground(s.ctx), chosen); err != nil {
			if s.isOvertaken(p, chosen) {
				return s.retainTiered(p, dryRun)
			}
			return nil, fmt.Errorf("nothing is dropped that isn't confirmed: %w", err)
		}
	}
	if n := len(chosen) - len(sure); n > 0 {
		s.emit(Event{Kind: EventHeld, From: Seq(chosen[0].First), To: Seq(chosen[len(chosen)-1].End),
			Err: fmt.Errorf("%d segments that retention would drop aren't confirmed to be in the bucket", n)})
	}
	if dryRun || len(sure) == 0 {
		return sure, nil
	}
	return s.retain(p, false, sure)
}

// isOvertaken reports whether the policy no longer chooses the first of some segments. That happens when another call
// drops the segment while the bucket is asked, and the confirmation then fails for its missing file.
func (s *Stream) isOvertaken(p retention.Policy, chosen []retention.Dropped) bool {
	again, err := s.retain(p, true, nil)
	return err == nil && (len(again) == 0 || again[0].First > chosen[0].First)
}

// confirmed takes out of a choice what isn't in sure, on a tiered stream.
func (s *Stream) confirmed(chosen, sure []retention.Dropped) []retention.Dropped {
	s.mu.Lock()
	tier := s.info.Tier
	s.mu.Unlock()
	if tier == "" {
		return chosen
	}
	ends := make(map[uint64]uint64, len(sure))
	for _, d := range sure {
		ends[d.First] = d.End
	}
	return slices.DeleteFunc(slices.Clone(chosen), func(d retention.Dropped) bool { return ends[d.First] != d.End })
}

// dropReason begins the reason of what retention drops.
func dropReason(tiered bool) string {
	if tiered {
		return metafile.ReasonTiered
	}
	return metafile.ReasonRetention
}
