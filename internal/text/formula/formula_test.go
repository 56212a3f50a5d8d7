package formula

import "testing"

func escape(m Mode, cell string) string {
	if Escapes(m, cell) {
		return "'" + cell
	}
	return cell
}

var cases = []struct {
	cell         string
	harmful, all bool
}{
	{"=1+1", true, true}, {"=A1", true, true}, {"=", true, true}, {" =1+1", true, true}, {"\t=1", true, true},
	{"＝1+1", true, true}, {"+1+1", true, true}, {"-1-1", true, true}, {"@SUM(A1)", true, true},
	{"+cmd|' /C calc'!A0", true, true}, {"-2+3", true, true}, {"'=1+1", true, true}, {"''@ES#", true, true},
	{"@ES#", false, true}, {"@6E#C", false, true}, {"+CL#", false, true}, {"@ESH24-@ESM24", false, true},
	{"-", false, true}, {"@ES=11", false, true}, {"-A1=B1", true, true}, {"-1e5+1", true, true}, {"-e", false, true},
	{"-1.5e-07", false, false}, {"-.5", false, false},
	{"-12.50", false, false}, {"+7", false, false}, {"'-5", false, false}, {"0700", false, false},
	{"", false, false}, {"'", false, false}, {"'t Hooft", false, false}, {"EUR=", false, false},
	{"BTC-USD", false, false}, {"\xff", false, false}, {"Éa", false, false},
}

func TestEscapes(t *testing.T) {
	for _, c := range cases {
		if Escapes(Harmful, c.cell) != c.harmful || Escapes(All, []byte(c.cell)) != c.all || Escapes(None, c.cell) {
			t.Errorf("%q becomes %q for programs and %q in files", c.cell, escape(Harmful, c.cell), escape(All, c.cell))
		}
	}
}

func FuzzUnescapeUndoesEscape(f *testing.F) {
	for _, c := range cases {
		f.Add(c.cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		for _, m := range []Mode{Harmful, All} {
			if got := Unescape(escape(m, cell)); got != cell {
				t.Errorf("%q comes back as %q", cell, got)
			}
		}
	})
}
