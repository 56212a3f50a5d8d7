package schema

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
)

type versionJSON struct {
	From     uint64            `json:"from,string"`
	Schema   *Schema           `json:"schema"`             // as stored, with the retired fields
	Defaults map[string]string `json:"defaults,omitempty"` // the stored integers, by field name; 0 is omitted
	Retired  []string          `json:"retired,omitempty"`
}

// MarshalJSON returns the versions as an array, in the form that docs/spec/format.md gives for stream.json.
func (h *History) MarshalJSON() ([]byte, error) {
	list := make([]versionJSON, h.Len())
	for i, v := range h.versions {
		j := versionJSON{From: v.From, Schema: v.Stored, Defaults: map[string]string{}}
		for _, s := range v.slots {
			if s.initial != 0 {
				j.Defaults[s.Name] = string(Field{Kind: s.Kind}.AppendValue(nil, s.initial))
			}
			if s.retired {
				j.Retired = append(j.Retired, s.Name)
			}
		}
		list[i] = j
	}
	return json.Marshal(list)
}

// UnmarshalJSON decodes the output of MarshalJSON into a History that is not yet in use. It returns ErrSchema unless
// each version follows from the previous version by a valid Change.
func (h *History) UnmarshalJSON(b []byte) error {
	var list []versionJSON
	if err := json.Unmarshal(b, &list); err != nil {
		return fmt.Errorf("%w: %w", ErrSchema, err)
	}
	if len(list) == 0 {
		return fmt.Errorf("%w: a history has at least one version", ErrSchema)
	}
	var built *History
	for i, j := range list {
		var err error
		if built, err = j.after(built); err != nil {
			return fmt.Errorf("%w: version %d: %w", ErrSchema, i+1, err)
		}
	}
	*h = *built
	return nil
}

var errNoChange = fmt.Errorf("%w: it is not a valid change of the previous version", ErrSchema)

// after returns h extended by the version j. h is nil for the first version.
func (j versionJSON) after(h *History) (*History, error) {
	slots, err := j.slots()
	if err != nil {
		return nil, err
	}
	if h == nil {
		if h = NewHistory(j.Schema); j.From != 0 || !slices.Equal(slots, h.versions[0].slots) {
			return nil, fmt.Errorf("%w: the first version starts at 0, without defaults or retired fields", ErrSchema)
		}
		return h, nil
	}
	before := h.versions[h.Len()-1]
	next, err := h.next(changeBetween(before.slots, slots))
	if err != nil {
		return nil, err
	}
	if j.Schema.unit != before.Stored.unit || !slices.Equal(next, slots) || slices.Equal(next, before.slots) {
		return nil, errNoChange
	}
	return h.extend(slots, j.From)
}

func (j versionJSON) slots() ([]slotState, error) {
	if j.Schema == nil {
		return nil, fmt.Errorf("%w: no schema", ErrSchema)
	}
	slots := make([]slotState, len(j.Schema.members))
	index := map[string]int{}
	for i, m := range j.Schema.members {
		slots[i].Field = m.Field
		index[m.Name] = i
	}
	for name, text := range j.Defaults {
		i, ok := index[name]
		if !ok {
			return nil, fmt.Errorf("%w: default for the unknown field %s", ErrSchema, strconv.Quote(shorten(name)))
		}
		var err error
		if slots[i].initial, err = ParseDecimal(text, slots[i].Kind, 0); err != nil {
			return nil, err
		}
	}
	for _, name := range j.Retired {
		i, ok := index[name]
		if !ok {
			return nil, fmt.Errorf("%w: the unknown field %s is retired", ErrSchema, strconv.Quote(shorten(name)))
		}
		slots[i].retired = true
	}
	return slots, nil
}
