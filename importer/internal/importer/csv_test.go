package importer

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/schema"
)

func statement(t *testing.T) Options {
	o := mapped(t, "csv", "ts=time:s", "sym=symbol:text")
	o.Schema = must(schema.New(schema.Millisecond, o.Schema.Field(0), schema.Field{Name: "qty", Kind: schema.I64}))
	return o
}

func TestSpellingsOfAStatement(t *testing.T) {
	want := []string{"1700000000000 sym=A qty=1", "1700000001000 sym=B qty=2"}
	for _, content := range []string{
		"Fills\n\nTime; SYMBOL ;Qty;Geb\xfchr\n1700000000;A;1;\x80\n;;;\n1700000001;B;2;\n",
		"time,symbol,qty\n1700000000,A,1\n1700000001,B,2,\n",
		"time,Symbol,symbol,qty,note\n1700000000,x,A,1,\"\n1700000005,x,C,9,\n\"\n1700000001,x,B,2,\n",
	} {
		if got, _, err := load(t, statement(t), content); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %q, %v", content, got, err)
		}
	}
	for content, reason := range map[string]string{
		"time,symbol,Qty,QTY\n1700000000,A,1,2\n":  `could be "Qty" or "QTY"`,
		"Fills\ntime;ticker;qty\n1700000000;A;1\n": `no column "symbol"; it has time, ticker, qty`,
		"time,symbol,qty\n1700000000,\xc4,1\n":     "line 2",
	} {
		if _, _, err := load(t, statement(t), content); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%q: %v, want %s", content, err, reason)
		}
	}
	o := statement(t)
	o.Rejects = new(bytes.Buffer)
	if got, _, err := load(t, o, "time,symbol,qty\n1,\"A,1\n2,B,2\n"); !errors.Is(err, textio.ErrQuote) || got != nil {
		t.Errorf("an open quote: %q, %v", got, err)
	}
}

func TestSections(t *testing.T) {
	o := statement(t)
	o.Preset.Filters = []source.Filter{{Column: "Trades", Values: []string{"Trades"}},
		{Column: "Header", Values: []string{"Data"}}}
	content := text("Statement,Header,Name", "Cash,Data,x,2024,5", "Trades,Header,symbol,time,qty",
		"Trades,Data,A,1700000000,1", "Trades,Total,1", "Trades,Header,qty,fee,time,symbol",
		"Trades,Data,2,0,1700000001,B", "Dividends,Header,Date,Amount", "Dividends,Data,2024-03-05,3")
	got, r, err := load(t, o, content)
	if err != nil || r.Skipped != 3 ||
		!slices.Equal(got, []string{"1700000000000 sym=A qty=1", "1700000001000 sym=B qty=2"}) {
		t.Errorf("%q, %+v, %v", got, r, err)
	}
	_, _, err = load(t, o, content+"Trades,Data,2\n")
	if wrong, ok := errors.AsType[*source.RowError](err); !ok || wrong.Row != 10 {
		t.Errorf("a damaged trade: %v", err)
	}
}

func TestNewStreamAfterFailure(t *testing.T) {
	const old, grown = "time,symbol,qty\n1,A,1\n", "time,symbol,qty\n1,A,1\n2,A,1\n"
	root, o := t.TempDir(), statement(t)
	o.Dir = filepath.Join(root, "s")
	if _, _, err := load(t, o, old, grown); !errors.Is(err, ErrOverlap) || left(t, root) != nil {
		t.Errorf("two files: %v, and %q is left", err, left(t, root))
	}
	o.Paths, o.Stdin = []string{"-"}, strings.NewReader("time,symbol,qty\n1,A,x\n")
	if _, _, err := load(t, o); err == nil || left(t, root) != nil {
		t.Errorf("a pipe: %v, and %q is left", err, left(t, root))
	}
}

func TestEqualBytesOfOtherDays(t *testing.T) {
	o := mapped(t, "csv", "ts=time", "qty=qty")
	o.Dir, o.Preset.FileName = filepath.Join(t.TempDir(), "s"), must(source.FilePattern("close_{date}"))
	for _, day := range []string{"2024-03-04", "2024-03-05"} {
		o.Paths = append(o.Paths, filepath.Join(t.TempDir(), "close_"+day+".csv"))
		must(0, os.WriteFile(o.Paths[len(o.Paths)-1], []byte("time,qty\n16:00:00,1\n"), 0o600))
	}
	server := serveRoles(t)("admin")
	for _, there := range []uint64{0, 2} {
		got, local, err := load(t, o)
		want := []string{"1709568000000000000 qty=1", "1709654400000000000 qty=1"}
		if err != nil || local.There != there || !slices.Equal(got, want) {
			t.Errorf("directory: %q, %+v, %v", got, local, err)
		}
		if r, err := Into(t.Context(), server, "s", o); err != nil || r.There != there || r.Appended != 2-there {
			t.Errorf("server: %+v, %v", r, err)
		}
	}
}
