package server

import (
	"iter"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// A producer reads its stream to check a key, and to find its place after a restart. Its orders wait for those lookups,
// so they have a lane of their own. The server knows them by their form. So the lane serves the clients of all
// languages and releases, and a program that uses one token and one connection for its queries too.
const (
	lookupRecords  = 4096
	lookupsWaiting = 1024 // of a principal, whose producers may all restart at once
)

// newLookups returns the lane for lookups. They get as many workers each as other scans. One principal cannot take all
// of its slots.
func newLookups(scans *jobs) *jobs {
	j := newJobs(max(jobsByPrincipal+1, scans.limit))
	j.workers, j.idle, j.queueMax = scans.workers, scans.idle, lookupsWaiting
	return j
}

// isLookup reports whether a scan has the form of a producer's lookup. current means that it must see all that was
// acknowledged, as producers demand.
func isLookup(r store.ScanRequest, s *schema.Schema, current bool) bool {
	switch {
	case r.Follow, r.Amendments == store.AmendmentsApply:
		return false
	case hasShortRange(r):
		return true
	case r.Last != nil && *r.Last > lookupRecords:
		return false
	case r.Where != "":
		return seeksKeys(r, s, current) || seeksNumber(r, s)
	case r.Last != nil:
		return true
	}
	loadsWindow := current && r.Reverse && r.Since != nil && r.Limit <= unique.GenerationKeys
	return r.Limit > 0 && (r.Limit <= lookupRecords || loadsWindow)
}

func hasShortRange(r store.ScanRequest) bool {
	if len(r.Resume) > 0 {
		return r.Resume.Remaining() <= lookupRecords
	}
	return r.From != nil && r.To != nil && *r.To-min(*r.From, *r.To) <= lookupRecords
}

// keysHead matches a condition up to its first value.
var keysHead = lazyregexp.New(`^\s*([^\s=]+)(?:\s+in\s*\[|\s*==)`)

// seeksKeys reports whether the condition only lists values of a field that can be a key.
func seeksKeys(r store.ScanRequest, s *schema.Schema, current bool) bool {
	head := keysHead.FindStringSubmatch(r.Where)
	if head == nil {
		return false
	}
	name, values := head[1], strings.TrimSpace(r.Where[len(head[0]):])
	values, isList := strings.CutSuffix(values, "]")
	if !onlyLiterals(values) {
		return false
	}
	field, exists := s.Member(name)
	if name == "seq" || (exists && field.Kind.IsID()) {
		return true
	}
	// An integer may as well be a quantity or an account, so the rest must be as in Find and in a check of Unique.
	onlyNumbers := strings.Trim(values, `0123456789-., "'`) == "" // Find quotes its digits
	return exists && current && isList && onlyNumbers
}

// watchLookup passes on the steps of a lookup. A condition on a symbol has the same form as one on an order's ID, and
// only the number of its matches shows that it is an analyst's. Then watchLookup calls leaveLane.
func watchLookup(r store.ScanRequest, steps iter.Seq2[store.Records, error],
	leaveLane func()) iter.Seq2[store.Records, error] {
	if r.Where == "" {
		return steps
	}
	return func(yield func(store.Records, error) bool) {
		matches := 0
		for records, err := range steps {
			before := matches
			matches += records.Len()
			if before <= lookupRecords && matches > lookupRecords {
				leaveLane()
			}
			if !yield(records, err) {
				return
			}
		}
	}
}

// seeksNumber reports whether the scan is that by which libledger, as it opens a stream, checks that a field for
// strings holds no numbers.
func seeksNumber(r store.ScanRequest, s *schema.Schema) bool {
	name, found := strings.CutSuffix(r.Where, " != 0")
	_, exists := s.Member(name)
	return found && exists && r.Limit == 1
}

// onlyLiterals reports whether a text has nothing but commas, numbers, and strings in quotes or as in x'4142'.
func onlyLiterals(text string) bool {
	var quote byte
	for _, c := range []byte(text) {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"', c == '\'':
			quote = c
		case strings.IndexByte("0123456789-., x", c) < 0:
			return false
		}
	}
	return true
}

// laneOf returns the slots in which a principal's scan of a stream runs.
func (r *Registry) laneOf(who *Principal, name string, s *schema.Schema, scan store.ScanRequest,
	staleness *time.Duration) *jobs {
	current := staleness != nil && *staleness == 0
	if who.may(RoleAppend, name) && isLookup(scan, s, current) {
		return r.lookups
	}
	return r.scans
}
