package state

import (
	"os"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/savedkeys"
)

// The checkpoint has one window, and the entry that follows it declares another.
func TestGoldenWindows(t *testing.T) {
	read := func(name string) []byte {
		b, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	s, err := Decode("", read("level13-checkpoint.golden"))
	if err != nil {
		t.Fatal(err)
	}
	for c, err := range command.All(read("level13-entry.golden")) {
		if err == nil {
			err = s.Do(c).Err
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	got := s.Stream("orders").Windows
	want := [2]savedkeys.Window{{Fields: "price", Span: 500}, {Fields: "account,id", Span: 70}}
	if s.Level != LevelWindows || len(got) != 2 || [2]savedkeys.Window(got) != want {
		t.Errorf("level %d has %v", s.Level, got)
	}
}
