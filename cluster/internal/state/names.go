package state

import (
	"fmt"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
)

// Names returns the names of all streams and sets.
func (s *State) Names() (names []string) {
	for _, st := range s.streams {
		name, index, _ := partition.SplitName(st.Name)
		if !st.Removed && index == 0 {
			names = append(names, name)
		}
	}
	return names
}

// ConsumerNames returns the names of a stream's consumers. A nil stream has none.
func (s *Stream) ConsumerNames() (names []string) {
	if s == nil {
		return nil
	}
	for _, c := range s.Consumers {
		names = append(names, c.Name)
	}
	return names
}

// CheckSpelling returns disk.ErrSpelling if a node that ignores case could not tell two streams or sets apart.
func (s *State) CheckSpelling() error {
	seen := make(map[string]string)
	for _, name := range s.Names() {
		folded := strings.ToLower(name)
		if other, ok := seen[folded]; ok {
			return fmt.Errorf("the streams %s and %s differ only in case, and %w; remove one, or use another file system",
				other, name, disk.ErrSpelling)
		}
		seen[folded] = name
	}
	return nil
}
