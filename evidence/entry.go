package evidence

import (
	"encoding/json"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// An EntryKind says what an entry of the audit log records.
type EntryKind string

// The kinds of entries. Alter, delete, tier, reinstate and state are intents, written before the action; an
// entry of kind completed or cancelled follows.
const (
	KindStart     EntryKind = "start"     // the first entry of a generation
	KindBaseline  EntryKind = "baseline"  // settings and tiered records from before the first signed record
	KindSchema    EntryKind = "schema"    // a version of the schema
	KindString    EntryKind = "string"    // a dictionary string
	KindKeys      EntryKind = "keys"      // a change of the signing keys
	KindPartition EntryKind = "partition" // the stream's place in a partition set
	KindImport    EntryKind = "import"    // a file that was imported
	KindGap       EntryKind = "gap"       // records that were lost before they were hashed
	KindRepair    EntryKind = "repair"    // a repair, with the signed records that it could not recover
	KindAlter     EntryKind = EntryKind(stream.ActionAlter)
	KindDelete    EntryKind = EntryKind(stream.ActionDelete)
	KindTier      EntryKind = EntryKind(stream.ActionTier)
	KindReinstate EntryKind = EntryKind(stream.ActionReinstate)
	KindState     EntryKind = EntryKind(stream.ActionState)
	KindCompleted EntryKind = "completed"
	KindCancelled EntryKind = "cancelled"
)

// An Entry is a leaf of the audit log, which hashes its JSON. Only the fields of its kind are set.
type Entry struct {
	Kind      EntryKind `json:"kind"`
	At        time.Time `json:"at"` // by the signer's clock
	Principal string    `json:"principal,omitempty"`
	Reason    string    `json:"reason,omitempty"`

	Origin   string     `json:"origin,omitempty"`          // start: as in its checkpoints
	Name     string     `json:"name,omitempty"`            // start: the stream's; import: the file's
	First    uint64     `json:"first,string,omitempty"`    // start: of leaf 0; string: no earlier record holds it
	Previous Checkpoint `json:"previous,omitzero"`         // start: of the generation or stream before
	Intent   int64      `json:"intent,omitempty"`          // completed, cancelled: the index of that entry
	Field    string     `json:"field,omitempty"`           // string: the first name of the field
	Code     uint64     `json:"code,omitempty"`            // string
	Text     string     `json:"text,omitempty"`            // string
	SHA256   string     `json:"sha256,omitempty"`          // import: of the file's content; state: of kept.json
	Replaces string     `json:"replaces,omitempty"`        // state: the SHA-256 of the earlier kept.json
	Imported uint64     `json:"imported,string,omitempty"` // import: records so far

	Ranges     []Range         `json:"ranges,omitempty"`   // gap, repair, delete, tier, reinstate, baseline
	Schemas    *schema.History `json:"schemas,omitempty"`  // schema, alter: all versions up to the new one
	Settings   *Settings       `json:"settings,omitempty"` // start, baseline, alter: the result
	Partition  *Partition      `json:"partition,omitempty"`
	AddKeys    PublicKeys      `json:"add_keys,omitempty"` // start, keys
	RetireKeys PublicKeys      `json:"retire_keys,omitempty"`

	// BackupEdges, in a delete entry, says that the signer saved the hashes for backups that end inside Ranges.
	BackupEdges bool `json:"backup_edges,omitempty"`
}

// A Range is the sequence numbers [From, To).
type Range struct {
	From uint64 `json:"from,string"`
	To   uint64 `json:"to,string"`
}

// A Partition is a stream's place in a partition set.
type Partition struct {
	Set   string `json:"set"` // its ID
	Index int    `json:"index"`
	Count int    `json:"count"`
	Key   string `json:"key,omitempty"` // the field that chooses a record's partition, if that is known
}

// Settings are what stream.Change can change.
type Settings struct {
	Schema         string           `json:"schema"`
	SchemaVersion  int              `json:"schema_version"`
	Durability     string           `json:"durability"`
	SyncEvery      time.Duration    `json:"sync_every_ns,omitempty"`
	Capacity       int              `json:"capacity"`
	Layout         string           `json:"layout"`
	Journals       int              `json:"journals"`
	BacklogRecords uint64           `json:"backlog_records,string,omitempty"`
	BacklogWait    time.Duration    `json:"backlog_wait_ns,omitempty"`
	Retention      retention.Policy `json:"retention,omitzero"`
	Tier           string           `json:"tier,omitempty"`
	// Meanings is set only if they are Required. An older release may write a stream with others, and erase them.
	Meanings *schema.Meanings `json:"meanings,omitempty"`
}

func settingsOf(i stream.Info) *Settings {
	h := i.Versions()
	if !i.Meanings.IsRequired() {
		i.Meanings = nil
	}
	return &Settings{Schema: h.Newest().Schema.String(), SchemaVersion: h.Len(), Durability: i.Durability.String(),
		SyncEvery: i.SyncEvery, Capacity: i.Capacity, Layout: i.Layout.String(), Journals: i.Journals,
		BacklogRecords: i.Backlog.Records, BacklogWait: i.Backlog.Wait, Retention: i.Retention, Tier: i.Tier,
		Meanings: i.Meanings}
}

// sameJSON compares values that hold pointers.
func sameJSON(a, b any) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && string(x) == string(y)
}
