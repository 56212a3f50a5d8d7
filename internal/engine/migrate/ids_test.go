package migrate

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

const someUUID = "123e4567-e89b-12d3-a456-426614174000"

// withIDs creates a stream with a record for each text. The field id has it as a string or an ID. Where
// the schema has id_hi and id_lo, they are the halves of someUUID, or 0 for an empty text.
func withIDs(t *testing.T, s *schema.Schema, texts ...string) string {
	return createdWithIDs(t, stream.Options{Schema: s}, texts...)
}

func createdWithIDs(t *testing.T, o stream.Options, texts ...string) string {
	t.Helper()
	dir, s := filepath.Join(t.TempDir(), "old"), o.Schema
	o.Capacity = 2
	w, err := stream.Create(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	d := dictionary.New(w.Info().ID)
	for _, text := range texts {
		rec := make([]byte, s.Width())
		m, found := s.Member("id")
		var code uint64
		switch {
		case text == "":
		case !found:
			err = errors.Join(s.PutUint(rec, 0, 0x123e4567e89b12d3), s.PutUint(rec, 1, 0xa456426614174000))
		case m.Kind.IsID():
			copy(m.Bytes(rec), text)
		default:
			code, err = d.Assign("id", text)
			err = errors.Join(err, s.PutUint(rec, m.Index, code))
		}
		_, _, appendErr := w.Append(rec)
		if err := errors.Join(err, appendErr); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(d.Save(dir), w.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

// idsOf returns the last field of each record, which is an ID.
func idsOf(t *testing.T, dir string) (ids []string) {
	t.Helper()
	r, err := stream.OpenReader(dir)
	if err != nil {
		t.Fatal(err)
	}
	n, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	m := r.Schema().MemberOf(r.Schema().NumFields() - 1)
	for seq := n.First(); seq < n.End(); seq++ {
		rec, err := n.Get(nil, seq)
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, string(m.AppendID(nil, m.Bytes(rec))))
	}
	if err := errors.Join(n.Close(), r.Close()); err != nil {
		t.Fatal(err)
	}
	return ids
}

func TestConversionsToIDs(t *testing.T) {
	for _, c := range []struct {
		from, to    string
		texts, want []string
	}{
		{"id:u32", "id:char24", []string{"0001", "", "DESK-20261012-345678", "0", "0001"}, nil},
		{"id:u32", "id:uuid", []string{strings.ToUpper(someUUID), ""}, []string{someUUID, ""}},
		{"id_hi:u64 id_lo:u64", "id:uuid", []string{someUUID, "", someUUID}, nil},
		{"id_hi:u64 id_lo:u64", "id:char40", []string{someUUID, ""}, nil},
		{"id:char16", "id:char16", []string{"0123456789abcdef", ""}, nil},
		{"id:char16", "id:char8", []string{"12345678", "", "a\xff"}, []string{"12345678", "", `a\xff`}},
		{"id:char8", "id:char64", []string{"12345678", "a"}, nil},
		{"id:char40", "id:uuid", []string{someUUID, ""}, nil},
		{"id:uuid", "id:char40", []string{"\x12", ""}, []string{"12000000-0000-0000-0000-000000000000", ""}},
	} {
		t.Run(c.from+" to "+c.to, func(t *testing.T) {
			if c.want == nil {
				c.want = c.texts
			}
			old := withIDs(t, fields(t, 0, strings.Fields(c.from)...), c.texts...)
			o := Options{Schema: fields(t, 0, "fee:u8", "client_order_"+c.to),
				Renamed: map[string]string{"client_order_id": "id"}}
			plain, spread := filepath.Join(t.TempDir(), "new"), filepath.Join(t.TempDir(), "new")
			r, err := Run(t.Context(), old, plain, o)
			toFirst := Rule{Of: func([]byte) int { return 0 }}
			_, spreadErr := Spread(t.Context(), []string{old}, []string{spread}, toFirst, o)
			if err := errors.Join(err, spreadErr); err != nil {
				t.Fatal(err)
			}
			for _, dir := range []string{plain, spread} {
				if got := idsOf(t, dir); !slices.Equal(got, c.want) {
					t.Errorf("%q, want %q", got, c.want)
				}
			}
			d, err := dictionary.Load(plain, r.Info.ID)
			if err != nil || len(d.Lens()) > 0 {
				t.Errorf("the new stream keeps strings: %v", err)
			}
		})
	}
}

func TestCompactionKeyBecomesAnID(t *testing.T) {
	for _, c := range []struct{ from, key, to, last, want string }{
		{"id:u32", "id", "id:uuid", someUUID, ""},
		{"id_hi:u64 id_lo:u64", "id_hi,id_lo", "id:uuid", someUUID, ""},
		{"id_hi:u64 id_lo:u64", "id_lo", "id:uuid", someUUID, "only one half"},
		{"id:u32", "id", "id:char40", someUUID, "16"},
		{"id:u32", "id", "id:uuid", strings.ToUpper(someUUID), "would become one UUID"},
	} {
		o := stream.Options{Schema: fields(t, 0, strings.Fields(c.from)...),
			Compaction: stream.Compaction{Key: c.key, Manual: true}}
		old := createdWithIDs(t, o, someUUID, "", c.last, "", "", "")
		w, err := stream.Open(old, stream.OpenOptions{})
		if err != nil {
			t.Fatal(err)
		}
		pass, err := w.Compact(t.Context())
		if err := errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		r, err := Run(t.Context(), old, t.TempDir(), Options{Schema: fields(t, 0, c.to)})
		if c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v: %v", c, err)
		}
		if c.want == "" && (err != nil || r.Info.Compaction.Key != "id" || r.Copied >= 6) {
			t.Errorf("%v: %d records after %+v, compacted by %q: %v", c, r.Copied, pass, r.Info.Compaction.Key, err)
		}
	}
}

func TestConversionsOfIDsThatAreRefused(t *testing.T) {
	for _, c := range []struct {
		from, to, text string
		lost           bool // the dictionary is missing
		kind           error
		want           string
	}{
		{"id:u32", "id:char8", "123456789", false, ErrValue, "record 1, field id"},
		{"id:u32", "id:uuid", "A-17", false, schema.ErrID, "not a UUID"},
		{"id:u32", "id:char8", "A-17", true, ErrValue, "id is 1, for which the dictionary has no string"},
		{"id:char16", "id:char8", "123456789", false, ErrValue, `"123456789" does not fit char8`},
		{"id:char8", "id:u64", "1", false, schema.ErrSchema, "cannot become the integer"},
	} {
		t.Run(fmt.Sprint(c.from, " to ", c.to, c.lost), func(t *testing.T) {
			old := withIDs(t, fields(t, 0, c.from), "", c.text)
			if c.lost {
				info, err := stream.ReadInfo(old)
				if err == nil {
					err = dictionarytest.Overwrite(old, info.ID, dictionary.New(info.ID)) // an outdated copy
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			dest := filepath.Join(t.TempDir(), "new")
			_, err := Run(t.Context(), old, dest, Options{Schema: fields(t, 0, c.to)})
			if !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v, want %s", err, c.want)
			}
			if _, err := stream.ReadInfo(dest); err == nil {
				t.Error("the copy is a stream")
			}
		})
	}
}
