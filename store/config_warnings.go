package store

import (
	"cmp"
	"fmt"
	"time"

	"example.com/ledger/internal/compaction"
	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/store/internal/structs"
	"example.com/ledger/stream"
)

// differences compares the settings that c specifies with an existing stream's, and returns a warning per mismatch.
func (c Config) differences(has Config) (warnings []string) {
	differs := func(name string, stated bool, want, got any, remedy string) {
		if stated && want != got {
			remedy = cmp.Or(remedy, "run ledgerctl alter, or call Stream.Alter with stream.Change."+name)
			warnings = append(warnings, fmt.Sprintf("Config.%s is %+v, but the stream exists and keeps %+v; "+
				"to change that, %s", name, want, got, remedy))
		}
	}
	for _, each := range []*Config{&c, &has} {
		each.Backlog.Wait = cmp.Or(each.Backlog.Wait, stream.BacklogWaitDefault)
	}
	c.Compaction.TombstoneLifetime = cmp.Or(c.Compaction.TombstoneLifetime, has.Compaction.TombstoneLifetime)
	h := stream.Info{Schema: has.Schema, History: has.History, Meanings: has.Meanings}.Versions()
	// Ignore the error: an invalid Tombstone setting differs from the stream's, which causes a warning below.
	c.Compaction.Tombstone, _ = compaction.Resolve(h, has.Meanings, c.Compaction.Tombstone)
	const migrate = "copy it to a new stream"
	differs("Retention", !c.Retention.IsZero(), c.Retention.String(), has.Retention.String(), "")
	differs("Capacity", c.Capacity != 0, c.Capacity, has.Capacity, "")
	differs("Durability", c.Durability != 0 && !c.AnyDurability, c.Durability, has.Durability, "")
	differs("Layout", c.Layout != 0, c.Layout, has.Layout, "")
	differs("SyncEvery", c.SyncEvery != 0, c.SyncEvery, has.SyncEvery, "")
	differs("Backlog", c.Backlog.Records != 0, c.Backlog, has.Backlog, "")
	differs("Journals", c.Journals != 0, c.Journals, has.Journals, "")
	differs("Partitions", c.Partitions != 0, c.Partitions, has.Partitions, "call Stream.Grow, which can only add some")
	differs("Compaction", c.Compaction.Key != "", c.Compaction, has.Compaction, migrate)
	if lacking := structs.Lacking(h, c.Meanings); lacking != "" {
		differs("Meanings", true, lacking, cmp.Or(roles.Spell(h), "none"), "")
	}
	differs("FirstSeq", c.FirstSeq != 0, c.FirstSeq, has.FirstSeq, migrate)
	return warnings
}

// durability returns the stream's durability mode as of Open. It sends no request and needs no read access. Servers of
// release 8 or earlier do not report the mode, so Commit is assumed for them.
func (s *Stream) durability() stream.Durability {
	if l, ok := s.log().(interface{ Durability() stream.Durability }); ok {
		return l.Durability()
	}
	return stream.Commit
}

// expectCommit prepares a warning if c asks for Commit durability but the stream's actual durability is weaker. The
// warning waits for the first append, because Commit is the zero value and a read-only program may not care.
func (s *Stream) expectCommit(c Config, has stream.Durability) {
	isLess := has == stream.Sealed || has == stream.Os
	if isLess && c.Durability == stream.Commit && !c.AnyDurability {
		s.untilAppend.Store(new(fmt.Sprintf("Config.Durability is %v, but the stream exists and keeps %v, so a power "+
			"loss can take acknowledged records; to change that, run ledgerctl alter %s --durability commit, or to "+
			"accept it, set Config.AnyDurability", stream.Commit, has, s.store.location(s.name))))
	}
}

// maxAge returns the age at which retention drops records, without sending a request. It returns 0 if there is no such
// limit, or if the stream assigns the timestamps itself.
func (s *Stream) maxAge() time.Duration {
	if l, ok := s.log().(interface{ MaxAge() time.Duration }); ok {
		return l.MaxAge()
	}
	return 0
}

func (internalAPI) MaxAge(s *Stream) time.Duration { return s.maxAge() }

// warnOfAgeLimit warns if the stream's maximum record age differs from c.Retention.MaxAge. It needs no read access.
func (s *Stream) warnOfAgeLimit(c Config) {
	if limit := s.maxAge(); limit > 0 && !c.Retention.IsZero() && limit != c.Retention.MaxAge {
		s.warn(fmt.Sprintf("Config.Retention is %v, but the stream exists and keeps max-age %v; "+
			"to change that, call Stream.Alter with stream.Change.Retention", c.Retention, limit))
	}
}

// endOf1970 returns the timestamp of the end of 1970, in the stream's unit. An appended ts below it probably has the
// wrong unit, and can cause a warning. In a server, which cannot warn its clients, it returns 0 to disable the check.
func (s *Stream) endOf1970() uint64 {
	if _, ofProgram := s.store.backend.(interface{ WarnsCaller() }); !ofProgram {
		return 0
	}
	return 365 * 24 * 60 * 60 * uint64(s.Schema().Unit().PerSecond())
}

// watchAppend warns of problems that matter only to writers, such as a wrong time unit. rows must not be empty.
func (s *Stream) watchAppend(rows []byte) {
	if s.untilAppend.Load() != nil {
		if warning := s.untilAppend.Swap(nil); warning != nil {
			s.warn(*warning)
		}
	}
	s.watchTime(rows)
}

// watchTime warns if a batch's first timestamp seems to be in the wrong unit. A timestamp that is too small looks old,
// so retention would drop the record.
func (s *Stream) watchTime(rows []byte) {
	if uint64(schema.Time(rows)) < s.early && !s.sawEarly.Load() {
		s.warnOf1970(schema.Time(rows))
	}
	s.watchNumberTimes(rows)
}

func (s *Stream) warnOf1970(ts int64) {
	if s.sawEarly.Swap(true) {
		return
	}
	if limit := s.maxAge(); limit > 0 {
		if len(s.times.fields) > 0 && s.times.fields[0].IsTS {
			s.noted.Store(&s.times.fields[0], true) // suppress the similar warning from watchNumberTimes
		}
		s.warn(fmt.Sprintf("the ts %d is in 1970, because the stream counts %v; with its max-age of %v, retention "+
			"drops such records as soon as their segment is sealed", ts, s.Schema().Unit(), limit))
	}
}
