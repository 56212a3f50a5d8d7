package tier

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"example.com/ledger/internal/base/timemath"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// Settings say where the segments of a stream go, and when. They are in its stream.json, and
// hold no credentials.
type Settings struct {
	URL string `json:"url"` // s3://BUCKET/PREFIX or file:///DIRECTORY
	bucket.Options
	// KeepDays is how long the bucket keeps records, by their ts; 0 is for ever.
	KeepDays int `json:"keep_days,omitempty"`
	// Bandwidth bounds uploads, in bytes a second; 0 is no bound.
	Bandwidth int64 `json:"bandwidth,omitempty"`
	// TailSeconds is how often the newest records go up that aren't sealed yet. String stores 5 for 0, so that
	// the bucket of a quiet stream has its records too.
	TailSeconds int `json:"tail_seconds,omitempty"`
	// NoTails makes String store a TailSeconds of 0, which uploads only sealed segments. Decoding sets it.
	NoTails bool `json:"-"`
	// Compress compresses the columns of the segments that are uploaded from now on. Releases without this field refuse
	// the bucket from then on.
	Compress bool `json:"compress,omitempty"`
}

// storedSettings are Settings without their methods.
type storedSettings Settings

// UnmarshalJSON decodes the form that String returns.
func (s *Settings) UnmarshalJSON(b []byte) error {
	err := json.Unmarshal(b, (*storedSettings)(s))
	s.NoTails = s.TailSeconds == 0
	return err
}

// tailSecondsMin bounds the requests that the newest records cost: a few each time. It is also the default.
const tailSecondsMin = 5

// ErrNotTiered: the stream has no settings of a tier.
var ErrNotTiered = errors.New("tier: the stream has no bucket; see ledgerctl tier set")

// SettingsOf returns the settings of a stream. It is ErrNotTiered if it has none.
func SettingsOf(info stream.Info) (Settings, error) {
	var s Settings
	if info.Tier == "" {
		return s, ErrNotTiered
	}
	d := json.NewDecoder(bytes.NewReader([]byte(info.Tier)))
	d.DisallowUnknownFields() // one that isn't obeyed could be a lock
	if err := d.Decode((*storedSettings)(&s)); err != nil {
		return s, fmt.Errorf("%w: %w", bucket.ErrSettings, err)
	}
	s.NoTails = s.TailSeconds == 0
	return s, s.Validate()
}

// Validate returns an error unless the settings can be used. No request is sent.
func (s Settings) Validate() error {
	if s.KeepDays < 0 || s.Bandwidth < 0 {
		return fmt.Errorf("%w: days and bandwidth can't be negative", bucket.ErrSettings)
	}
	if s.TailSeconds != 0 && s.TailSeconds < tailSecondsMin {
		return fmt.Errorf("%w: the tail upload interval must be at least %d s", bucket.ErrSettings, tailSecondsMin)
	}
	_, err := bucket.Open(s.URL, s.Options)
	return err
}

// String is the form in which a stream keeps the settings: pass it to stream.Alter.
func (s Settings) String() string {
	if s.TailSeconds == 0 && !s.NoTails {
		s.TailSeconds = tailSecondsMin
	}
	b, _ := json.Marshal(s) // strings and numbers never fail
	return string(b)
}

// OpenStream returns the Tier of a stream by its own settings. o's Bandwidth of 0 is theirs.
// Errors: ErrNotTiered, bucket.ErrSettings.
func OpenStream(dir string, o Options) (*Tier, Settings, error) {
	info, err := stream.ReadInfo(dir)
	if err != nil {
		return nil, Settings{}, err
	}
	return openWith(dir, info, o)
}

// openWith is OpenStream with the settings of info.
func openWith(dir string, info stream.Info, o Options) (*Tier, Settings, error) {
	s, err := SettingsOf(info)
	if err != nil {
		return nil, s, fmt.Errorf("ledger: %s: %w", dir, err)
	}
	return openSettings(dir, s, o)
}

// openSettings is OpenStream with the settings s.
func openSettings(dir string, s Settings, o Options) (*Tier, Settings, error) {
	b, err := bucket.Open(s.URL, s.Options)
	if err != nil {
		return nil, s, fmt.Errorf("ledger: tier of %s: %w", dir, err)
	}
	if o.Bandwidth == 0 {
		o.Bandwidth = s.Bandwidth
	}
	t, err := Open(dir, b, o)
	if err != nil {
		return nil, s, err
	}
	t.place.URL, t.place.Endpoint = s.URL, s.Endpoint
	t.compressing = s.Compress
	return t, s, nil
}

// Cutoff is the time before which records expire, in a stream's unit. It is the least int64 if none do.
func (s Settings) Cutoff(now time.Time, unit schema.Unit) int64 {
	if s.KeepDays <= 0 {
		return math.MinInt64
	}
	return timemath.DaysBefore(now, s.KeepDays, cmp.Or(unit.PerSecond(), schema.Nanosecond.PerSecond()))
}
