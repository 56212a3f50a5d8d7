package cli

// This file says what a standing policy is about to drop: a new one before it is set, and that of a fresh copy.

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// previewTimeout bounds the wait for a server's bucket. A preview must not hold up a change during an outage.
const previewTimeout = 5 * time.Second

// confirmPolicy says what the policy of a change would drop at once. It asks if nobody could correct it in time.
func (a *app) confirmPolicy(ctx context.Context, s *store.Stream, location string, c stream.Change, yes bool) error {
	if c.Retention == nil || c.Retention.IsZero() {
		return nil
	}
	if c.Schema == nil && c.Meanings == nil { // otherwise the change itself may answer the question
		if err := a.checkKeptState(ctx, s, c); err != nil {
			return usagef("the policy is not set, because %w", err)
		}
	}
	a.noteRemovedRules(ctx, s, *c.Retention)
	plan, tiered, err := planChange(ctx, s, location, c)
	if errors.Is(err, stream.ErrOption) {
		return nil // the change itself is refused
	}
	if err != nil {
		a.warnTier("cannot count the records that the policy would drop: %s", printable(oneLine(err)))
		return nil
	}
	if len(plan) == 0 {
		return nil
	}
	effect := planText(plan, *c.Retention, s.Schema().Unit())
	if tiered {
		effect += "; they leave the disk after their upload, and stay readable until they expire in the bucket"
	}
	if !writerRuns(location) {
		a.warnTier("the next writer will drop %s; until then, ledgerctl alter can correct the policy", effect)
		return nil
	}
	a.warnTier("the running writer will at once drop %s", effect)
	if !yes && a.inTerminal && a.errTerminal && !a.ask("change the policy of %s?", location) {
		return errDeclined
	}
	return nil
}

// checkKeptState says which queries outlive the drops of a new policy. It fails if those drops would wait for an
// answer.
func (a *app) checkKeptState(ctx context.Context, s *store.Stream, c stream.Change) error {
	if c.Retention == nil || c.Retention.IsZero() || c.NoState {
		return nil
	}
	described, err := s.Describe(ctx)
	if err != nil || described[0].Config.Tier != "" { // the change reports the error, and a bucket has the records
		return nil
	}
	outlooks, _ := report.KeptQueries(ctx, s.Source()) // without them, a drop that waits raises the alert
	var kept []string
	for _, o := range outlooks {
		if o.Refusal != "" {
			return fmt.Errorf("no record can be dropped while the state of %s cannot be kept: %s; "+
				"ledgerctl alter DIR --no-state gives it up", o.Query, o.Refusal)
		}
		kept = append(kept, o.Query)
	}
	if kept != nil {
		a.note("ledgerctl: retention keeps the state of %s", strings.Join(kept, " and "))
	}
	return nil
}

// noteRemovedRules names the rules that a stream has and its new policy lacks.
func (a *app) noteRemovedRules(ctx context.Context, s *store.Stream, next retention.Policy) {
	described, err := s.Describe(ctx)
	if err != nil { // the change reports it
		return
	}
	kept := strings.Split(policyText(next, s.Schema().Unit()), ", ")
	isKept := func(rule string) bool {
		name, _, _ := strings.Cut(rule, " ")
		return slices.ContainsFunc(kept, func(other string) bool { return strings.HasPrefix(other+" ", name+" ") })
	}
	old := described[0].Config.Retention
	removed := slices.DeleteFunc(strings.Split(policyText(old, s.Schema().Unit()), ", "), isKept)
	if !old.IsZero() && len(removed) > 0 {
		a.note("ledgerctl: retention flags replace the whole policy, so this removes --%s; to keep that, give it too",
			strings.Join(removed, ", --"))
	}
}

// planChange returns the segments of all partitions that a writer would drop right after the change.
func planChange(ctx context.Context, s *store.Stream, location string,
	c stream.Change) (plan []retention.Dropped, tiered bool, err error) {
	described, err := s.Describe(ctx)
	if err != nil {
		return nil, false, err
	}
	now, p := described[0].Config, *c.Retention
	if err := now.Compaction.CheckSettings(p, ""); err != nil {
		return nil, false, err
	}
	tiered = !slices.ContainsFunc(described, func(d store.Description) bool { return d.Config.Tier == "" })
	switch {
	case !tiered && seals(c, now):
		plan, err = planAfterSeal(ctx, s, described, p)
	case connect.IsRemote(location):
		if tiered {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, previewTimeout)
			defer cancel()
		}
		var plans [][]retention.Dropped
		plans, err = s.Retain(ctx, p, true)
		plan = slices.Concat(plans...)
	default:
		plan, _, err = planOnDisk(location, &p)
	}
	return plan, tiered, err
}

// seals reports whether a change seals the active segment, which retention can then drop too.
func seals(c stream.Change, now store.Config) bool {
	fewerJournals := c.Journals != nil && *c.Journals < now.Journals
	return c.Schema != nil || fewerJournals || replaces(c.Capacity, now.Capacity) ||
		replaces(c.Durability, now.Durability) || replaces(c.Layout, now.Layout)
}

func replaces[T comparable](next *T, now T) bool { return next != nil && *next != now }

func planAfterSeal(ctx context.Context, s *store.Stream, described []store.Description,
	p retention.Policy) (plan []retention.Dropped, _ error) {
	lists, err := s.Segments(ctx)
	if err != nil {
		return nil, err
	}
	for i, d := range described {
		list := slices.DeleteFunc(lists[i], func(g stream.SegmentInfo) bool { return g.Count == 0 })
		for k := range list {
			list[k].State = "sealed"
		}
		plan = append(plan, host.SelectUnheld(list, d.Stats.Consumers, p, time.Now(), s.Schema().Unit())...)
	}
	return plan, nil
}

// planOnDisk returns what a policy selects in a local stream or set, without asking a bucket. For nil it takes the
// standing policy. The settings are those of the last partition that loses anything.
func planOnDisk(location string, p *retention.Policy) (plan []retention.Dropped, info stream.Info, _ error) {
	dirs, err := tierDirs(location)
	if err != nil {
		return nil, info, err
	}
	for _, dir := range dirs {
		err := readTierDir(dir, nil, func(r *stream.Reader) error {
			policy := r.Info().Retention
			if p != nil {
				policy = *p
			}
			if policy.IsZero() {
				return nil
			}
			more, err := host.PlanRetention(r, policy, time.Now())
			if len(more) > 0 {
				plan, info = append(plan, more...), r.Info()
			}
			return err
		})
		if err != nil {
			return nil, info, err
		}
	}
	return plan, info, nil
}

// writerRuns reports whether a process applies the stream's policy now: one that has it open, or a server of the
// directory above.
func writerRuns(location string) bool {
	if connect.IsRemote(location) {
		return true
	}
	dir, _ := filepath.Abs(location) // the stream has been opened by this path
	target, _ := filepath.EvalSymlinks(dir)
	for _, root := range []string{filepath.Dir(dir), filepath.Dir(target)} {
		if isPartitions(root) {
			root = filepath.Dir(root)
		}
		if disk.Served(root) {
			return true
		}
	}
	lock, err := disk.Briefly().Lock(dir)
	if err == nil {
		_ = lock.Close() // nothing was written through it
	}
	return errors.Is(err, stream.ErrLocked)
}

// notePolicyOfCopy names the records of a restored or migrated stream that its policy will drop.
func (a *app) notePolicyOfCopy(dir string) {
	plan, info, err := planOnDisk(dir, nil)
	if err != nil {
		a.note("cannot tell what the retention policy of %s will drop: %s", dir, oneLine(err))
	}
	if len(plan) == 0 {
		return
	}
	when := "as soon as a writer opens it"
	if info.Tier != "" {
		when = "from the disk after tier adopt, for good if they have expired in the bucket"
	}
	remedy := "ledgerctl alter " + dir + " --keep-all"
	if info.Evidence {
		remedy += " --evidence-key FILE"
	}
	a.note("warning: the retention policy of %s will drop, %s, %s", dir, when,
		planText(plan, info.Retention, info.Schema.Unit()))
	a.note("to keep them when you put this copy into service, first run %s", remedy)
}

// previewWithoutBucket says what the policy would delete once no bucket receives the records. It reports whether
// there are any.
func (a *app) previewWithoutBucket(location string) (deletes bool) {
	plan, info, _ := planOnDisk(location, nil) // the change reports a stream that cannot be read
	if len(plan) == 0 || info.Tier == "" {
		return false
	}
	a.warnTier("without a bucket, a writer will at once drop %s", planText(plan, info.Retention, info.Schema.Unit()))
	return true
}

// planText describes segments that are not yet dropped, and the rules that select them.
func planText(plan []retention.Dropped, p retention.Policy, u schema.Unit) string {
	var records uint64
	var rules []string
	oldest, newest := plan[0].MinTime, plan[0].MaxTime
	for _, d := range plan {
		records += d.Records()
		oldest, newest = min(oldest, d.MinTime), max(newest, d.MaxTime)
		if rule := ruleInWords(d.Reason, p, u); !slices.Contains(rules, rule) {
			rules = append(rules, rule)
		}
	}
	return fmt.Sprintf("%s from %s to %s: %s", plural(records, "record"), units.AppendTime(nil, oldest, u),
		units.AppendTime(nil, newest, u), strings.Join(rules, ", and "))
}

// ruleInWords spells out one rule of a policy, so that 6m is not taken for six months.
func ruleInWords(rule string, p retention.Policy, u schema.Unit) string {
	flag := "--" + rule
	switch {
	case rule == retention.ReasonBeforeTime && p.BeforeTime != nil:
		return fmt.Sprintf("%s keeps the records from %s on", flag, units.AppendTime(nil, *p.BeforeTime, u))
	case rule == retention.ReasonBeforeSeq:
		return fmt.Sprintf("%s keeps the records from number %d on", flag, p.BeforeSeq)
	case rule == retention.ReasonKeepRecords:
		return flag + " keeps the newest " + plural(p.KeepRecords, "record")
	case rule == retention.ReasonMaxBytes:
		return flag + " keeps the newest " + units.FormatSize(p.MaxBytes)
	case rule == retention.ReasonMaxAge:
		return flag + " keeps records for " + durationInWords(p.MaxAge)
	case rule == retention.ReasonMaxWriteAge:
		return flag + " keeps segments for " + durationInWords(p.MaxWriteAge) + " after their seal"
	case rule == retention.ReasonConsumed:
		return flag + " keeps only what a consumer has not read"
	}
	return flag
}

// durationInWords uses the largest unit of which d is a whole number.
func durationInWords(d time.Duration) string {
	sizes := []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second, time.Millisecond}
	for i, name := range []string{"day", "hour", "minute", "second", "millisecond"} {
		if d%sizes[i] == 0 {
			return plural(uint64(d/sizes[i]), name)
		}
	}
	return plural(uint64(d), "nanosecond")
}
