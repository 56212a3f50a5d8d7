package main

import (
	"encoding"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/examples/exchange/flow"
)

// The values of --flow.
const (
	marketFlow = "market"
	steadyFlow = "steady"
)

// A generator is a source whose position can be saved.
type generator interface {
	flow.Source
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// generator returns the source of a generated day.
func (s *settings) generator() (generator, error) {
	if err := s.settleFlow(); err != nil {
		return nil, err
	}
	y, m, d := s.day.Date()
	opening := time.Date(y, m, d, 9, 30, 0, 0, s.day.Location())
	if s.flow == steadyFlow {
		return flow.NewGenerator(s.orders, s.symbols, s.seed, opening), nil
	}
	return flow.NewMarket(s.orders, s.symbols, s.seed, opening), nil
}

// settleFlow makes a day continue with the flow that began it. A new day notes its flow in a file. A day without
// that file was begun by a release that had only the steady flow.
func (s *settings) settleFlow() error {
	note := filepath.Join(s.dir, "flow")
	if _, err := os.Stat(filepath.Join(s.dir, "orders")); errors.Is(err, fs.ErrNotExist) {
		if s.flow == "" {
			s.flow = marketFlow
		}
		if err := os.MkdirAll(s.dir, 0o750); err != nil {
			return err
		}
		return os.WriteFile(note, []byte(s.flow), 0o600)
	}
	if s.flow != "" {
		return nil // the gateway compares its orders with the journal
	}
	noted, err := os.ReadFile(note)
	if errors.Is(err, fs.ErrNotExist) {
		s.flow = steadyFlow
		return nil
	}
	if err != nil {
		return err
	}
	s.flow = string(noted)
	if s.flow != marketFlow && s.flow != steadyFlow {
		return fmt.Errorf("%s names no flow: give --flow", note)
	}
	return nil
}
