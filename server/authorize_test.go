package server

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/remote/protocol"
	"golang.org/x/text/encoding/unicode"
)

func TestAccessFileForms(t *testing.T) {
	const clean = "desk cert read fills\nops#1 cert admin *\n"
	const commented = "# staff\ndesk cert read fills # not orders\n\nops#1 cert admin *\t#all\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(commented)
	check(t, err)
	want := map[string][]rule{"desk": {{RoleRead, []string{"fills"}}}, "ops#1": {{RoleAdmin, []string{"*"}}}}
	for _, text := range []string{clean, commented, utf16, "\ufeff" + clean, "\ufeff" + commented,
		strings.ReplaceAll(commented, "\n", "\r"), strings.ReplaceAll(commented, "\n", "\r\n"),
		strings.ReplaceAll(commented, "\n", "\u2028"), strings.ReplaceAll(commented, " ", "\u00a0")} {
		if _, rules, err := parseAccess([]byte(text)); err != nil || !reflect.DeepEqual(rules, want) {
			t.Errorf("%q: got %v, %v", text, rules, err)
		}
	}
	for _, streams := range []string{"fills# not orders", "fills // not orders", "fills ; not orders",
		"fills -- not orders", "fills (not orders)", "* !orders", "* -orders", "fills,orders", `"fills"`, "# fills"} {
		_, _, err := parseAccess([]byte("\rdesk cert read " + streams))
		if err == nil || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%q: got %v, want an error in line 2", streams, err)
		}
	}
	file := filepath.Join(t.TempDir(), "token")
	writeAccess(t, file, "\ufeffsecret\r\n")
	if token, err := ReadToken(file); token != "secret" {
		t.Errorf("a token after a byte order mark: %q, %v", token, err)
	}
}

// FuzzAccessComment: whatever a line holds, a comment after it changes no rule.
func FuzzAccessComment(f *testing.F) {
	f.Add("cert read fills [a-c]*")
	f.Fuzz(func(t *testing.T, line string) {
		_, plain, _ := parseAccess([]byte("desk " + line))
		_, commented, _ := parseAccess([]byte("desk " + line + " # cert admin *"))
		if !reflect.DeepEqual(plain, commented) {
			t.Errorf("%v became %v", plain, commented)
		}
	})
}

func TestReaderCannotDisturbProducer(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		ctx, as := bounded(t), client.StreamOptions{Producer: gatewayID}
		s.grant("desk read *", "gateway append *")
		s.open("desk", "a", as) // must not occupy the producer
		gateway := s.open("gateway", "a", as)
		check(t, appendRecord(ctx, gateway))
		_, err := s.dial("desk").OpenWith(ctx, "a", client.StreamOptions{Producer: gatewayID, Takeover: true})
		wantError(t, "takeover by a reader", err, ErrAccess)
		check(t, appendRecord(ctx, gateway))

		s.grant("gateway read *") // it no longer occupies the producer either
		wantError(t, "append after the role ended", appendRecord(ctx, gateway), ErrAccess)
		if n := s.open("ops", "a", as).Newest(); n != 2 {
			t.Errorf("the successor continues after batch %d, want 2", n)
		}
	})
}

func TestNarrowedRoleEndsTail(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		s.grant("desk read a b")
		c, tails := s.raw("desk"), map[string]uint64{}
		for _, name := range []string{"a", "b"} {
			handle := c.open(&protocol.Open{Name: name}).Handle
			tails[name] = c.ask(&protocol.Read{Follow: true, Handle: handle, To: protocol.AnySeq, Lineage: protocol.AnyLineage})
			check(t, c.want(tails[name], &protocol.Records{}))
		}
		s.grant("desk read b", "desk append a")
		wantError(t, "idle tail of the lost stream", c.want(tails["a"], &protocol.Records{}), ErrAccess)
		check(t, appendRecord(bounded(t), s.open("ops", "b", client.StreamOptions{})))
		check(t, c.want(tails["b"], &protocol.Records{}))
	})
}

func TestConsumersOfNestedPrincipals(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	s.grant("desk read *", "desk.eu read *")
	desk, eu := s.open("desk", "a", client.StreamOptions{}), s.open("desk.eu", "a", client.StreamOptions{})
	check(t, eu.Consumer("desk.eu.risk").Commit(bounded(t), 1))   //nolint:staticcheck // a released API
	check(t, desk.Consumer("desk.us.risk").Commit(bounded(t), 1)) //nolint:staticcheck // a released API
	//nolint:staticcheck // a released API
	wantError(t, "another principal's consumer", desk.Consumer("desk.eu.risk").Reset(bounded(t), 0), ErrAccess)
}
