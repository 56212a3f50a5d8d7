package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// This file refuses the differences between a Config and an existing stream that could lose records.

// durability returns the stream's durability mode as of Open. It sends no request and needs no read access.
func (s *Stream) durability() stream.Durability {
	if l, ok := s.log().(interface{ Durability() stream.Durability }); ok {
		return l.Durability()
	}
	return stream.Commit
}

// expectCommit makes appends fail if c asks for Commit durability, and the stream's is weaker. Ensure itself succeeds,
// because Commit is the zero value, and a program that only reads need not care.
func (s *Stream) expectCommit(c Config, has stream.Durability) {
	isLess := has == stream.Sealed || has == stream.Os
	if isLess && c.Durability == stream.Commit && !c.AnyDurability {
		s.unsafeAppends = fmt.Errorf("%w: Config.Durability is %v, but %s is %v, so a power loss could take acknowledged "+
			"records; run ledgerctl alter %s --durability commit and restart, or set Config.AnyDurability",
			stream.ErrDurabilityMismatch, stream.Commit, s.name, has, s.store.location(s.name))
	}
}

// refuseAppends makes the handle's appends fail, because the stream lacks a meaning of the program's records.
func (s *Stream) refuseAppends(reason string) {
	s.unsafeAppends = errors.Join(s.unsafeAppends,
		fmt.Errorf("%s: %w: %s, and then open the stream again", s.name, stream.ErrSchemaMismatch, reason))
}

// checkAppend refuses a batch that the stream would store otherwise than the program expects. rows must not be empty.
func (s *Stream) checkAppend(rows []byte) error {
	if s.unsafeAppends != nil {
		return s.unsafeAppends
	}
	if s.declareSides != nil {
		s.declareSides()
	}
	return s.times.check(rows)
}

// declareSidesFirst makes the handle's first append call DeclareSides.
func (s *Stream) declareSidesFirst() {
	const patience = 5 * time.Second // the caller's context is not at hand
	s.declareSides = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		_ = s.DeclareSides(ctx) // after a failure, a query asks
	})
}

// MaxAge returns the age at which retention drops records, without sending a request. It returns 0 if there is no such
// limit, or if the stream assigns the timestamps itself.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (s *Stream) MaxAge() time.Duration {
	if l, ok := s.log().(interface{ MaxAge() time.Duration }); ok {
		return l.MaxAge()
	}
	return 0
}

// checkRetention fails if the stream deletes records that the wanted policy keeps. The zero policy states nothing.
func (s *Stream) checkRetention(want retention.Policy, has Config) error {
	deletes := has.deletion()
	if want.IsZero() || !dropsMore(deletes, want) {
		return nil
	}
	remedy := "run ledgerctl alter %s with the wanted retention"
	if has.Tier != "" {
		remedy = "run ledgerctl tier set %s with a larger --keep-days"
	}
	return fmt.Errorf("%w: Config.Retention is %v, but %s deletes records at %v; "+remedy+
		", or leave Config.Retention out", stream.ErrOption, want, s.name, deletes, s.store.location(s.name))
}

// deletion returns the policy by which records cease to exist. With a bucket, retention only frees the local disk.
func (c Config) deletion() retention.Policy {
	if c.Tier == "" {
		return c.Retention
	}
	var settings struct {
		KeepDays int `json:"keep_days"`
	}
	_ = json.Unmarshal([]byte(c.Tier), &settings) // a stream with invalid settings expires nothing
	return retention.Policy{MaxAge: time.Duration(settings.KeepDays) * 24 * time.Hour}
}

// dropsMore reports whether a rule of one policy can drop a record that the same rule of the other policy keeps.
func dropsMore(has, want retention.Policy) bool {
	if has.BeforeTime != nil && (want.BeforeTime == nil || *has.BeforeTime > *want.BeforeTime) {
		return true
	}
	if has.Consumed && !want.Consumed {
		return true
	}
	return has.BeforeSeq > want.BeforeSeq || keepsLess(has.KeepRecords, want.KeepRecords) ||
		keepsLess(has.MaxBytes, want.MaxBytes) || keepsLess(has.MaxAge, want.MaxAge) ||
		keepsLess(has.MaxWriteAge, want.MaxWriteAge)
}

// keepsLess compares two limits, of which 0 is none.
func keepsLess[T cmp.Ordered](has, want T) bool {
	var none T
	return has != none && (want == none || has < want)
}
