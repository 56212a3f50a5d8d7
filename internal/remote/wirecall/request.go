// Package wirecall encodes the content of protocol.Call and protocol.Result, for servers and clients.
// docs/spec/wire.md defines it. The JSON names, including those of nested types, are part of the protocol.
package wirecall

import (
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/remote/evidencecall"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Request is an operation, its stream and its arguments.
type Request struct {
	Op           string         `json:"op"`
	Name         string         `json:"name,omitzero"`
	ID           [16]byte       `json:"id,omitzero"` // that the stream must have
	MaxStaleness *time.Duration `json:"max_staleness_ns,omitzero"`
	// SchemaTag selects the version of the schema by its tag with ID. Without it the version is 1.
	SchemaTag *uint32 `json:"schema_tag,omitzero"`

	Write      bool               `json:"write,omitzero"`
	Config     store.Config       `json:"config,omitzero"`
	Scan       store.ScanRequest  `json:"scan,omitzero"`
	Query      report.Request     `json:"query,omitzero"`
	Tag        string             `json:"tag,omitzero"`       // of the dictionary that the client has
	Brief      bool               `json:"brief,omitzero"`     // omit the entries of large fields
	Text       string             `json:"text,omitzero"`      // of OpEntry, unless Number has a code
	Following  int                `json:"following,omitzero"` // how many more entries OpEntry returns
	Field      string             `json:"field,omitzero"`
	Fields     []string           `json:"fields,omitzero"` // of a unique key
	After      int64              `json:"after,omitzero"`
	Entries    []dictionary.Entry `json:"entries,omitzero"`
	Partitions int                `json:"partitions,omitzero"`
	Producer   stream.ProducerID  `json:"producer,omitzero"`
	New        bool               `json:"new_producer,omitzero"`
	Number     uint64             `json:"number,omitzero"`
	At         *stream.Seq        `json:"at,omitzero"`
	Policy     retention.Policy   `json:"policy,omitzero"`
	DryRun     bool               `json:"dry_run,omitzero"`
	Change     stream.Change      `json:"change,omitzero"`

	Evidence *evidencecall.Request `json:"evidence,omitzero"`
	Arrow    *Arrow                `json:"arrow,omitzero"`

	Schema SchemaText `json:"schema,omitzero"`

	Rows []byte `json:"-"` // protocol.Call.Rows
}

// Arrow makes OpScan send its records in items of KindArrow.
type Arrow struct {
	Columns []string `json:"columns,omitzero"` // none means seq, ts and all fields
}

// SchemaText is the argument of OpSchema: a schema as a person writes it, with either a shape or fields.
type SchemaText struct {
	Unit   string   `json:"unit"`
	Shape  string   `json:"shape,omitzero"`
	Fields []string `json:"fields,omitzero"` // as in "px:i64:2"
}

// Opened is the value of OpOpen.
type Opened struct {
	Schema   *schema.Schema   `json:"schema"`
	Layout   partition.Layout `json:"layout"`
	IDs      []byte           `json:"ids"`       // 16 bytes per partition
	BatchMax []int            `json:"batch_max"` // per partition
	// History is set if the schema has several versions. Schema is the version of the request.
	History *schema.History `json:"history,omitzero"`
	// Meanings is what the stream states, if anything.
	Meanings *schema.Meanings `json:"stated,omitempty"`
	// Resolved is all that queries know about the stream, for clients in other languages.
	Resolved *roles.Summary `json:"meanings,omitempty"`
	// MaxAge is the first partition's age limit, unless the stream sets the times itself.
	MaxAge time.Duration `json:"max_age_ns,omitzero"`
	// Durability is the first partition's.
	Durability stream.Durability `json:"durability,omitzero"`
}

// Description is the value of OpDescribe. The errors replace those in Stats.
type Description struct {
	store.Description
	FilesErr     *Failure `json:"files_error,omitzero"`
	ConsumersErr *Failure `json:"consumers_error,omitzero"`
}

// Dictionary is the value of OpDictionary. If the tag is the request's, nothing else is set.
type Dictionary struct {
	Tag    string                        `json:"tag"`
	Fields map[string][]dictionary.Entry `json:"fields,omitempty"`
	Closed []string                      `json:"closed,omitempty"`
	// Omitted has the number of entries of each field that is too large for a brief response. There is no tag then.
	Omitted map[string]int `json:"omitted,omitempty"`
	// Declared has the string fields without entries.
	Declared []string `json:"declared,omitempty"`
}

// BriefMax is the largest number of entries of one field in a brief Dictionary.
const BriefMax = 2048

// Entry is the value of OpEntry. Code is 0 if there is no such entry.
type Entry struct {
	Code  uint64           `json:"code"`
	Entry dictionary.Entry `json:"entry,omitzero"`
	// Following has the entries of the next codes, as far as they exist, and at most BriefMax.
	Following []dictionary.Entry `json:"following,omitempty"`
}
