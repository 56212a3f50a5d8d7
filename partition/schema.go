package partition

import (
	"fmt"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A schema change is committed when one partition has it. The others are then brought up to the
// longest history, which any later ChangeSchema or Open completes.

// histories are the schema histories of a set's partitions, by partition.
type histories []*schema.History

func readHistories(dir string, partitions int) (histories, error) {
	all := make(histories, partitions)
	for i := range all {
		info, err := stream.ReadInfo(Dir(dir, i))
		if err != nil {
			return nil, fmt.Errorf("partition %d: %w", i, err)
		}
		all[i] = info.Versions()
	}
	return all, nil
}

// span returns the partitions with the fewest and the most versions. The error is stream.ErrSchemaMismatch
// if two partitions have had different changes.
func (all histories) span() (shortest, longest int, err error) {
	for i, h := range all {
		if h.Len() < all[shortest].Len() {
			shortest = i
		}
		if h.Len() > all[longest].Len() {
			longest = i
		}
	}
	for i, h := range all {
		if !all[longest].Extends(h) {
			return 0, 0, fmt.Errorf("%w: partition %d has %v, and %d has %v", stream.ErrSchemaMismatch,
				i, h.Newest().Schema, longest, all[longest].Newest().Schema)
		}
	}
	return shortest, longest, nil
}

// Versions returns the versions of the schema that all partitions in dir have. Where each version
// starts differs between partitions.
func Versions(dir string) (*schema.History, error) {
	set, err := readSettings(dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: partitions of %s: %w", dir, err)
	}
	all, err := readHistories(dir, set.Partitions)
	if err != nil {
		return nil, err
	}
	shortest, _, err := all.span()
	return all[shortest].WithMeanings(all.meanings()), err
}

// meanings returns those with the highest revision. The partitions differ only after an interrupted change.
func (all histories) meanings() (newest *schema.Meanings) {
	for _, h := range all {
		newest = newest.Newest(h.Meanings())
	}
	return newest
}

// CheckChange returns ErrKey, which then also matches schema.ErrNeedsMigration and stream.ErrOption, if a set
// with this layout cannot have the versions h.
func CheckChange(l Layout, h *schema.History) error {
	if _, visible := h.Index(h.Newest().Schema, l.Key); l.Key != "" && !visible {
		return keyRetiredError(l.Key)
	}
	return nil
}

type keyRetiredError string

func (e keyRetiredError) Error() string {
	return fmt.Sprintf("ledger: %s is the partition key and cannot be retired; use migrate with another key", string(e))
}

func (keyRetiredError) Unwrap() []error {
	return []error{ErrKey, schema.ErrNeedsMigration, stream.ErrOption}
}

// ChangeSchema changes the schema of all partitions in dir. alter must apply a change to one partition,
// with stream.Stream.Alter or through its writer. An interrupted change is completed first; with an
// empty c that is all. Errors: ErrKey, and those of stream.Stream.Alter.
func ChangeSchema(dir string, c schema.Change, alter func(index int, c schema.Change) error) error {
	set, err := readSettings(dir)
	if err != nil {
		return fmt.Errorf("ledger: alter %s: %w", dir, err)
	}
	h, err := catchUp(dir, set.Partitions, alter)
	if err != nil || c.IsZero() {
		return err
	}
	if h, err = h.With(c, h.Newest().From); err != nil {
		return fmt.Errorf("ledger: alter %s: %w: %w", dir, stream.ErrOption, err)
	}
	if err := CheckChange(Layout{Key: set.Key}, h); err != nil {
		return err
	}
	if err := alter(0, c); err != nil {
		return fmt.Errorf("partition 0: %w", err)
	}
	if _, err = catchUp(dir, set.Partitions, alter); err != nil {
		return fmt.Errorf("the change reached only some partitions; repeat it to complete it: %w", err)
	}
	return nil
}

// catchUp gives every partition the versions of the one that has most, and returns them.
func catchUp(dir string, partitions int, alter func(int, schema.Change) error) (*schema.History, error) {
	all, err := readHistories(dir, partitions)
	if err != nil {
		return nil, err
	}
	_, longest, err := all.span()
	if err != nil {
		return nil, err
	}
	target := all[longest]
	for i, h := range all {
		for n := h.Len() + 1; n <= target.Len(); n++ {
			// A change cannot apply twice, because names are not reused. It fails if another process was faster.
			if err := alter(i, target.Change(n)); err != nil && !hasVersions(Dir(dir, i), target.Prefix(n)) {
				return nil, fmt.Errorf("partition %d: %w", i, err)
			}
		}
	}
	return target, nil
}

func hasVersions(dir string, h *schema.History) bool {
	info, err := stream.ReadInfo(dir)
	return err == nil && info.Versions().Extends(h)
}

// finishChange completes an interrupted change of partitions that no process has open.
func finishChange(dir string, partitions int, o stream.OpenOptions) error {
	o.Schema, o.Control = nil, nil
	_, err := catchUp(dir, partitions, func(i int, c schema.Change) error {
		_, err := stream.Alter(Dir(dir, i), stream.Change{Schema: &c}, o)
		return err
	})
	if err != nil {
		return err
	}
	all, err := readHistories(dir, partitions)
	newest := all.meanings()
	for i := 0; err == nil && i < len(all); i++ {
		if !all[i].Meanings().Equal(newest) {
			_, err = stream.Alter(Dir(dir, i), stream.Change{Meanings: newest}, o)
		}
	}
	return err
}

// AlterSchema changes the schema of all partitions while appends continue, and returns the new schema.
// s keeps its version: see WithSchema. Errors: those of ChangeSchema.
func (s *Stream) AlterSchema(c schema.Change) (*schema.Schema, error) {
	err := ChangeSchema(s.dir, c, func(i int, c schema.Change) error {
		_, err := s.parts[i].Alter(stream.Change{Schema: &c})
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.parts[len(s.parts)-1].Info().Versions().Newest().Schema, nil
}

// WithSchema is stream.Stream.WithSchema for all partitions. A KeyFunc sees records as they are appended,
// so the error is ErrKey if the set has one and the version moves a field that s has.
func (s *Stream) WithSchema(version *schema.Schema) (*Stream, error) {
	view := &Stream{dir: s.dir, lock: s.lock, set: s.set, commit: s.commit, spread: s.spread, key: s.key}
	for i, p := range s.parts {
		part, err := p.WithSchema(version)
		if err != nil {
			return nil, fmt.Errorf("partition %d: %w", i, err)
		}
		view.parts = append(view.parts, part)
	}
	view.schema = view.parts[0].Schema()
	h := s.parts[0].Info().Versions()
	if s.set.Key != "" {
		var err error
		view.key, err = s.set.keyIn(h, view.schema, nil)
		return view, err
	}
	if !s.assumed && !samePlaces(h, s.schema, view.schema) {
		return nil, fmt.Errorf("%w: the key function is for %v; open the partitions with %v and a function for it",
			ErrKey, s.schema, view.schema)
	}
	return view, nil
}

// samePlaces reports whether b has every field of a at the same offset and with the same kind.
func samePlaces(h *schema.History, a, b *schema.Schema) bool {
	for i, f := range a.Fields() {
		if k, ok := h.Index(b, f.Name); !ok || b.Offset(k) != a.Offset(i) || b.Field(k).Kind != f.Kind {
			return false
		}
	}
	return true
}

// RouterIn is Router for the version s of the history h, in which the key may have another name.
func (l Layout) RouterIn(h *schema.History, s *schema.Schema, keyFunc KeyFunc) (func(record []byte) int, error) {
	l.Key = nameIn(h, s, l.Key)
	return l.Router(s, keyFunc)
}

// keyIn is keyOf for a version of h.
func (s settings) keyIn(h *schema.History, version *schema.Schema, given KeyFunc) (KeyFunc, error) {
	s.Key = nameIn(h, version, s.Key)
	return s.keyOf(version, given)
}

// nameIn returns the name that a field has in the version s, or field itself if s lacks it.
func nameIn(h *schema.History, s *schema.Schema, field string) string {
	if m, ok := h.Member(s, field); ok {
		return m.Name
	}
	return field
}

// useCommonVersion makes all partitions read in the newest version that each of them has.
func (r *Reader) useCommonVersion() error {
	all := make(histories, len(r.parts))
	for i, p := range r.parts {
		all[i] = p.Info().Versions()
	}
	shortest, _, err := all.span()
	if err != nil {
		return err
	}
	common := r.parts[shortest].Schema()
	for i, p := range r.parts {
		if p.Schema().Equal(common) {
			continue
		}
		view, err := p.WithSchema(common)
		if err != nil {
			return fmt.Errorf("partition %d: %w", i, err)
		}
		r.parts[i] = view
	}
	return nil
}

// sourceSchema returns the newest schema of the streams that a migration copies, and renames the key
// of their set to its name in that schema.
func sourceSchema(dirs []string, set *settings) (*schema.Schema, error) {
	var first *schema.History
	for _, dir := range dirs {
		info, err := stream.ReadInfo(dir)
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = info.Versions()
		} else if !info.Schema.Equal(first.Newest().Schema) {
			return nil, fmt.Errorf("%w: a schema change has not reached all partitions; repeat it to complete it",
				stream.ErrSchemaMismatch)
		}
	}
	set.Key = nameIn(first, first.Newest().Schema, set.Key)
	return first.Newest().Schema, nil
}
