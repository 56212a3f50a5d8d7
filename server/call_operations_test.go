package server

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// operationNames returns the operations that package wirecall defines, and those that it only names in constants.
func operationNames(t *testing.T) []string {
	t.Helper()
	names := slices.Collect(maps.Keys(wirecall.Handlers))
	files, err := filepath.Glob("../internal/remote/wirecall/*.go")
	check(t, err)
	constant := regexp.MustCompile(`\b[Oo]p[A-Z]\w* += "(.*)"`)
	for _, file := range files {
		source, err := os.ReadFile(file)
		check(t, err)
		for _, m := range constant.FindAllSubmatch(source, -1) {
			names = append(names, string(m[1]))
		}
	}
	if !slices.Contains(names, wirecall.OpList) {
		t.Fatalf("no constants were found, only %v", names)
	}
	return names
}

// callWithoutArguments returns the failure with which the response starts, if any.
func callWithoutArguments(t *testing.T, s *site, op, name string) error {
	t.Helper()
	c := s.raw("ops")
	var result protocol.Result
	check(t, c.want(c.ask(&protocol.Call{JSON: fmt.Appendf(nil, `{"op":%q,"name":%q}`, op, name)}), &result))
	return failureOf(&result)
}

func TestEveryOperationIsServed(t *testing.T) {
	page, err := os.ReadFile("../docs/spec/wire.md")
	check(t, err)
	for _, op := range operationNames(t) {
		t.Run(op, func(t *testing.T) {
			s := startSite(t, newRoot(t, "a"), false)
			if err := callWithoutArguments(t, s, op, "a"); errors.Is(err, errors.ErrUnsupported) {
				t.Errorf("it has no server side: %v", err)
			}
			if !strings.Contains(string(page), "\n| `"+op+"` |") {
				t.Error("docs/spec/wire.md does not list it")
			}
		})
	}
	s := startSite(t, newRoot(t, "a"), false)
	wantError(t, "an unknown operation", callWithoutArguments(t, s, "unknown", "a"), errors.ErrUnsupported)
}

func TestOperationsOnWholeSets(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	db := s.dial("ops").Store()
	a, err := db.Open(bounded(t), "a", store.OpenOptions{})
	check(t, err)
	check(t, db.Create(bounded(t), "set", store.Config{Schema: a.Schema(), Partitions: 2, Key: "sym"}))
	for op, refused := range map[string]bool{
		"open": false, "intern": false, "grow": false, "dictionary": false,
		"seal": true, "alter": true, "evidence": true, "unknown": true,
	} {
		err := callWithoutArguments(t, s, op, "set")
		got := errors.Is(err, stream.ErrOption) && strings.Contains(err.Error(), "not an operation on a whole set")
		if got != refused {
			t.Errorf("%s: got %v", op, err)
		}
	}
}
