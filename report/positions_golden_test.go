package report

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
)

// The file is never generated again: every later release must read it.
func TestSavedPositionsVersion3(t *testing.T) {
	text, err := os.ReadFile("testdata/positions_v3.json")
	if err != nil {
		t.Fatal(err)
	}
	var rules savedPositions
	if err := json.Unmarshal(text, &rules); err != nil {
		t.Fatal(err)
	}
	s, err := rules.opening(text)
	if err != nil {
		t.Fatal(err)
	}
	first := s.Basis.Chain[0]
	got := fmt.Sprint(s.End.Day, s.End.Ends, s.End.Next, s.Positions[0].Quantity, first.Day, first.Positions[0].Quantity)
	if want := "20261013 [2] [0] 6.00000000 20261012 10.00000000"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
