package structs

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"strings"
	"sync"
	"unsafe"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/codeguard"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

var dictionaries = dictionary.Internal(access.Key{})

// A stringCache has the strings of one field that a codec has met. It drops no entry: package store replaces
// the codec when codes may have changed. The empty string is code 0.
type stringCache struct {
	mu    sync.RWMutex // taken once for each batch
	codes map[string]uint64
	texts map[uint64]string

	// short repeats some of codes. A lookup in the map would take as long as the rest of the append.
	short [1 << shortBits]shortEntry
}

const shortBits = 12

// A shortKey is all bytes of a string of up to 16.
type shortKey struct {
	head, tail uint64
	size       uint32
}

type shortEntry struct {
	shortKey
	code uint64
}

// slot returns the key of a string, and the only entry that can have it. An unused entry has the key of "", whose
// code is 0.
func (s *stringCache) slot(text string) (key shortKey, e *shortEntry) {
	b := unsafe.Slice(unsafe.StringData(text), len(text))
	key.size = uint32(len(b))
	switch n := len(b); {
	case n > 16:
		return key, nil
	case n >= 8:
		key.head, key.tail = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[n-8:])
	case n >= 4:
		key.head, key.tail = uint64(binary.LittleEndian.Uint32(b)), uint64(binary.LittleEndian.Uint32(b[n-4:]))
	case n > 0:
		key.head = uint64(b[0]) | uint64(b[n/2])<<8 | uint64(b[n-1])<<16
	}
	const odd = 0x9e3779b97f4a7c15
	high, low := bits.Mul64(key.head^odd, key.tail+odd)
	hash := (high ^ low ^ uint64(key.size)) * odd
	return key, &s.short[hash>>(64-shortBits)]
}

// add notes a string's code. The caller holds mu.
func (s *stringCache) add(text string, code uint64) {
	s.codes[text] = code
	if key, e := s.slot(text); e != nil {
		*e = shortEntry{key, code}
	}
}

func newStringCache() *stringCache {
	return &stringCache{codes: map[string]uint64{"": 0}, texts: map[uint64]string{0: ""}}
}

// encodeStrings stores the codes of the values. All new strings of the batch cost one request.
func (c *column) encodeStrings(ctx context.Context, s Stream, to, from Values) error {
	for {
		missing, err := c.putKnownCodes(to, from)
		if err != nil || missing == nil {
			return err
		}
		codes, err := s.Intern(ctx, c.Name, missing...)
		if errors.Is(err, stream.ErrOption) || errors.Is(err, stream.ErrSchemaChanged) ||
			errors.Is(err, codeguard.ErrUnknown) {
			return fmt.Errorf("%s: %w", c.label, err)
		}
		if err != nil { // such as a locked stream, which has nothing to do with the field
			return err
		}
		c.strings.mu.Lock()
		for i, text := range missing {
			c.strings.add(text, codes[i])
			if _, changed := dictionary.Composed(text); !changed { // otherwise only the stream knows its form
				c.strings.texts[codes[i]] = text
			}
		}
		c.strings.mu.Unlock()
	}
}

// putKnownCodes returns the strings that have no code in the cache, each once.
func (c *column) putKnownCodes(to, from Values) (missing []string, err error) {
	c.strings.mu.RLock()
	defer c.strings.mu.RUnlock()
	texts, size := newTexts(c.typ), c.Kind.Size()
	var listed map[string]bool
	for i := range from.n {
		text, err := texts.get(from.at(i))
		if err != nil {
			return nil, c.refuse(i, err)
		}
		if key, e := c.strings.slot(text); e != nil && e.shortKey == key {
			putInteger(to.bytes(i, size), int64(e.code))
			continue
		}
		code, ok := c.strings.codes[text]
		putInteger(to.bytes(i, size), int64(code))
		if ok || listed[text] {
			continue
		}
		if listed == nil {
			listed = map[string]bool{}
		}
		if err := dictionaries.CheckText(text); err != nil {
			return nil, c.refuse(i, dictionaries.Refusal(err))
		}
		text = strings.Clone(text) // it may be a part of a large message
		listed[text] = true
		missing = append(missing, text)
	}
	return missing, nil
}

// loadStrings adds the strings of the stored codes to the cache. A code without one is left for decodeStrings.
func (c *column) loadStrings(ctx context.Context, s Stream, from Values) error {
	missing := map[uint64]string{}
	c.strings.mu.RLock()
	for i := range from.n {
		code := uint64(c.Kind.Int(from.bytes(i, c.Kind.Size())))
		if _, ok := c.strings.texts[code]; !ok {
			missing[code] = ""
		}
	}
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
	c.strings.mu.Lock()
	defer c.strings.mu.Unlock()
	for code, text := range missing {
		if text != "" {
			text = strings.Clone(text)
			c.strings.texts[code] = text
			c.strings.add(text, code)
		}
	}
	return nil
}

func (c *column) decodeStrings(to, from Values) (int, error) {
	c.strings.mu.RLock()
	defer c.strings.mu.RUnlock()
	texts := newTexts(c.typ)
	for i := range from.n {
		code := uint64(c.Kind.Int(from.bytes(i, c.Kind.Size())))
		text, ok := c.strings.texts[code]
		if !ok {
			return i, fmt.Errorf("%w: no string is known for the code %d of %s", report.ErrDictionary, code, c.Name)
		}
		if err := texts.set(to.at(i), text); err != nil {
			return i, err
		}
	}
	return 0, nil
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
