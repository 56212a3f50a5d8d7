package fix

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/fixlog"
)

func TestSequences(t *testing.T) {
	// A message is NUMBER@SECOND, and then any other tags. A slash begins the next file.
	for _, c := range []struct{ name, log, want string }{
		{"complete", "7@1 8@2 9@3", ""},
		{"gaps", "1@1 3@2 7@3", `: 2; missing messages: 4 ("V>D" lacks 2 before line 2 of 0; "V>D" lacks 4 to 6 before`},
		{"resent", "1@1 4@2 2@3|43=Y 3@3|43=Y 5@4", ""},
		{"partly resent", "1@1 5@2 3@3|43=Y 6@4", `: 2; missing messages: 2 ("V>D" lacks 2 before line 2 of 0; "V>D" lacks 4 `},
		{"gap fill", "1@1 6@2 2@3|35=4|43=Y|123=Y|36=7 7@4", ""},
		{"hard reset", "1@1 9@2|35=4|36=50 50@3", ""},
		{"logon with reset", "1@1 2@2 3@3 1@4|35=A|141=Y 2@5 4@6", `: 1; missing messages: 1 ("V>D" lacks 3 before line 6`},
		{"a reset fills nothing", "1@1 3@2 1@3|35=A 2@4", ": 1; missing messages: 1"},
		{"a reset in the same second", "1@1 2@1 3@1 1@1|35=A 3@1", ": 1; missing messages: 1"},
		{"the log twice", "1@1 2@2 3@3 1@4 1@1 2@2 3@3 1@4 2@5", ""},
		{"two directions", "1@1 1@1|49=D|56=V 2@2 2@2|49=D|56=V", ""},
		{"between files", "1@1 2@2 / 5@5", `"V>D" lacks 3 to 4 before line 1 of 1`},
		{"overlapping files", "1@1 2@2 3@3 / 2@2 3@3 4@4", ""},
		{"resent in the next file", "1@1 3@2 / 2@3|43=Y 4@4", ""},
		{"newest file first", "8@8 9@9 / 1@1 3@3", `: 1; missing messages: 1 ("V>D" lacks 2 before`},
	} {
		var s Sequences
		for file, log := range strings.Split(c.log, " / ") {
			s.BeginFile()
			for i, word := range strings.Fields(log) {
				number, rest, _ := strings.Cut(word, "@")
				body := "34=" + number + "|52=20261012-14:30:0" + rest
				for _, field := range []string{"|35=0", "|49=V", "|56=D"} {
					if !strings.Contains(body, field[:4]) {
						body += field
					}
				}
				m, err := NewScanner(strings.NewReader(fixlog.Message("FIX.4.4", body)), false).Next()
				if err != nil {
					t.Fatal(err)
				}
				s.See(m, fmt.Sprint(file), i+1)
			}
		}
		if got := s.Note(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
