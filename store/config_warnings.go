package store

import (
	"cmp"
	"fmt"

	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/roles"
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
