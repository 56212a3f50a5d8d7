package fix

import (
	"errors"
	"strings"
	"testing"
	"testing/iotest"
)

// A cut line is refused by the time that the next one is read, which keeps a log of them linear.
func TestCutLinesAreNotSearchedFar(t *testing.T) {
	for _, cut := range []string{"8=FIX.4.4|", "8=FIX.4.4|9=20|35=8|55=A", "8=FIX.4.4^A9=20^A35=8^A55=A",
		"8=FIX.4.4^A9=40^A35=n^A212=30^A213=8=FIX.4.4^A9=5^A35=8"} {
		log := strings.NewReader(strings.Repeat(cut+"\n", 100))
		_, err := NewScanner(iotest.OneByteReader(log), false).Next()
		if read := int(log.Size()) - log.Len(); !errors.Is(err, errCutOff) || read > 3*len(cut) {
			t.Errorf("%q: %v after %d bytes", cut, err, read)
		}
	}
}
