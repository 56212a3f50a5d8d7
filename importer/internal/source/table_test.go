package source

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/text/textio"
)

func TestParseMapping(t *testing.T) {
	for text, want := range map[string]string{
		"px=price:2": "px:i64:2 price decimal", "qty=size:i32": "qty:i32 size decimal",
		"sym=ticker:text":     "sym:u32 ticker text",
		"id=trade id:u64:int": "id:u64 trade id integer", "px=p:e4:2": "px:i64:2 p integer × 10^-4",
		"side=s:side:u16": "side:u16 s side",
		"k=a:{x:y=1,z=2}": "k:u8 a {x:y=1,z=2}", "ts=t": "ts t auto", "ts=t:ms": "ts t ms",
		"venue_ts=v:iso":        "venue_ts:i64 v iso",
		"side=s:{1=buy,2=sell}": "side:u8 s {1=0,2=1}", "ts=t:date=d": "ts t auto on d",
		"ts=t:date=d:%H:%M:%S": "ts t %H:%M:%S on d",
		"id=i:uuid":            "id_hi:u64 i first half of a UUID id_lo:u64 i second half of a UUID", "px=": "px  ",
	} {
		m, err := ParseMapping(text)
		var got []string
		for i, r := range m.Rules {
			to := r.To
			if len(m.Fields) > 0 {
				to = m.Fields[i].String()
			}
			got = append(got, to+" "+r.From+" "+r.As.about)
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: %q, %v, want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"", "px", "=price", "px=p:19", "px=p:x", "px=p:e19", "px=p:e",
		"px=p:text:int", "k=a:{x}", "k=a:{x=1,x=2}", "k=a:{x=y}", "ts=t:%Q", "ts=t:ms:us"} {
		if m, err := ParseMapping(text); err == nil {
			t.Errorf("%q is taken: %+v", text, m)
		}
	}
	for text, want := range map[string]string{"sym=600519": "sym:u32 \"600519\"",
		"venue=3": "venue:i64 \"3\"", "fee=-0.25": "fee:i64:2 \"-0.25\"", "side=none": "side:u8 2",
		"cond=T": "cond:u32 \"T\""} {
		m, err := ParseConstant(text)
		if err != nil || m.Fields[0].String()+" "+m.Rules[0].As.about != want {
			t.Errorf("%s: %+v, %v, want %s", text, m, err, want)
		}
	}
	p := preset(t, "kraken").WithRules([]Rule{{To: "side"}})
	if slices.ContainsFunc(p.Rules, func(r Rule) bool { return r.To == "side" }) ||
		len(preset(t, "kraken").Rules) != len(p.Rules)+1 {
		t.Error("a rule is not taken away, or from all")
	}
}

// FuzzJSON: no line makes the reader panic, and what it accepts is JSON with the
// same texts.
func FuzzJSON(f *testing.F) {
	f.Add(`{"a":1,"b":"x","c":null}`)
	f.Add(`{"a":1e5,"a":2}`)
	f.Add(`{"c":[{"a":1}]} {}`)
	f.Fuzz(func(t *testing.T, line string) {
		r, err := newJSON(strings.NewReader(line), []string{"a", "b"})
		if errors.Is(err, textio.ErrNotText) {
			return
		}
		cells, err := r.next()
		if err != nil {
			var bad *badRow
			if err != io.EOF && !errors.As(err, &bad) && len(line) < textio.LineMax {
				t.Fatalf("%q: %v", line, err)
			}
			return
		}
		if strings.ContainsAny(line, "\n") {
			return
		}
		var m map[string]any
		d := json.NewDecoder(strings.NewReader(strings.TrimPrefix(line, "\xef\xbb\xbf")))
		d.UseNumber()
		if err := d.Decode(&m); err != nil {
			t.Fatalf("%q is accepted, and is no JSON: %v", line, err)
		}
		for i, name := range r.columns() {
			want := ""
			switch v := m[name].(type) {
			case string:
				want = v
			case json.Number:
				want = v.String()
			case bool:
				want = map[bool]string{true: "true", false: "false"}[v]
			}
			if cells[i] != want {
				t.Fatalf("%q: %s is %q, want %q", line, name, cells[i], want)
			}
		}
	})
}
