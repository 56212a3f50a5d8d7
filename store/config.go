package store

import (
	"time"

	"encoding/json"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Config holds all stored settings of a stream. stream.Options documents them and their defaults.
type Config struct {
	Schema     *schema.Schema    `json:"schema"`
	Capacity   int               `json:"capacity,omitempty"`
	Durability stream.Durability `json:"durability,omitempty"` // a cluster turns Commit into Replicated
	Layout     segment.Layout    `json:"layout,omitempty"`
	SyncEvery  time.Duration     `json:"sync_every_ns,omitempty"`
	Retention  retention.Policy  `json:"retention"`
	Backlog    stream.Backlog    `json:"backlog"`
	Journals   int               `json:"journals,omitempty"`
	AppendTime bool              `json:"append_time,omitempty"`
	FirstSeq   stream.Seq        `json:"first_seq,omitempty"`
	Tier       string            `json:"tier,omitempty"` // bucket settings as JSON; must be "" in Create

	// AnyDurability tells Ensure to accept whatever durability an existing stream has, for programs that leave that
	// choice to the operator. Without it, a Durability of 0 asks for Commit. AnyDurability is not stored.
	AnyDurability bool `json:"-"`

	// History lists the versions of the schema, of which Schema is the newest. It is nil if there is only one version.
	// Create ignores History: a new stream has only Schema.
	History *schema.History `json:"history,omitempty"`

	Compaction stream.Compaction `json:"compaction,omitzero"`

	// Meanings states how queries read the fields, such as which side code means a buy. Ensure derives the meanings
	// from the struct's tags.
	Meanings *schema.Meanings `json:"meanings,omitempty"`

	Partitions int    `json:"partitions,omitempty"` // 0 for a plain stream
	Key        string `json:"key,omitempty"`        // the field that routes records to partitions
}

// ConfigOf converts the Info of one partition or unpartitioned stream to a Config. It leaves FirstSeq unset.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func ConfigOf(i stream.Info) Config {
	if i.History != nil {
		i.Schema = i.History.Newest().Schema
	}
	return Config{
		History: i.History,
		Schema:  i.Schema, Capacity: i.Capacity, Durability: i.Durability, Layout: i.Layout, SyncEvery: i.SyncEvery,
		Retention: i.Retention, Backlog: i.Backlog, Journals: i.Journals, AppendTime: i.AppendTime, Tier: i.Tier,
		Compaction: i.Compaction, Meanings: i.Meanings,
	}
}

// StreamOptions returns the options that create one partition or plain stream.
func (c Config) StreamOptions() stream.Options {
	return stream.Options{
		Schema: c.Schema, Capacity: c.Capacity, Durability: c.Durability, Layout: c.Layout, SyncEvery: c.SyncEvery,
		Retention: c.Retention, Backlog: c.Backlog, Journals: c.Journals, AppendTime: c.AppendTime,
		FirstSeq: c.FirstSeq, Compaction: c.Compaction, Meanings: c.Meanings,
	}
}

// TierURL returns the URL of the stream's bucket, or "".
func (c Config) TierURL() string {
	var settings struct{ URL string }
	_ = json.Unmarshal([]byte(c.Tier), &settings) // ignore the error: an empty Tier leaves URL empty
	return settings.URL
}

// A Description is the state of one partition or plain stream.
type Description struct {
	ID     [16]byte `json:"id"`
	Config Config   `json:"config"` // the settings now in effect
	// Stats describes the records on the local disk and in the bucket, but Stats.Bytes counts only the local disk.
	Stats stream.Stats `json:"stats"`
	// DirectoryBytes is the total length of all files in the directory, including the write-ahead log, the
	// dictionary and quarantine. It is nil if the directory cannot be listed.
	DirectoryBytes *int64 `json:"directory_bytes,omitempty"`

	TieredRecords uint64 `json:"tiered_records"` // records that are only in the bucket
	TieredBytes   int64  `json:"tiered_bytes"`
	// TierError says why the bucket could not be listed. Record counts then assume that nothing in the bucket has
	// expired, and times and segments cover only the local disk.
	TierError string `json:"tier_error,omitempty"`

	// Index is the state of the stream's ID index. It is nil if the node that answered indexes no field.
	Index *stream.IndexStatus `json:"index,omitempty"`

	Evidence bool `json:"evidence,omitempty"` // tamper evidence is enabled: see package store/audit

	Counters bool `json:"counters"` // whether Stats.SinceOpen is known
	Writer   int  `json:"-"`        // the writer's process ID, if it is known and on this machine
}
