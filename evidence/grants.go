package evidence

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
)

// The files of a stream are not signed, so anyone who can write to the disk can make them say that records were
// deleted or tiered, that the schema has changed, or that a policy deletes everything. This file answers whether
// the key's holder has authorized such a state. Both the signer and Verify ask it.

// A grant is an audit entry that authorizes a change to what readers get.
type grant struct {
	index int64
	Entry
}

// grants are in the order of their entries. An intent counts unless it was cancelled: a copy of the log may end
// before the outcome.
type grants []grant

// with returns the grants after the audit entry with that index.
func (g grants) with(index int64, e Entry) grants {
	switch e.Kind {
	case KindStart:
		if e.Settings == nil || e.Settings.Tier == "" {
			return g
		}
		// Records may have been tiered before. A baseline lists them; see limitStart for a log without one.
		e = Entry{Kind: KindTier, Ranges: []Range{{0, math.MaxUint64}}}
	case KindBaseline:
		g = g.without(0)
	case KindAlter, KindDelete, KindTier, KindGap, KindRepair:
	default:
		return g
	}
	return append(g, grant{index, e})
}

// reinstated returns the grants after expired records have come back by the intent with that index. The expiries
// before it explain their absence no more, and they may be only in the bucket. Unlike other intents it counts only
// once it is completed, because it withdraws a permission.
func (g grants) reinstated(index int64, intent Entry) grants {
	var back journal.Ranges
	for _, r := range intent.Ranges {
		back = back.Add(r.From, r.To)
	}
	next := slices.Clone(g) // a draft shares them with its tree
	for i, x := range next {
		if x.index > index || x.Kind != KindDelete || !strings.HasSuffix(x.Reason, expiryReason) {
			continue
		}
		next[i].Ranges = nil
		for _, r := range x.Ranges {
			for _, gone := range back.Gaps(r.From, r.To) {
				next[i].Ranges = append(next[i].Ranges, Range{gone.From, gone.To})
			}
		}
	}
	intent.Kind = KindTier
	return append(next, grant{index, intent})
}

// limitStart says that the stream ended at or before end when the generation started. Signers of release d54550d
// log no baseline, and this is all that is known about the records that had been tiered by then.
func (g grants) limitStart(end uint64) {
	if len(g) > 0 && g[0].index == 0 {
		g[0].Ranges[0].To = min(g[0].Ranges[0].To, end)
	}
}

func (g grants) without(index int64) grants {
	return slices.DeleteFunc(g, func(x grant) bool { return x.index == index })
}

// ranges returns the records that the grants name for which include is true.
func (g grants) ranges(include func(Entry) bool) journal.Ranges {
	var all []journal.Range
	for _, x := range g {
		if !include(x.Entry) {
			continue
		}
		for _, r := range x.Ranges {
			all = append(all, journal.Range{From: r.From, To: r.To})
		}
	}
	return journal.Union(all)
}

func isRemoval(e Entry) bool {
	return e.Kind == KindDelete || e.Kind == KindGap || e.Kind == KindRepair
}

// removed returns the records that may be missing.
func (g grants) removed() journal.Ranges { return g.ranges(isRemoval) }

// tiered returns the records that may be only in a bucket.
func (g grants) tiered() journal.Ranges {
	return g.ranges(func(e Entry) bool { return e.Kind == KindTier || e.Kind == KindBaseline })
}

// allowsVersion reports whether an alteration announced the newest version of h.
func (g grants) allowsVersion(h *schema.History) bool {
	return slices.ContainsFunc(g, func(x grant) bool {
		switch {
		case x.Kind != KindAlter || x.Settings == nil:
			return false
		case x.Schemas != nil:
			return x.Schemas.Extends(h)
		}
		// Signers of release d54550d announce only the visible fields.
		return x.Settings.SchemaVersion == h.Len() && x.Settings.Schema == h.Newest().Schema.String()
	})
}

// checkVersions returns an ErrTampered unless an alteration announced each version after the first signed ones.
// Such a version renames or hides the fields of older records too.
func (g grants) checkVersions(h *schema.History, signed int) error {
	for n := signed + 1; n <= h.Len(); n++ {
		if !g.allowsVersion(h.Prefix(n)) {
			return tampered("version %d of the schema was added without an entry in the audit log", n)
		}
	}
	return nil
}

// deletionRules describe the settings under which a writer deletes records by itself. Each returns "" if its
// setting deletes nothing, as in a copy that has dropped its policy and its bucket.
var deletionRules = []func(*Settings) string{
	func(s *Settings) string {
		if s.Retention.IsZero() {
			return ""
		}
		text, _ := json.Marshal(s.Retention) // numbers cannot fail
		return fmt.Sprintf("the retention policy %s", text)
	},
	func(s *Settings) string {
		if s.Retention.IsZero() || s.Tier != "" {
			return ""
		}
		return "a retention policy without a bucket"
	},
	func(s *Settings) string {
		var tier struct {
			KeepDays int `json:"keep_days"`
		}
		if json.Unmarshal([]byte(s.Tier), &tier) != nil || tier.KeepDays == 0 {
			return ""
		}
		return fmt.Sprintf("a bucket that keeps records for %d days", tier.KeepDays)
	},
}

// checkDeletionRules returns an ErrTampered if an intent would apply a rule that only stream.json has, or would
// carry it into the audit log. An alteration that replaces the rule is the remedy.
func (d *draft) checkDeletionRules(intent Entry) error {
	a, now := &d.t.audit, settingsOf(d.l.src.Info())
	if len(a.schemas) == 0 { // this frame has the baseline
		return nil
	}
	if intent.Kind == KindState { // it applies no rule, and precedes the rest of an alteration that may be the remedy
		return nil
	}
	authorized := []*Settings{a.settings}
	for _, e := range a.open {
		authorized = append(authorized, e.Settings)
	}
	for _, describe := range deletionRules {
		rule := describe(now)
		has := func(s *Settings) bool { return s != nil && describe(s) == rule }
		replaced := intent.Kind == KindAlter && !has(intent.Settings)
		if rule != "" && !replaced && !slices.ContainsFunc(authorized, has) {
			return tampered("the stream has %s, which the audit log does not authorize; remove or replace that "+
				"setting with the key", rule)
		}
	}
	return nil
}
