package dictfile

import (
	"fmt"
	"unicode"
)

// LookalikeWarning returns a warning if a string has a character that is invisible, or looks like an ordinary space.
// Otherwise it returns "". Such a string is not changed, because streams may already have it under its own code.
func LookalikeWarning(field, text string) string {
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
