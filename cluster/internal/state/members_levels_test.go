package state

import (
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Nodes decode the log and checkpoints leniently, so an older one passes over a member that it does not know, and
// then has another state. testdata/members.txt gives each member the level from which a leader may log it.

func jsonMembers(t reflect.Type, found map[string]bool) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || !strings.HasPrefix(t.PkgPath(), "example.com/ledger") {
		return
	}
	for f := range t.Fields() {
		name := t.String() + "." + f.Name
		if found[name] || !f.IsExported() && !f.Anonymous || f.Tag.Get("json") == "-" {
			continue
		}
		found[name] = true
		jsonMembers(f.Type, found)
	}
}

func TestEveryMemberHasALevel(t *testing.T) {
	found := map[string]bool{}
	for _, body := range []any{saved{}, Definition{}, NewSet{}, Growth{}, Alteration{}, Adopted{}, NewTexts{},
		NewSchema{}, NewTier{}, Progress{}, ConsumerChange{}, Claim{}, Release{}, Report{}, Conf{}, Pass{}, Built{},
		Keys{}, Frame{}, KeptPiece{}} {
		jsonMembers(reflect.TypeOf(body), found)
	}
	content, err := os.ReadFile("testdata/members.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(content)) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		if level, err := strconv.Atoi(words[0]); err != nil || level > LevelMax {
			t.Errorf("%q does not begin with a level", line)
		}
		for _, name := range words[1:] {
			delete(found, name)
		}
	}
	var unlisted []string
	for name := range found {
		unlisted = append(unlisted, name)
	}
	if slices.Sort(unlisted); unlisted != nil {
		t.Errorf("give these a level that no release has, call requireLevel, and list them: %s",
			strings.Join(unlisted, " "))
	}
}
