package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quickfixgo/quickfix"

	"example.com/ledger/importer/internal/fix"
	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

// randomBody returns distinct tags with arbitrary values. XmlData may contain anything: it is the one data field that
// quickfixgo reads by its length.
func randomBody(random *rand.Rand) string {
	text := func(alphabet ...string) string {
		var b strings.Builder
		for range 1 + random.IntN(12) {
			b.WriteString(alphabet[random.IntN(len(alphabet))])
		}
		return b.String()
	}
	body := "35=8|34=7|49=V|56=D"
	if random.IntN(2) == 0 {
		data := text("|", "10=000|", "8=FIX.4.4|9=5|", "\n", "x", "=")
		body += fmt.Sprintf("|212=%d|213=%s", len(data), data)
	}
	tags := []int{1, 11, 14, 17, 31, 32, 37, 55, 58, 150, 448, 5001, 20110, 110}
	for _, i := range random.Perm(len(tags))[:random.IntN(len(tags))] {
		body += fmt.Sprintf("|%d=%s", tags[i], text("1", "0", "=", "10=", "8=FIX", " ", "\n", "é", "\xff", "."))
	}
	return body + "|9999=end"
}

// The scanner finds the same fields as quickfixgo, and refuses a message whose length quickfixgo refuses.
func TestScannerAgreesWithQuickFIXGo(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	refused := 0
	for range longtest.Short(200, 5000) {
		text := fixlog.Message("FIX.4.4", randomBody(random))
		if random.IntN(5) == 0 && !strings.Contains(text, "\x01213=") { // quickfixgo does not check the length of those
			text = strings.Replace(text, "49=V", "49=VV", 1)
		}
		theirs := quickfix.NewMessage()
		theirError := quickfix.ParseMessage(theirs, bytes.NewBufferString(text))
		ours, ourError := fix.NewScanner(strings.NewReader(text), false).Next()
		if (ourError == nil) != (theirError == nil) {
			t.Fatalf("%q: %v, and quickfixgo: %v", text, ourError, theirError)
		}
		if ourError != nil {
			refused++
			continue
		}
		count := 2 // BeginString and CheckSum
		ours.Fields(func(tag int, value []byte) {
			count++
			want, err := theirs.Body.GetBytes(quickfix.Tag(tag))
			if err != nil {
				want, _ = theirs.Header.GetBytes(quickfix.Tag(tag))
			}
			if !bytes.Equal(value, want) {
				t.Fatalf("%q: tag %d is %q, and for quickfixgo %q", text, tag, value, want)
			}
		})
		if want := len(theirs.Header.Tags()) + len(theirs.Body.Tags()) + len(theirs.Trailer.Tags()); count != want {
			t.Fatalf("%q: %d fields, and for quickfixgo %d", text, count, want)
		}
	}
	if refused == 0 {
		t.Error("no message was damaged")
	}
}
