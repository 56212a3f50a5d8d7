package dictfile

import (
	"fmt"
	"unicode"
)

// LookalikeWarning returns a warning if a string has a character that is invisible, or looks like an ordinary space.
// So it does if the string looks like no string. Otherwise it returns "".
// Such a string is not changed, because streams may already have it under its own code.
func LookalikeWarning(field, text string) string {
	if text == "0" || text == "(code 0)" {
		return fmt.Sprintf("the %s %q is stored as a name, although Ledger prints that for no string; "+
			"to copy the result of a query, run ledgerctl query --null %[1]s=0", field, text)
	}
	for _, r := range text {
		const nonJoiner, joiner = 0x200c, 0x200d // several scripts spell words with them
		if r <= unicode.MaxASCII || r == nonJoiner || r == joiner || !unicode.In(r, unicode.Zs, unicode.Cf) {
			continue
		}
		return fmt.Sprintf("the %s %.80q has a no-break space or an invisible character (%U), "+
			"so it differs from a name that looks the same", field, text, r)
	}
	return ""
}
