package fix

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"example.com/ledger/internal/testkit/fixlog"
)

// A source is a Scanner or an Ahead.
type source interface {
	Next() (*Message, error)
	Line() int
	Text() []byte
}

// scanAll returns a line for each message or error of a log.
func scanAll(t testing.TB, r io.Reader, skipChecks bool) []string {
	return describeAll(t, NewScanner(r, skipChecks), false)
}

func describeAll(t testing.TB, s source, withText bool) []string {
	var lines []string
	for range 1 << 20 {
		m, err := s.Next()
		if errors.Is(err, io.EOF) {
			return lines
		}
		line := fmt.Sprint(s.Line(), ":")
		if withText {
			line += string(s.Text())
		}
		if wrong, ok := errors.AsType[*Error](err); ok {
			lines = append(lines, line+" "+wrong.Error())
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		m.Fields(func(tag int, value []byte) {
			if tag != tags[bodyLength] {
				line += fmt.Sprintf(" %d=%s", tag, value)
			}
		})
		lines = append(lines, line)
	}
	t.Fatal("the scanner does not end")
	return nil
}

func delimitedBy(delimiter, message string) string {
	return strings.ReplaceAll(message, "\x01", delimiter)
}

var (
	heartbeat = fixlog.Message("FIX.4.2", "35=0|34=2")
	withData  = fixlog.Message("FIX.4.4", "35=8|354=22|355=a|10=000|\n8=FIX.4.4|9=|17=E")
	withText  = fixlog.Message("FIXT.1.1", "35=8|58=one|two|17=E")
	masked    = strings.Replace(fixlog.Message("FIX.4.4", "35=A|95=6|96=secret|554=secret"), "secret", "*", 2)
)

var scannerCases = []struct {
	name, log     string
	want, skipped []string // each is a prefix; skipped is with skipChecks, if that differs
}{
	{name: "prefixes and junk", log: "junk 8=FIX\n<in> " + heartbeat + ")\r\nsession 8=FIX.4.2 is up\n12" + heartbeat,
		want: []string{"2: 35=0 34=2", "4: 35=0 34=2"}},
	{name: "no line breaks", log: heartbeat + heartbeat, want: []string{"1: 35=0 34=2", "1: 35=0 34=2"}},
	{name: "no last delimiter", log: strings.TrimSuffix(heartbeat, "\x01"), want: []string{"1: 35=0 34=2"}},
	{name: "delimiters", log: delimitedBy("|", heartbeat) + delimitedBy("^A", heartbeat) + "\n" +
		delimitedBy(" | ", heartbeat) + delimitedBy(`\u0001`, heartbeat) + delimitedBy(";", heartbeat),
		want: []string{"1: 35=0 34=2", "1: 35=0 34=2", "2: 35=0 34=2", "2: 35=0 34=2", "2: 35=0 34=2"}},
	{name: "data", log: withData + "\n" + heartbeat,
		want: []string{"1: 35=8 354=22 355=a\x0110=000\x01\n8=FIX.4.4\x019= 17=E", "3: 35=0"}},
	{name: "data with bars", log: delimitedBy("|", withData), want: []string{"1: 35=8 354=22 355=a|10=000|\n8=FIX.4.4|9= 17=E"}},
	{name: "a delimiter in text", log: delimitedBy("|", withText), want: []string{"1: 35=8 58=one|two 17=E"}},
	{name: "a wrong checksum", log: strings.Replace(heartbeat, "34=2", "34=3", 1) + "\n" + heartbeat,
		want: []string{"1: tag 10: CheckSum is wrong", "2: 35=0 34=2"}, skipped: []string{"1: 35=0 34=3", "2: 35=0 34=2"}},
	{name: "masked", log: masked + "\n" + heartbeat,
		want:    []string{"1: tag 9: BodyLength is wrong: the body has 21 bytes; if", "2: 35=0"},
		skipped: []string{"1: 35=A 95=6 96=* 554=*", "2: 35=0"}},
	{name: "no length", log: "8=FIX.4.4|35=0|10=???|",
		want: []string{"1: tag 9: the message has no BodyLength"}, skipped: []string{"1: 35=0"}},
	{name: "cut off", log: heartbeat[:23] + "\n" + heartbeat + "\n" + heartbeat[:23] + heartbeat + heartbeat[:23],
		want: []string{"1: tag 10: the message is cut off", "2: 35=0 34=2", "3: tag 10: the message is cut off",
			"3: 35=0 34=2", "3: tag 10: the message is cut off"}},
	{name: "wrapped", log: strings.Replace(heartbeat, "34=2", "34=\n2", 1), want: []string{"1: tag 10: the message is cut"}},
	{name: "lost delimiters", log: delimitedBy("", heartbeat), want: []string{"1: the message has no delimiters"}},
	{name: "no type", log: fixlog.Message("FIX.4.2", "34=2"), want: []string{"1: tag 35: the message lacks"}},
}

func TestScanner(t *testing.T) {
	for _, c := range scannerCases {
		for _, skipChecks := range []bool{false, true} {
			want := c.want
			if skipChecks && c.skipped != nil {
				want = c.skipped
			}
			got := scanAll(t, strings.NewReader(c.log), skipChecks)
			if !slices.EqualFunc(got, want, strings.HasPrefix) {
				t.Errorf("%s, skipping checks %t:\n got %q\nwant %q", c.name, skipChecks, got, want)
			}
		}
	}
}

func TestMessageLimit(t *testing.T) {
	large := func(size int) string { return fixlog.Message("FIX.4.4", "35=B|58="+strings.Repeat("x", size)) + "\n" }
	got := scanAll(t, strings.NewReader(large(MessageMax-100)+large(MessageMax)+heartbeat), false)
	want := []string{"1: 35=B 58=xxx", "2: the message has no end within 1 MiB", "3: 35=0"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %.60q", got)
	}
}

func TestReadErrorIsNotACutMessage(t *testing.T) {
	s := NewScanner(io.MultiReader(strings.NewReader(heartbeat[:23]), iotest.ErrReader(io.ErrClosedPipe)), false)
	if _, err := s.Next(); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v", err)
	}
}

func TestAheadAgreesWithItsScanner(t *testing.T) {
	var log strings.Builder
	for range 3 * batchCount * batchMessages / len(scannerCases) { // each batch is used several times
		for _, c := range scannerCases {
			log.WriteString(c.log + "\n")
		}
	}
	want := describeAll(t, NewScanner(strings.NewReader(log.String()), false), true)
	ahead := ScanAhead(NewScanner(strings.NewReader(log.String()), false), true)
	if got := describeAll(t, ahead, true); !slices.Equal(got, want) {
		t.Errorf("got %d results that differ from the scanner's %d", len(got), len(want))
	}
	if _, err := ahead.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("after the end: %v", err)
	}
	unread := ScanAhead(NewScanner(strings.NewReader(log.String()), false), false)
	if err := errors.Join(ahead.Close(), unread.Close(), unread.Close()); err != nil {
		t.Error(err)
	}
}

// FuzzScanner requires that the result does not depend on how the text arrives.
func FuzzScanner(f *testing.F) {
	for _, c := range scannerCases {
		f.Add(c.log, false)
		f.Add(c.log, true)
	}
	f.Fuzz(func(t *testing.T, log string, skipChecks bool) {
		whole := scanAll(t, strings.NewReader(log), skipChecks)
		bytewise := scanAll(t, iotest.OneByteReader(strings.NewReader(log)), skipChecks)
		if !slices.Equal(whole, bytewise) {
			t.Errorf("at once %q\nbyte by byte %q", whole, bytewise)
		}
	})
}

func TestColumn(t *testing.T) {
	body := "35=8|55=ES|200=202403|453=2|448=FIRM|447=D|452=1|448=ANN|447=D|452=11"
	m, err := NewScanner(strings.NewReader(fixlog.Message("FIX.4.4", body)), false).Next()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"55": "ES", "30": "", "55+30+200": "ES 202403", "447": "D",
		"448[452=11]": "ANN", "448[452=1]": "FIRM", "448[452=3]": "",
		"448": "error", "448[447=D]": "error", "Symbol": "error", "448[452]": "error", "0": "error", "55+": "error",
	} {
		var got []byte
		column, err := ParseColumn(text)
		if err == nil {
			got, err = column.Append(nil, m)
		}
		if err != nil {
			got = []byte("error")
		}
		if string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", text, got, err, want)
		}
	}
}
