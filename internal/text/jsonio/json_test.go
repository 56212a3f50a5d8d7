package jsonio

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/textio"
)

// rows returns the rows that paths pick out of an input, cells between bars, each with
// the line that it was on.
func rows(in string, paths ...string) (all []string, err error) {
	s, err := NewSelector(paths)
	if err != nil {
		return nil, err
	}
	d := NewDocuments(textio.NewLines(strings.NewReader(in)), s.Lists())
	cells := make([]string, len(paths))
	for {
		v, err := d.Next()
		if err == io.EOF {
			return all, nil
		}
		if err == nil {
			err = s.Select(v)
		}
		for ok := err == nil; ok; {
			if ok, err = s.Next(cells); ok && err == nil {
				all = append(all, fmt.Sprint(d.Number(), ":", strings.Join(cells, "|")))
			}
		}
		if err != nil {
			return all, err
		}
	}
}

func TestSelect(t *testing.T) {
	for _, c := range []struct{ in, paths, want string }{
		{`{"a":1.50,"b":"x\u0079","c":null,"d":true,"e":{"a":2}}`, "a b c d f", "1:1.50|xy||true|"},
		{"{\"a\":1}\n\n {\"a\":2} ", "a", "1:1 3:2"},
		{`{"s":"x@trade","data":{"T":17,"p":"1.5"}}`, "data.p data.T s", "1:1.5|17|x@trade"},
		{`{"data":[{"p":1},{"p":2,"q":3}],"ts":9}`, "ts data[].p data[].q", "1:9|1| 1:9|2|3"},
		{`{"data":{"p":1},"ts":9}` + "\n" + `{"data":[]}` + "\n" + `{"data":null}`, "ts data[].p", "1:9|1"},
		{`{"bids":[["1.5","2"],["1.4","3"]]}`, "bids[0][0] bids[1][1]", "1:1.5|3"},
		{`{"a.b":{"c":1}}`, `"a.b".c`, "1:1"},
		{"[1,[2,3]]\n[4,[5,6]]", "[0] [1][1]", "1:1|3 2:4|6"},
		{"[[1,2],\n[3,4]]", "[][0] [][1]", "1:1|2 2:3|4"},
		{"[{\"a\":1},\n {\"a\":2}]\n", "a", "1:1 2:2"},
		{"[{\"a\":1},{\"a\":2}]", "[].a", "1:1 1:2"},
		{"{\n \"a\": 1\n}\n{\n \"a\": 2}", "a", "3:1 5:2"},
		{"[]", "a", ""},
		{"", "a", ""},
	} {
		got, err := rows(c.in, strings.Fields(c.paths)...)
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s of %q: %q, %v, want %q", c.paths, c.in, got, err, c.want)
		}
	}
}

func TestSelectRefuses(t *testing.T) {
	for _, c := range []struct{ in, paths, say string }{
		{`{"a":1,"a":2}`, "a", "duplicate"},
		{"{\"a\":\"\xff\"}", "a", "UTF-8"},
		{`{"a":[1]}`, "a", "neither a number"},
		{`{"a":{}}`, "a", "neither a number"},
		{`{"a":1}{}`, "a", "one a line"},
		{`{"a":1`, "a", "ends within"},
		{"{\"a\":1,\n", "a", "ends within"},
		{"[{\"a\":1},", "a", "ends within"},
		{`{"a":01}`, "a", "bad JSON"},
		{`x`, "a", "bad JSON"},
		{"{\"a\":1}\n2", "a", "neither"},
		{`{}`, "a..b", "not a path"},
		{`{}`, "a[x]", "not a path"},
		{`{}`, "a[].b[].c", "[] once"},
		{`{}`, "a[].b c[].b", "another list"},
	} {
		if got, err := rows(c.in, strings.Fields(c.paths)...); err == nil ||
			!strings.Contains(err.Error(), c.say) {
			t.Errorf("%s of %q: %q, %v, want …%s", c.paths, c.in, got, err, c.say)
		}
	}
}

// FuzzSelect: nothing makes it panic.
func FuzzSelect(f *testing.F) {
	f.Add(`{"a":[{"b":1}],"c":"\u0041"}`, "a[].b c")
	f.Add("[[1,2],[3,4]]", "[][1]")
	f.Fuzz(func(t *testing.T, in, paths string) {
		rows(in, strings.Fields(paths)...)
	})
}

type endless byte

func (e endless) Read(p []byte) (int, error) {
	return copy(p, bytes.Repeat([]byte{byte(e)}, len(p))), nil
}

func TestJSONLimits(t *testing.T) {
	longtest.Sequential(t)
	for want, rest := range map[string]endless{"64 MiB": '\n', "limit of 10000 levels": '['} {
		lines := textio.NewLines(io.MultiReader(strings.NewReader("[{\"a\":\n"), rest))
		_, err := NewDocuments(lines, false).Next()
		if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 400 {
			t.Errorf("%.500v, want %s", err, want)
		}
	}
}
