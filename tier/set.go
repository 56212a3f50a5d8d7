package tier

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// A Membership is a stream's place in a set of partitions, with the content of partitions.json.
type Membership struct {
	ID         string `json:"id"`   // of the set, 32 hex digits
	Name       string `json:"name"` // of the set's directory
	Index      int    `json:"index"`
	Partitions int    `json:"partitions"`
	Before     []int  `json:"before,omitempty"`
	Key        string `json:"key,omitempty"`
}

// partitionIndex parses the name of a partition's directory.
func partitionIndex(name string) (index int, ok bool) {
	index, err := strconv.Atoi(name)
	return index, err == nil && index >= 0 && index < partition.Max && partition.Dir("", index) == name
}

// membershipOf returns nil if the stream in dir is not a partition.
func membershipOf(dir string) (*Membership, error) {
	dir, err := filepath.Abs(dir)
	index, ok := partitionIndex(filepath.Base(dir))
	if err != nil || !ok {
		return nil, err
	}
	parent := filepath.Dir(dir)
	l, err := partition.ReadLayout(parent)
	if errors.Is(err, stream.ErrNotFound) {
		return nil, nil
	}
	if err != nil || index >= l.Partitions {
		return nil, err
	}
	return &Membership{ID: metafile.FormatID(l.ID), Name: filepath.Base(parent), Index: index,
		Partitions: l.Partitions, Before: l.Before, Key: l.Key}, nil
}

func (m *Membership) layout() partition.Layout {
	id, _ := metafile.ParseID(m.ID) // checked when the root was read
	return partition.Layout{ID: id, Partitions: m.Partitions, Before: m.Before, Key: m.Key}
}

func (m *Membership) check() error {
	if m == nil {
		return nil
	}
	if _, err := metafile.ParseID(m.ID); err != nil || m.Index < 0 || m.Index >= m.Partitions {
		return fmt.Errorf("invalid partition %d of %d in set %.40q", m.Index, m.Partitions, m.ID)
	}
	return m.layout().Validate()
}

// UnknownSet reports whether the stream is named like a partition, but the bucket records no set for it.
func (s StreamInfo) UnknownSet() bool {
	_, ok := partitionIndex(s.Name)
	return ok && s.Set == nil
}

// A SetInfo is a set of partitions in a bucket.
type SetInfo struct {
	ID      string // 32 hex digits
	Name    string
	Layout  partition.Layout // the newest that any member records
	Members []StreamInfo     // partitions that were never uploaded are absent
}

// Sets groups the partitions in the result of Streams.
func Sets(streams []StreamInfo) []SetInfo {
	var sets []SetInfo
	for _, s := range streams {
		if s.Set == nil {
			continue
		}
		i := slices.IndexFunc(sets, func(set SetInfo) bool { return set.ID == s.Set.ID })
		if i < 0 {
			i, sets = len(sets), append(sets, SetInfo{ID: s.Set.ID})
		}
		set := &sets[i]
		if s.Set.Partitions > set.Layout.Partitions {
			set.Name, set.Layout = s.Set.Name, s.Set.layout()
		}
		set.Members = append(set.Members, s)
	}
	return sets
}
