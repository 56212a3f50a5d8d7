package structs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/codeguard"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var dictionaries = dictionary.Internal(access.Key{})

// A stringCache has the strings of one field that a codec has met. It drops no entry: package store replaces
// the codec when codes may have changed. The empty string is code 0.
type stringCache struct {
	codes codeTable // needs mu only for changes

	mu    sync.RWMutex // taken once for many records
	texts map[uint64]string
	low   []string // repeats texts for the codes below lowCodes; "" for those that are not known
	ahead uint64   // the codes up to this one were loaded before a record needed them
}

const (
	lowCodes = 1 << 16
	// aheadCodes is how many further strings a local reader loads with those that it lacks. Getting the dictionary
	// takes as long as a thousand lookups, and a follower meets its strings one by one.
	aheadCodes = 4096
)

// addText notes a code's string. The caller holds mu.
func (s *stringCache) addText(code uint64, text string) {
	s.texts[code] = text
	if code >= lowCodes {
		return
	}
	if lacking := int(code) + 1 - len(s.low); lacking > 0 {
		s.low = append(s.low, make([]string, lacking)...)
	}
	s.low[code] = text
}

// text returns a code's string. The caller holds mu.
func (s *stringCache) text(code uint64) (text string, ok bool) {
	if code < uint64(len(s.low)) {
		text = s.low[code]
		return text, text != "" || code == 0
	}
	text, ok = s.texts[code]
	return text, ok
}

func newStringCache() *stringCache {
	s := &stringCache{texts: map[uint64]string{0: ""}}
	s.codes.add("", 0)
	return s
}

// unknownStrings are those of a batch that have no code in the cache, by column.
type unknownStrings map[*column]*stringList

// A stringList has each string once, in the order in which they were met.
type stringList struct {
	texts  []string
	listed map[string]bool
}

// encodeString stores a string's code, or notes that it has none.
func (c *column) encodeString(stored []byte, text string, unknown *unknownStrings) error {
	if code, found := c.strings.codes.find(text); found {
		putInteger(stored, int64(code))
		return nil
	}
	if *unknown == nil {
		*unknown = unknownStrings{}
	}
	list := (*unknown)[c]
	if list == nil {
		list = &stringList{listed: map[string]bool{}}
		(*unknown)[c] = list
	}
	if list.listed[text] {
		return nil
	}
	if err := dictionaries.CheckText(text); err != nil {
		return dictionaries.Refusal(err)
	}
	if err := c.texts.checkReadable(text); err != nil {
		return err
	}
	text = strings.Clone(text) // it may be a part of a large message
	list.listed[text] = true
	list.texts = append(list.texts, text)
	return nil
}

// Declare is Encode for the strings of one field alone.
func (c *Codec) Declare(ctx context.Context, field string, texts []string) error {
	if c.partial {
		return errPartial
	}
	column := &c.columns[slices.IndexFunc(c.columns, func(c column) bool { return c.Name == field })]
	var unknown unknownStrings
	var code [wordSize]byte
	for _, text := range texts {
		if err := column.encodeString(code[:], text, &unknown); err != nil {
			return fmt.Errorf("%s: %w", column.label, err)
		}
	}
	return c.intern(ctx, unknown)
}

// intern puts the codes of strings into the caches, with one request for each column.
func (c *Codec) intern(ctx context.Context, unknown unknownStrings) error {
	for i := range c.columns {
		column := &c.columns[i]
		if list := unknown[column]; list != nil {
			if err := column.intern(ctx, c.stream, list.texts); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *column) intern(ctx context.Context, s Stream, texts []string) error {
	codes, err := s.Intern(ctx, c.Name, texts...)
	if errors.Is(err, stream.ErrOption) || errors.Is(err, stream.ErrSchemaChanged) ||
		errors.Is(err, codeguard.ErrUnknown) {
		return fmt.Errorf("%s: %w", c.label, err)
	}
	if err != nil { // such as a locked stream, which has nothing to do with the field
		return err
	}
	c.strings.mu.Lock()
	defer c.strings.mu.Unlock()
	for i, text := range texts {
		c.strings.codes.add(text, codes[i])
		if _, changed := dictionary.Composed(text); !changed { // otherwise only the stream knows its form
			c.strings.addText(codes[i], text)
		}
	}
	return nil
}

// A localStream can tell that no lookup in its dictionary is a request.
type localStream interface{ IsLocal() bool }

// loadStrings adds the strings of the stored codes to the cache. A code without one is left for decodeStrings.
func (c *column) loadStrings(ctx context.Context, s Stream, from Values) error {
	missing := map[uint64]string{}
	c.strings.mu.RLock()
	for i := range from.n {
		code := uint64(c.Kind.Int(from.bytes(i, c.size)))
		if _, ok := c.strings.text(code); !ok {
			missing[code] = ""
		}
	}
	ahead := c.strings.ahead
	c.strings.mu.RUnlock()
	if len(missing) == 0 {
		return nil
	}
	d, err := s.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	for code := range missing { // a lookup can be a request, so it is made without the lock
		missing[code], _ = d.Text(c.Name, code)
	}
	if err := d.Err(); err != nil {
		return fmt.Errorf("%w: %w", report.ErrDictionary, err)
	}
	if local, ok := s.(localStream); ok && local.IsLocal() {
		end := min(ahead+aheadCodes, uint64(d.Len(c.Name)))
		for ahead < end && d.Err() == nil { // an error is left to the record that needs the string
			ahead++
			missing[ahead], _ = d.Text(c.Name, ahead)
		}
	}
	c.strings.mu.Lock()
	defer c.strings.mu.Unlock()
	c.strings.ahead = max(c.strings.ahead, ahead)
	for code, text := range missing {
		if text != "" {
			text = strings.Clone(text)
			c.strings.addText(code, text)
			c.strings.codes.add(text, code)
		}
	}
	return nil
}

func (c *column) decodeStrings(to, from Values) (int, error) {
	c.strings.mu.RLock()
	defer c.strings.mu.RUnlock()
	texts := c.texts
	for i := c.decodeLow(to, from); i < from.n; i++ {
		code := uint64(c.Kind.Int(from.bytes(i, c.size)))
		text, ok := c.strings.text(code)
		if !ok {
			return i, fmt.Errorf("%w: no string is known for the code %d of %s", report.ErrDictionary, code, c.Name)
		}
		if err := texts.set(to.at(i), text); err != nil {
			return i, err
		}
	}
	return 0, nil
}

// decodeLow sets plain strings for as long as their codes are low and known, and returns how many it has set.
func (c *column) decodeLow(to, from Values) int {
	switch {
	case c.usual != usualString:
		return 0
	case c.Kind == schema.U16:
		return setLow[uint16](to, from, c.strings.low)
	case c.Kind == schema.U32:
		return setLow[uint32](to, from, c.strings.low)
	}
	return 0
}

func setLow[T uint16 | uint32](to, from Values, low []string) int {
	for i := range from.n {
		code := uint(*(*T)(from.at(i)))
		if code >= uint(len(low)) {
			return i
		}
		text := low[code]
		if text == "" && code != 0 {
			return i
		}
		*(*string)(to.at(i)) = text
	}
	return from.n
}

// StringFields returns the names of the fields that hold dictionary codes. c may be nil.
func (c *Codec) StringFields() (names []string) {
	for i := 0; c != nil && i < len(c.columns); i++ {
		if c.columns[i].form == dictText {
			names = append(names, c.columns[i].Name)
		}
	}
	return names
}
