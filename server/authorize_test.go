package server

import (
	"iter"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"example.com/ledger/store"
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
		ctx := bounded(t)
		s.grant("desk read *", "gateway append *")
		check(t, errorOf(s.raw("desk").openAs(gatewayID, 1, false))) // must not occupy the producer
		gateway := s.gateway("gateway", store.ProducerOptions{})
		check(t, appendRecord(ctx, gateway))
		wantError(t, "takeover by a reader", errorOf(s.raw("desk").openAs(gatewayID, 2, true)), ErrAccess)
		check(t, appendRecord(ctx, gateway))

		s.grant("gateway read *") // it no longer occupies the producer either
		wantError(t, "append after the role ended", appendRecord(ctx, gateway), ErrAccess)
		if n := s.gateway("ops", store.ProducerOptions{}).Newest(); n != 2 {
			t.Errorf("the successor continues after batch %d, want 2", n)
		}
	})
}

func TestNarrowedRoleEndsTail(t *testing.T) {
	atEachSite(t, func(t *testing.T, s *site) {
		s.grant("desk read a b")
		ctx, c := bounded(t), s.dial("desk")
		tails := map[string]func() (store.Records, error, bool){}
		for _, name := range []string{"a", "b"} {
			next, stop := iter.Pull2(openStream(t, c, name).Scan(ctx, store.ScanRequest{Last: new(uint64(1)), Follow: true}))
			defer stop()
			_, err, _ := next()
			check(t, err)
			tails[name] = next
		}
		s.grant("desk read b", "desk append a")
		_, err, _ := tails["a"]()
		wantError(t, "idle tail of the lost stream", err, ErrAccess)
		check(t, appendRecord(ctx, s.open("ops", "b")))
		if step, err, _ := tails["b"](); err != nil || step.Len() != 1 {
			t.Errorf("the other tail got %d records, %v", step.Len(), err)
		}
	})
}

func TestConsumersOfNestedPrincipals(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), false)
	s.grant("desk read *", "desk.eu read *")
	reset := func(who, name string) error {
		c, err := s.open(who, "a").Consumer(bounded(t), name)
		check(t, err)
		return c.Reset(bounded(t), 1)
	}
	check(t, reset("desk.eu", "desk.eu.risk"))
	check(t, reset("desk", "desk.us.risk"))
	wantError(t, "another principal's consumer", reset("desk", "desk.eu.risk"), ErrAccess)
}
