package state

import (
	"encoding/json"
	"fmt"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// Why a command about a bucket did nothing.
var (
	ErrTierChanged = disk.Sentinel("state: the tier has changed; retry", stream.ErrBusy)
	ErrNotUploaded = disk.Sentinel("state: the records are not in the bucket yet", stream.ErrBusy)
)

// A Tier is what the log says about a stream's bucket.
type Tier struct {
	Settings string `json:"settings,omitempty"` // as in stream.Info; "" if there is no bucket
	// Generation counts the changes of Settings. A command that a leader prepared under other
	// settings is refused.
	Generation uint64        `json:"generation,omitempty"`
	Uploaded   uint64        `json:"uploaded,omitempty"` // the bucket has the records below
	Floor      uint64        `json:"floor,omitempty"`    // records below may be deleted from the bucket
	Previous   tierapi.Owner `json:"previous,omitzero"`  // see tierapi.Cut
}

// NewTier is the body of command.SetTier.
type NewTier struct {
	Settings string `json:"settings"`
	// Same says that the settings name the bucket of generation From, so that its progress still counts.
	Same bool   `json:"same,omitempty"`
	From uint64 `json:"from,omitempty"`
}

// Progress is the body of command.Uploaded and command.Expire.
type Progress struct {
	Generation uint64 `json:"generation"`
	Below      uint64 `json:"below"`
	// Back lowers the floor to Below, because the settings keep records that have expired. It needs LevelReinstated.
	Back bool `json:"back,omitempty"`
}

// Active returns the generation if there is a bucket, and otherwise 0.
func (t Tier) Active() uint64 {
	if t.Settings == "" {
		return 0
	}
	return t.Generation
}

// setTier changes the bucket of a stream, or of every member of its set.
func (s *Stream) setTier(body []byte) error {
	var x NewTier
	err := json.Unmarshal(body, &x)
	if err == nil && x.Settings != "" {
		err = json.Unmarshal([]byte(x.Settings), &struct{}{})
	}
	if err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	same := x.Same && x.From == s.Tier.Generation
	for _, st := range s.Group() {
		next := Tier{Settings: x.Settings, Generation: st.Tier.Generation + 1, Previous: st.Tier.Previous}
		if same {
			next.Uploaded = st.Tier.Uploaded
		}
		st.Tier = next
	}
	return nil
}

// advance applies command.Uploaded or command.Expire. Neither number decreases, unless Progress.Back is set.
func (s *Stream) advance(c command.Command) error {
	var p Progress
	if err := json.Unmarshal(c.Body, &p); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	switch t := &s.Tier; {
	case t.Settings == "" || p.Generation != t.Generation:
		return ErrTierChanged
	case p.Below > s.Next:
		return fmt.Errorf("%w: %d is after the stream's end", stream.ErrRange, p.Below)
	case c.Kind == command.Uploaded:
		t.Uploaded = max(t.Uploaded, p.Below)
	case p.Back:
		t.Floor = min(t.Floor, p.Below)
	case !s.Carried.Reach.allows(0, p.Below):
		return ErrNotCarried
	default:
		t.Floor = max(t.Floor, p.Below)
	}
	return nil
}

// mayDrop refuses a drop of records that consumers hold, or that the bucket or the kept state must have and may not.
func (s *Stream) mayDrop(d Dropped) error {
	switch {
	case d.To > s.Kept(false):
		return ErrHeld // since the leader chose them
	case d.Tier != s.Tier.Active():
		return ErrTierChanged
	case d.Tier != 0 && d.To > s.Tier.Uploaded:
		return ErrNotUploaded
	case d.Tier == 0 && !s.Carried.Reach.allows(d.From, d.To):
		return ErrNotCarried
	}
	return nil
}
