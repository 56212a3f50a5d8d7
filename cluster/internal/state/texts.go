package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/schema"
)

var replicateTexts = dictionary.Internal(access.Key{}).Replicate

// ErrTexts: texts that can't get numbers in that field.
var ErrTexts = errors.New("state: no number for the text")

// DictionaryMax is how many bytes a stream's dictionary may have for new texts to get numbers: it is
// a part of each checkpoint, and is written whole for each change.
const DictionaryMax = 16 << 20

// NewTexts is the body of command.Learn and command.Intern.
type NewTexts struct {
	Field string   `json:"field"`
	Texts []string `json:"texts"` // composed: see package dictionary
	// Details has scales and ticks for some of the Texts. Only command.Intern applies them.
	Details []dictionary.Entry `json:"details,omitempty"`
}

// Dictionary returns the content of the stream's dictionary, nil if it has none. It is not to be
// changed, and stays as it is. In a set only the first member has one.
func (s *Stream) Dictionary() []byte {
	for _, x := range s.Sidecars {
		if x.Name == metafile.DictionaryFile {
			return x.Content
		}
	}
	return nil
}

// setDictionary replaces the stream's dictionary; nil removes it.
func (s *Stream) setDictionary(content []byte) {
	s.Sidecars = slices.DeleteFunc(slices.Clone(s.Sidecars),
		func(x Sidecar) bool { return x.Name == metafile.DictionaryFile })
	if content != nil {
		s.Sidecars = append(s.Sidecars, Sidecar{metafile.DictionaryFile, content})
	}
}

// Files returns the sidecars for the stream's directory, including its copy of a set's dictionary.
func (s *Stream) Files() ([]Sidecar, error) { return s.LateFiles()() }

// LateFiles returns a function that gives the present result of Files later, in any goroutine.
func (s *Stream) LateFiles() func() ([]Sidecar, error) {
	own, shared, first, id := s.Sidecars, s.Group()[0].Dictionary(), s.partition == 0, s.ID
	return func() ([]Sidecar, error) {
		if first || shared == nil {
			return own, nil
		}
		b, err := metafile.CopyDictionary(metafile.DictionaryFile, shared, id)
		return append(slices.Clone(own), Sidecar{metafile.DictionaryFile, b}), err
	}
}

// learn gives texts numbers, all of them or none. One that has a number keeps it.
func (s *Stream) learn(c command.Command) Outcome {
	var x NewTexts
	if err := json.Unmarshal(c.Body, &x); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	if c.Kind != command.Intern {
		x.Details = nil
	}
	highest, err := highestText(s.Schema, x.Field)
	if err != nil {
		return Outcome{Err: err}
	}
	old := s.Dictionary()
	content, numbers, err := replicateTexts(old, s.id, x.Field, x.Texts, highest, x.Details...)
	switch {
	case err != nil:
		return Outcome{Err: fmt.Errorf("%w: %w", ErrTexts, err)}
	case len(content) > DictionaryMax && len(content) > len(old):
		return Outcome{Err: fmt.Errorf("%w: the stream's dictionary would have more than %d bytes", ErrTexts, DictionaryMax)}
	}
	if !bytes.Equal(content, old) {
		s.setDictionary(content)
	}
	return Outcome{First: s.Next, End: s.Next, Numbers: numbers}
}

// MergeDetails adds the scales and ticks of another dictionary to one that has all its strings.
func MergeDetails(content []byte, other *dictionary.Dictionary) (_ []byte, err error) {
	for field, count := range other.Lens() {
		var details []dictionary.Entry
		for i := range uint64(count) {
			if _, ok := other.Text(field, i+1); ok {
				details = append(details, other.Entry(field, i+1))
			}
		}
		if content, _, err = replicateTexts(content, [16]byte{}, field, nil, 0, details...); err != nil {
			return nil, err
		}
	}
	return content, nil
}

// highestText returns the highest number of a text that a field can hold.
func highestText(s *schema.Schema, field string) (uint64, error) {
	i, ok := s.Index(field)
	if !ok {
		return 0, fmt.Errorf("%w: no field %q in this stream", ErrTexts, field)
	}
	if s.Field(i).Scale > 0 {
		return 0, fmt.Errorf("%w: %s is a decimal", ErrTexts, field)
	}
	rec := make([]byte, s.Width())
	for _, n := range []uint64{math.MaxInt64, math.MaxUint32, math.MaxInt32, math.MaxUint16, math.MaxInt16,
		math.MaxUint8} {
		if s.PutUint(rec, i, n) == nil {
			return n, nil
		}
	}
	return math.MaxInt8, nil
}
