package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

var dictionaries = dictionary.Internal(access.Key{})

// ErrTexts: texts that can't get numbers in that field.
var ErrTexts = errors.New("state: no dictionary code for the string")

// NewTexts is the body of command.Learn and command.Intern.
type NewTexts struct {
	Field string   `json:"field"`
	Texts []string `json:"texts"` // composed: see package dictionary
	// Details has scales and ticks for some of the Texts. Only command.Intern applies them.
	Details []dictionary.Entry `json:"details,omitempty"`
	// Declare adds the field to Stream.Declared. It needs LevelCompressed: an older node would ignore it.
	Declare bool `json:"declare,omitempty"`
}

// A liveDictionary is a stream's dictionary in decoded form, so that a command does not rewrite all of it.
type liveDictionary struct {
	codes   *dictionary.Dictionary // nil until it is needed
	unsaved bool                   // Stream.Sidecars has an older one
	encoded func() ([]byte, error) // codes as JSON; nil until it is needed
}

// Dictionary returns the dictionary of the stream or its set. It is not to be changed, and changes with
// the next command.
func (s *Stream) Dictionary() (_ *dictionary.Dictionary, err error) {
	first := s.Group()[0]
	if first.codes == nil {
		first.codes, err = dictionary.Decode(dictionary.File, first.savedDictionary(), first.id)
	}
	return first.codes, err
}

// savedDictionary returns the dictionary among the Sidecars, or nil. In a set only the first member has one.
func (s *Stream) savedDictionary() []byte {
	for _, x := range s.Sidecars {
		if x.Name == metafile.DictionaryFile {
			return x.Content
		}
	}
	return nil
}

// lateDictionary returns a function that gives the present dictionary as JSON, later and in any goroutine.
func (s *Stream) lateDictionary() func() ([]byte, error) {
	if !s.unsaved {
		saved := s.savedDictionary()
		return func() ([]byte, error) { return saved, nil }
	}
	if s.encoded == nil {
		d := s.codes.Clone()
		s.encoded = sync.OnceValues(func() ([]byte, error) {
			return metafile.EncodeDictionaryJSON(dictionaries.Table(d))
		})
	}
	return s.encoded
}

// saveDictionary brings the Sidecars up to date.
func (s *Stream) saveDictionary() error {
	if !s.unsaved {
		return nil
	}
	content, err := s.lateDictionary()()
	if err == nil {
		codes := s.codes
		s.setDictionary(content)
		s.codes = codes
	}
	return err
}

// setDictionary replaces the stream's dictionary; nil removes it.
func (s *Stream) setDictionary(content []byte) {
	s.Sidecars, s.codes, s.unsaved, s.encoded = withDictionary(s.Sidecars, content), nil, false, nil
}

func withDictionary(files []Sidecar, content []byte) []Sidecar {
	files = slices.DeleteFunc(slices.Clone(files), func(x Sidecar) bool { return x.Name == metafile.DictionaryFile })
	if content != nil {
		files = append(files, Sidecar{metafile.DictionaryFile, content})
	}
	return files
}

// Files returns the sidecars for the stream's directory, including its copy of a set's dictionary.
func (s *Stream) Files() ([]Sidecar, error) { return s.LateFiles()() }

// LateFiles returns a function that gives the present result of Files later, in any goroutine.
func (s *Stream) LateFiles() func() ([]Sidecar, error) {
	own, shared, first, id := s.Sidecars, s.Group()[0].lateDictionary(), s.partition == 0, s.ID
	return func() ([]Sidecar, error) {
		b, err := shared()
		if err == nil && b != nil && !first {
			b, err = metafile.CopyDictionary(metafile.DictionaryFile, b, id)
		}
		return withDictionary(own, b), err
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
	if err := dictstore.CheckField(s.Versions(), x.Field); err != nil {
		return Outcome{Err: err}
	}
	highest, err := highestText(s.Schema, s.currentName(x.Field))
	if err != nil {
		return Outcome{Err: err}
	}
	x.Field = s.originalName(x.Field)
	d, err := s.Dictionary()
	if err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", ErrTexts, err)}
	}
	var details []dictfile.Entry
	for _, e := range x.Details {
		details = append(details, dictfile.Entry(e))
	}
	numbers, changes, err := dictstore.Replicate(dictionaries.Table(d), d.OriginalName(x.Field), x.Texts, highest,
		metafile.ClusterDictionaryMax, details)
	if err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", ErrTexts, err)}
	}
	first := s.Group()[0]
	if x.Declare {
		first.Declared = first.Declared.With(metafile.Strings{x.Field: metafile.StringsDeclared})
	}
	if len(changes) > 0 {
		first.unsaved, first.encoded = true, nil
	}
	return Outcome{First: s.Next, End: s.Next, Numbers: numbers, Field: x.Field, Changed: changes}
}

// MergeDetails adds the scales and ticks of another dictionary to one that has all its strings.
func MergeDetails(content []byte, id [16]byte, other *dictionary.Dictionary) ([]byte, error) {
	d, err := dictionary.Decode(dictionary.File, content, id)
	if err != nil {
		return nil, err
	}
	for field, count := range other.Lens() {
		var details []dictfile.Entry
		for i := range uint64(count) {
			if _, ok := other.Text(field, i+1); ok {
				details = append(details, dictfile.Entry(other.Entry(field, i+1)))
			}
		}
		_, _, err = dictstore.Replicate(dictionaries.Table(d), field, nil, 0, math.MaxInt64, details)
		if err != nil {
			return nil, err
		}
	}
	return metafile.EncodeDictionaryJSON(dictionaries.Table(d))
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
