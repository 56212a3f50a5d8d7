package httpapi

import (
	"strings"
	"sync"
	"time"

	"example.com/ledger/partition"
	"example.com/ledger/server"
	"example.com/ledger/verify"
)

// A lastVerification is what a stream's latest verification has found.
type lastVerification struct {
	At     time.Time    `json:"at"`
	Report verification `json:"report"`
}

// verifications has the latest verification of each stream since the Handler began, by the stream's ID.
type verifications struct {
	mu   sync.Mutex
	byID map[[16]byte]*lastVerification
}

func (v *verifications) set(id [16]byte, last *lastVerification) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byID == nil {
		v.byID = map[[16]byte]*lastVerification{}
	}
	v.byID[id] = last
}

// of returns nil if the stream was not verified.
func (v *verifications) of(id [16]byte) *lastVerification {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.byID[id]
}

// problems returns how many problems the latest verification of a stream has found.
func (v *verifications) problems(id [16]byte) int {
	last := v.of(id)
	if last == nil {
		return 0
	}
	return len(last.Report.Problems)
}

// passed reports whether the latest verification of a stream has found it intact.
func (v *verifications) passed(id [16]byte) bool {
	last := v.of(id)
	return last != nil && last.Report.OK
}

// keepVerification remembers a result. Each partition of a set gets its own part, because the list of streams shows
// the partitions.
func (c *call) keepVerification(whole verification, reports []*verify.Report) error {
	at := c.h.o.Now().UTC().Truncate(time.Second)
	c.h.verified.set(c.stream.ID(), &lastVerification{at, whole})
	if c.stream.Partitions() == 0 {
		return nil
	}
	parts, err := c.stream.Parts(c.r.Context())
	for i, part := range parts {
		own := *reports[i]
		own.Dir, own.Problems = part.Name(), []verify.Problem{}
		for _, p := range whole.Problems { // which include those of the tamper evidence
			if dir, _, _ := strings.Cut(p.File, "/"); dir == partition.Dir("", i) {
				own.OK, own.Problems = false, append(own.Problems, p)
			}
		}
		c.h.verified.set(part.ID(), &lastVerification{at, verification{Report: &own, Evidence: whole.Evidence}})
	}
	return err
}

// verificationState answers with the latest verification, and whether the caller may start another.
func (c *call) verificationState() error {
	return c.json(struct {
		Allowed bool              `json:"allowed"`
		Last    *lastVerification `json:"last"`
	}{c.who.may(server.RoleAdmin, c.name), c.h.verified.of(c.stream.ID())})
}
