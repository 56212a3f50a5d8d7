package structs

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

var dictionaries = dictionary.Internal(access.Key{})

// A stringCache has the strings of one field that a codec has met. A string keeps its code for the life of the
// stream, so no entry is ever outdated. The empty string is code 0.
type stringCache struct {
	mu    sync.RWMutex // taken once for each batch
	codes map[string]uint64
	texts map[uint64]string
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
		if err != nil {
			return fmt.Errorf("%s: %w", c.label, err)
		}
		c.strings.mu.Lock()
		for i, text := range missing {
			c.strings.codes[text] = codes[i]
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
		code, ok := c.strings.codes[text]
		putInteger(to.bytes(i, size), int64(code))
		if ok || listed[text] {
			continue
		}
		if listed == nil {
			listed = map[string]bool{}
		}
		if err := dictionaries.CheckText(text); err != nil {
			return nil, c.refuse(i, fmt.Errorf("%w: %w", stream.ErrOption, err))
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
			c.strings.texts[code], c.strings.codes[text] = text, code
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
