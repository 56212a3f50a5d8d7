package syntax

import "testing"

func TestWithoutLists(t *testing.T) {
	got := WithoutLists(`a in [1, "]"] && b in [1, c] && d == "[1]" && e in [1,`)
	if got != `a in [] && b in [1, c] && d == "[1]" && e in [1,` {
		t.Error(got)
	}
}

func TestCutTerms(t *testing.T) {
	for text, want := range map[string][2]string{
		`a == 1 && b == 2 and a != 3`:      {`a == 1 && a != 3`, `b == 2`},
		`b between 1 and 2 && a in [1, 2]`: {`a in [1, 2]`, `b between 1 and 2`},
		`(a == 1 || b == 2) && b == "a"`:   {`(a == 1 || b == 2)`, `b == "a"`},
		`a == 1 && b == 2 || b == 3`:       {`a == 1 && b == 2 || b == 3`, ``},
		`b == 2`:                           {``, `b == 2`},
		`a == 1 &&`:                        {``, `a == 1 &&`},
	} {
		if with, without := CutTerms(text, "a"); [2]string{with, without} != want {
			t.Errorf("%s: got %q and %q, want %q", text, with, without, want)
		}
	}
}
