package cli

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"

	"example.com/ledger/cluster"
	"example.com/ledger/control"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// setTier sets the tier of a stream or of all partitions. Settings without a URL turn it off.
func (a *app) setTier(ctx context.Context, location string, s tier.Settings, yes bool) error {
	dirs, err := tierDirs(location)
	if err != nil {
		return err
	}
	if err := a.refuseReplicaKey(dirs[0]); err != nil {
		return err
	}
	replicated := isReplica(dirs[0])
	if set := filepath.Join(location, ".."); isPartitions(set) && !replicated {
		a.warnTier("%s is one partition, and a set can only be restored from one bucket; run tier set on %s",
			location, set)
	}
	afresh, err := a.prepareBucket(ctx, location, dirs, s, yes)
	if err != nil {
		return err
	}
	strands, err := a.previewStranded(ctx, location, dirs, s)
	if err != nil {
		return err
	}
	loses := a.previewExpiry(ctx, dirs, s) || strands
	if s.URL == "" && a.previewWithoutBucket(location) {
		loses = true
	}
	if loses && !yes && a.inTerminal && a.errTerminal && !a.ask("change the tier of %s?", location) {
		return errDeclined
	}
	raised := false
	for _, dir := range dirs {
		old := tier.NoteKeepDays(dir)
		raised = raised || raises(old, s.KeepDays)
	}
	text := ""
	if s.URL != "" {
		text = s.String()
	}
	if replicated {
		_, err = cluster.RequestTier(ctx, location,
			cluster.TierRequest{Action: cluster.SetTier, Settings: text, Afresh: len(afresh) > 0})
	} else {
		err = a.alterTiers(ctx, dirs, text)
	}
	for _, dir := range dirs {
		if err == nil && text != "" {
			err = tier.Remember(dir, slices.Contains(afresh, dir))
		}
	}
	switch {
	case err != nil:
		return err
	case text == "":
		a.note("%s has no bucket any more; retention now deletes records without uploading them", location)
		return nil
	case replicated:
		a.note("%s: the leader uploads sealed segments; every node needs access to the bucket", location)
	default:
		a.note("%s: records go to the bucket with ledgerctl tier upload, or while ledgerctl serve runs",
			location)
	}
	return a.applyKeepDays(ctx, location, raised)
}

// previewStranded warns of the records that s strands.
func (a *app) previewStranded(ctx context.Context, location string, dirs []string,
	s tier.Settings) (strands bool, err error) {
	for _, dir := range dirs {
		old, ranges, err := strandedBy(ctx, dir, s)
		if err != nil {
			return false, err
		}
		for _, r := range ranges {
			strands = true
			a.warnTier("%s: this strands %s, %s, moved to %s; unless they have expired, "+
				"ledgerctl tier set %s %s makes them readable again", dir, plural(uint64(r.To-r.From), "record"),
				seqRange(uint64(r.From), uint64(r.To)), old.URL, location, bucketArguments(old, s))
		}
	}
	return strands, nil
}

// prepareBucket probes the bucket of s. If that has lost what was stored in it, the user must confirm first, and
// the result has the streams that start afresh.
func (a *app) prepareBucket(ctx context.Context, location string, dirs []string, s tier.Settings,
	yes bool) (afresh []string, err error) {
	if s.URL == "" {
		return nil, nil
	}
	var missing error
	for _, dir := range dirs {
		err := tier.Recognize(ctx, dir, s)
		if errors.Is(err, tier.ErrUnavailable) {
			afresh, missing = append(afresh, dir), err
		} else if err != nil {
			return nil, err
		}
	}
	if missing != nil && !yes {
		return nil, missing
	}
	if missing != nil {
		a.warnTier("%s starts a new archive in %s; what was stored there before is not part of it", location, s.URL)
	}
	b, err := bucket.Open(s.URL, s.Options)
	if err != nil {
		return nil, err
	}
	return afresh, bucket.Probe(ctx, b)
}

// alterTiers opens all streams before it changes one, so that a locked partition changes nothing.
func (a *app) alterTiers(ctx context.Context, dirs []string, text string) (err error) {
	var streams []*control.Stream
	defer func() {
		for _, st := range streams {
			err = errors.Join(err, st.Close())
		}
	}()
	for _, dir := range dirs {
		st, err := control.Open(ctx, dir, a.writerOptions())
		if err != nil {
			return err
		}
		streams = append(streams, st)
		if here := st.Here(); here != nil {
			a.noteRecovery(here.Report())
		}
	}
	for _, st := range streams {
		if _, err := st.Alter(stream.Change{Tier: &text}); err != nil {
			return err
		}
	}
	return nil
}

// strandedBy returns a stream's tier, and the tiered ranges that the bucket of next lacks. It does
// not contact the old bucket, which may be gone.
func strandedBy(ctx context.Context, dir string,
	next tier.Settings) (old tier.Settings, ranges []stream.Range, err error) {
	var tiered []stream.DroppedError
	err = readTierDir(dir, nil, func(r *stream.Reader) error {
		_ = json.Unmarshal([]byte(r.Info().Tier), &old) // invalid settings must remain replaceable
		snap, err := r.Snapshot()
		if err != nil {
			return err
		}
		tiered = snap.Tiered()
		return snap.Close()
	})
	if err != nil || len(tiered) == 0 || old.URL == "" || old.SameBucket(next) {
		return old, nil, err
	}
	has, err := bucketStatus(ctx, dir, next)
	for _, d := range tiered {
		below := stream.Range{From: d.From, To: min(d.To, has.First)}
		above := stream.Range{From: max(d.From, has.End), To: d.To}
		for _, r := range []stream.Range{below, above} {
			if n := len(ranges); r.From < r.To && n > 0 && ranges[n-1].To == r.From {
				ranges[n-1].To = r.To
			} else if r.From < r.To {
				ranges = append(ranges, r)
			}
		}
	}
	return old, ranges, err
}

// bucketStatus returns what the bucket of s has of the stream in dir.
func bucketStatus(ctx context.Context, dir string, s tier.Settings) (tier.Status, error) {
	if s.URL == "" {
		return tier.Status{}, nil
	}
	b, err := bucket.Open(s.URL, s.Options)
	if err != nil {
		return tier.Status{}, err
	}
	t, err := tier.Open(dir, b, tier.Options{})
	if err != nil {
		return tier.Status{}, err
	}
	status, err := t.Status(ctx)
	if errors.Is(err, tier.ErrUnavailable) {
		return tier.Status{}, nil
	}
	return status, err
}

// bucketArguments returns the arguments of tier set that locate the bucket of s, for a stream that has the present one.
func bucketArguments(s, present tier.Settings) string {
	text := s.URL
	if s.Endpoint != "" {
		text += " --endpoint " + s.Endpoint
	} else if s.URL == present.URL { // the present endpoint would stay
		text += " --endpoint="
	}
	if s.Region != "" {
		text += " --region " + s.Region
	}
	if s.PathStyle {
		text += " --path-style"
	}
	return text
}

// keepUnnamed returns s with the present settings of the stream or set in place of those whose flags are not named, if
// the bucket stays the same. A user who adds one setting would otherwise lose a lock or the encryption.
func keepUnnamed(location string, s tier.Settings, named func(flag string) bool) tier.Settings {
	if isPartitions(location) {
		location = partition.Dir(location, 0)
	}
	info, _ := stream.ReadInfo(location) // setTier reports the error
	old, _ := tier.SettingsOf(info)      // missing or invalid settings must remain replaceable
	next := s
	keep(&next.Endpoint, old.Endpoint, named("endpoint"))
	if !next.SameBucket(old) {
		return s
	}
	keep(&next.Region, old.Region, named("region"))
	keep(&next.PathStyle, old.PathStyle, named("path-style"))
	keep(&next.SSE, old.SSE, named("sse"))
	keep(&next.LockMode, old.LockMode, named("lock"))
	keep(&next.LockDays, old.LockDays, named("lock-days") || next.LockMode == "")
	keep(&next.LegalHold, old.LegalHold, named("legal-hold"))
	keep(&next.KeepDays, old.KeepDays, named("keep-days"))
	keep(&next.Bandwidth, old.Bandwidth, named("bandwidth"))
	keep(&next.TailSeconds, old.TailSeconds, named("tail-every"))
	keep(&next.NoTails, old.NoTails, named("tail-every"))
	keep(&next.Compress, old.Compress, named("compress"))
	return next
}

func keep[T any](setting *T, old T, named bool) {
	if !named {
		*setting = old
	}
}
