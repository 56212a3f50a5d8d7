package structs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A stringCache caches, for one field, the dictionary entries that a codec has used. It never evicts an entry: package
// store replaces the whole codec when codes may have changed. The empty string is code 0.
type stringCache struct {
	codes codeTable // reads are lock-free; writes hold mu

	mu    sync.RWMutex // locked once for a batch of records
	texts map[uint64]string
	low   []string // the strings indexed by code, for codes below lowCodes; "" if unknown
	ahead uint64   // the highest code that has been prefetched
}

const (
	lowCodes = 1 << 16
	// aheadCodes is how many extra strings a cache miss prefetches from a local dictionary. Opening the dictionary
	// costs as much as a thousand lookups, and a reader of a live stream would otherwise pay that for each new string.
	aheadCodes = 4096
)

// addText caches the string of a code. The caller holds mu.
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

// unknownStrings collects, by column, the strings of a batch that have no cached code.
type unknownStrings map[*column]*stringList

// A stringList is a set of strings in insertion order.
type stringList struct {
	texts  []string
	listed map[string]bool
}

// encodeString stores a string's code. If no code is cached, it adds the string to *unknown instead.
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
	composed, _ := dictionary.Composed(text)
	if err := dictstore.CheckText(composed); err != nil {
		return dictstore.Refusal(err)
	}
	if err := c.texts.checkReadable(text); err != nil {
		return err
	}
	text = strings.Clone(text) // do not keep alive a large message that text may be a substring of
	list.listed[text] = true
	list.texts = append(list.texts, text)
	return nil
}

// WithStream returns a codec that shares the caches of c, and asks s for the strings that they lack.
func (c *Codec) WithStream(s Stream) *Codec {
	other := *c
	other.stream = s
	return &other
}

// Declare interns strings of one field and caches their codes, as Encode would, without encoding any record.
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

// intern gets codes for the unknown strings from the stream and caches them, with one request for each column.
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
	if err != nil { // an error such as a locked stream is not about the field, so add no label
		return err
	}
	c.strings.mu.Lock()
	defer c.strings.mu.Unlock()
	for i, text := range texts {
		c.strings.codes.add(text, codes[i])
		// The dictionary stores text in Unicode NFC form, so decoding must not return a text in any other form.
		if _, changed := dictionary.Composed(text); !changed {
			c.strings.addText(codes[i], text)
		}
	}
	return nil
}

// A localStream reports whether its dictionary is local, so that lookups need no network request.
type localStream interface{ IsLocal() bool }

// loadStrings caches the string of each given dictionary code. decodeStrings later reports a code that has no string.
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
	for code := range missing { // a lookup may be a network request, so do not hold the lock
		missing[code], _ = d.Text(c.Name, code)
	}
	if err := d.Err(); err != nil {
		return fmt.Errorf("%w: %w", report.ErrDictionary, err)
	}
	if local, ok := s.(localStream); ok && local.IsLocal() {
		end := min(ahead+aheadCodes, uint64(d.Len(c.Name)))
		for ahead < end && d.Err() == nil { // ignore an error: it recurs when a record needs that string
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

// decodeLow is the fast path for plain strings. It stops at the first code that is not in stringCache.low, and returns
// how many strings it has set.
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
