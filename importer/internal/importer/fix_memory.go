package importer

import (
	"context"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/importer/internal/source"
)

// A stream's fix.Memory is kept among the strings of its field session, with codes that no record has. Strings are
// durable before the records that need them, and follow a stream into every backup, bucket and replica. See ADR 0062.

func (j *fixJudge) sessionField() string { return j.im.versions.Current("session") }

// sessionTexts returns all strings of the field session.
func (j *fixJudge) sessionTexts(d *dictionary.Dictionary) ([]string, error) {
	field := j.sessionField()
	texts := make([]string, d.Len(field))
	for i := range texts {
		texts[i], _ = d.Text(field, uint64(i)+1)
	}
	return texts, d.Err()
}

// canRemember reports whether the field session takes further strings.
func (j *fixJudge) canRemember(d *dictionary.Dictionary, p source.Preset) bool {
	field, _ := j.im.schema.Member(j.sessionField())
	holdsNumbers := p.MapsNumbersTo(field.Name)
	return field.Kind.Size() >= 4 && !holdsNumbers && !slices.Contains(d.ClosedFields(), d.OriginalName(field.Name))
}

// memoryOf returns the memory in a dictionary. An import changes its dictionary if another was faster.
func (j *fixJudge) memoryOf(d *dictionary.Dictionary, p source.Preset) (*fix.Memory, error) {
	if j.dict == d {
		return j.memory, nil
	}
	texts, err := j.sessionTexts(d)
	if err != nil {
		return nil, err
	}
	remembers := j.canRemember(d, p)
	replaced := j.memory
	j.memory, err = fix.NewMemory(texts, j.hasRecords || !remembers, func(entry string) error {
		if !remembers {
			return nil
		}
		_, err := d.Assign(j.sessionField(), entry)
		return err
	})
	if err == nil && replaced != nil {
		err = j.memory.KeepDoubts(replaced)
	}
	if err != nil {
		return nil, err
	}
	j.dict = d
	return j.memory, nil
}

// hasNewEntries reports whether the memory has strings to store, even if no record is appended. j may be nil.
func (j *fixJudge) hasNewEntries() bool { return j != nil && j.memory != nil && j.memory.Unconfirmed() }

// confirm is called between storing the new strings and appending. It may return errOvertaken.
func (j *fixJudge) confirm(ctx context.Context) error {
	if !j.hasNewEntries() {
		return nil
	}
	stored, err := j.im.dest.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	var texts []string
	if field := j.sessionField(); stored.Len(field) != j.dict.Len(field) { // another client has added some
		texts, err = j.sessionTexts(stored)
		if err != nil {
			return err
		}
	}
	holds, err := j.memory.Confirm(texts)
	if err == nil && !holds {
		return errOvertaken
	}
	return err
}
