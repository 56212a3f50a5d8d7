package partition

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

// A Layout describes a set of partitions. It is the content of SettingsFile.
type Layout struct {
	ID         [16]byte
	Partitions int
	Before     []int  // earlier partition counts, oldest first
	Key        string // the routing field, or "" for a KeyFunc
}

// ReadLayout returns the layout of the set in dir, or stream.ErrNotFound if dir holds no set.
func ReadLayout(dir string) (Layout, error) {
	set, err := readSettings(dir)
	if err != nil {
		return Layout{}, fmt.Errorf("ledger: partitions of %s: %w", dir, err)
	}
	id, err := metafile.ParseID(set.ID)
	return Layout{ID: id, Partitions: set.Partitions, Before: set.Before, Key: set.Key}, err
}

func (l Layout) settings() settings {
	return settings{ID: metafile.FormatID(l.ID), Partitions: l.Partitions, Before: l.Before, Key: l.Key}
}

// Validate returns stream.ErrCorrupt unless the partition counts are valid.
func (l Layout) Validate() error {
	b, err := l.Encode()
	if err == nil {
		_, err = decode(SettingsFile, b)
	}
	return err
}

// KeyIn returns the name of a set's key field in the schema version s. l.Key may be any name that the field has in h.
func (l Layout) KeyIn(h *schema.History, s *schema.Schema) string {
	if h == nil {
		return l.Key
	}
	if i, ok := h.Index(s, l.Key); ok {
		return s.Field(i).Name
	}
	return l.Key
}

// Encode returns the bytes of SettingsFile.
func (l Layout) Encode() ([]byte, error) { return l.settings().encode() }

// Router returns a function that gives a record's partition. keyFunc must be nil if the layout
// has a Key, and is required otherwise. The error is ErrKey.
func (l Layout) Router(s *schema.Schema, keyFunc KeyFunc) (func(record []byte) int, error) {
	key, err := l.settings().keyOf(s, keyFunc)
	if err != nil {
		return nil, err
	}
	return func(record []byte) int { return Of(key(record), l.Partitions) }, nil
}

// Name returns the name of one partition of a set, such as "fills@3".
func Name(set string, index int) string { return set + "@" + strconv.Itoa(index) }

// SplitName is the inverse of Name. For any other name it returns name, 0 and false. Each
// partition has exactly one name, so "fills@03" is not accepted.
func SplitName(name string) (set string, index int, ok bool) {
	set, number, ok := strings.CutLast(name, "@")
	if !ok || set == "" {
		return name, 0, false
	}
	index, err := strconv.Atoi(number)
	if err != nil || index < 0 || index >= Max || Name(set, index) != name {
		return name, 0, false
	}
	return set, index, true
}

// Path returns the directory below root of a stream, a set, or a partition such as "fills@3".
func Path(root, name string) string {
	if set, index, ok := SplitName(name); ok {
		return Dir(filepath.Join(root, set), index)
	}
	return filepath.Join(root, name)
}
