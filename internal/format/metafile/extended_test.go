package metafile

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

func TestVersionFollowsFromAnySchemaVersion(t *testing.T) {
	short, err := schema.New(0, schema.Field{Name: "twelve_bytes", Kind: schema.U8})
	if err != nil {
		t.Fatal(err)
	}
	m := Stream{ID: strings.Repeat("0", 32), Schema: short, Capacity: 1}
	for i, want := range []int{version, versionExtended, versionExtended} {
		b, err := m.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if m, err = DecodeStream("", b); err != nil || m.Version != want {
			t.Fatalf("version %d, want %d: %v", m.Version, want, err)
		}
		rename := schema.Rename{From: m.Schema.Field(0).Name, To: []string{"thirteen_long", "a", "b"}[i]}
		h, err := m.Versions().With(schema.Change{Rename: []schema.Rename{rename}}, 0)
		if err != nil {
			t.Fatal(err)
		}
		m = m.WithVersions(h)
	}
}

func TestFeaturesAreCheckedBeforeTheSchema(t *testing.T) {
	b, err := seal(map[string]any{"version": versionExtended, "features": []string{"later"}, "schema": "another form"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := DecodeStream("", b); !errors.Is(err, disk.ErrVersion) {
		t.Errorf("got %v, want ErrVersion", err)
	}
}
