package lazyregexp

import "testing"

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestCompilesOnFirstUse(t *testing.T) {
	if !panics(func() { New("(") }) {
		t.Error("a test has accepted an invalid expression")
	}
	inTest = false
	defer func() { inTest = true }()
	invalid := New("(")
	if !panics(func() { invalid.MatchString("") }) {
		t.Error("an invalid expression was used")
	}
	if got := New(`\d+`).FindString("a12b"); got != "12" {
		t.Errorf("found %q, want 12", got)
	}
}
