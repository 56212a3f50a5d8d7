package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// NewSchema is the body of command.AlterSchema.
type NewSchema struct {
	Change    schema.Change     `json:"change"`
	Capacity  *int              `json:"capacity,omitempty"`
	Retention *retention.Policy `json:"retention,omitempty"`
	Meanings  *schema.Meanings  `json:"meanings,omitempty"`
}

// applyTo returns the definition that a stream has after the change, or why it is refused.
func (x NewSchema) applyTo(st *Stream) (Definition, error) {
	h, err := st.Versions().With(x.Change, st.Next)
	if err != nil {
		return Definition{}, err
	}
	d := st.WithVersions(h)
	if d.Meanings, err = roles.State(h, x.Meanings); err != nil {
		return Definition{}, err
	}
	if x.Capacity != nil {
		d.Capacity = *x.Capacity
	}
	err = cmp.Or(h.CheckTags(st.id), d.Compaction.CheckVersions(h), d.checkStored())
	if err == nil && x.Retention != nil {
		err = d.Compaction.CheckSettings(*x.Retention, "")
	}
	if err == nil && st.set != nil {
		err = partition.CheckChange(st.set.Layout(), h)
	}
	return d, err
}

// Versions returns the history of the schema, with the meanings. Unlike Schemas it is never nil.
func (d Definition) Versions() *schema.History {
	if d.Schemas != nil {
		return d.Schemas.WithMeanings(d.Meanings)
	}
	return schema.NewHistory(d.Schema).WithMeanings(d.Meanings)
}

// WithVersions returns the definition with the schema history h, and with its meanings if they are newer.
func (d Definition) WithVersions(h *schema.History) Definition {
	d.Meanings = d.Meanings.Newest(h.Meanings())
	if d.Schema, d.Schemas = h.Newest().Stored, h; h.Len() == 1 {
		d.Schemas = nil
	}
	return d
}

// checkVersions returns an error unless a history, if there is one, ends with Schema.
func (d Definition) checkVersions() error {
	if h := d.Schemas; h != nil && (h.Len() < 2 || !h.Newest().Stored.Equal(d.Schema)) {
		return errors.New("the schema is not the newest of its versions")
	}
	return nil
}

// SchemaOf returns the schema that an append names, or nil if the stream has no such version.
func (d Definition) SchemaOf(v command.Version) *schema.Schema {
	switch {
	case d.Schemas == nil && v.Index == 0:
		return d.Schema
	case d.Schemas == nil || int(v.Index) >= d.Schemas.Len():
		return nil
	case v.Stored:
		return d.Schemas.Version(int(v.Index) + 1).Stored
	}
	return d.Schemas.Version(int(v.Index) + 1).Schema
}

// VersionOf is the inverse of SchemaOf. It returns the history's own copy of s, or nil if h lacks it.
func VersionOf(h *schema.History, s *schema.Schema) (*schema.Schema, command.Version) {
	if first := h.Version(1).Schema; s == nil || s.Equal(first) {
		return first, command.Version{}
	}
	own, n := h.Find(s)
	if own == nil {
		return nil, command.Version{}
	}
	return own, command.Version{Index: uint8(n - 1), Stored: own != h.Version(n).Schema}
}

// alterSchema adds a version to a stream, or to every member of its set, or changes nothing.
// The active segments end here, on all nodes. It must refuse all that stream.Stream.Alter would: a node
// stops if its files cannot follow the state.
func (s *Stream) alterSchema(body []byte, level uint32) Outcome {
	var x NewSchema
	if err := json.Unmarshal(body, &x); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	group := s.Group()
	definitions := make([]Definition, len(group))
	for i, st := range group {
		var err error
		if definitions[i], err = x.applyTo(st); err != nil {
			return Outcome{Err: fmt.Errorf("%w: %w", stream.ErrOption, err)}
		}
	}
	if err := definitions[0].fieldsFit(level); err != nil {
		return Outcome{Err: err}
	}
	// The members of a set have the same versions.
	same := definitions[0].Versions().Len() == s.Versions().Len() && definitions[0].Meanings == group[0].Meanings
	if same && x.Capacity == nil && x.Retention == nil {
		return Outcome{Again: true}
	}
	for i, st := range group {
		st.Definition, st.Sealed = definitions[i], st.Next
		if x.Retention != nil {
			st.Retention = *x.Retention
		}
	}
	return Outcome{}
}

// originalName returns the first name of a field, under which the dictionary knows it.
func (d Definition) originalName(field string) string {
	if d.Schemas == nil {
		return field
	}
	return d.Schemas.Original(field)
}

// currentName returns the newest name of a field. An unknown name is returned unchanged.
func (d Definition) currentName(field string) string {
	if d.Schemas != nil {
		if slot, ok := d.Schemas.Slot(field); ok {
			return d.Schema.Field(slot).Name
		}
	}
	return field
}
