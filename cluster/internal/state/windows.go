package state

import (
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/savedkeys"
)

// Saves reports whether the stream's drops save the keys of a window.
func (s *Stream) Saves(w savedkeys.Window) bool {
	return slices.ContainsFunc(s.Windows, func(declared savedkeys.Window) bool { return declared.Covers(w) })
}

func (s *Stream) declareWindow(body []byte) error {
	var w savedkeys.Window
	if err := json.Unmarshal(body, &w); err != nil {
		return fmt.Errorf("%w: %w", command.ErrMalformed, err)
	}
	if !s.Saves(w) {
		s.Windows = append(slices.DeleteFunc(slices.Clone(s.Windows), w.Covers), w)
	}
	return nil
}
