package cli

import (
	"path/filepath"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/stream"
)

func TestOnlyAnEmptyRootLacksItsNode(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	lacksNode := func(flags nodeFlags) bool {
		registry, err := server.OpenRegistry(root, server.RegistryOptions{})
		check(err)
		defer func() { check(registry.Close()) }()
		s := &service{registry: registry, f: &serveFlags{node: flags}}
		return s.lacksNode()
	}
	if lacksNode(nodeFlags{}) || !lacksNode(nodeFlags{ca: "nodes.pem"}) {
		t.Error("an empty root lacks its node exactly if it has a node's flag")
	}
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "qty", Kind: schema.I32})
	check(err)
	w, err := stream.Create(filepath.Join(root, "fills"), stream.Options{Schema: fields, Capacity: 16})
	check(err)
	check(w.Close())
	if lacksNode(nodeFlags{ca: "nodes.pem"}) {
		t.Error("a standalone server with a stray flag is taken for a node")
	}
}
