package textio

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding/unicode"

	"example.com/ledger/internal/testkit/longtest"
)

func timeHeader(cells []string) Match {
	i, _ := FindColumn(cells, "time")
	j, _ := FindColumn(cells, "px")
	return Match{Header: i >= 0 && j >= 0, Time: max(i, 0)}
}

// readCSV returns each row as "line:cells", a row that can be set aside as "line:bad", and the final error.
func readCSV(r io.Reader, o CSVOptions) (string, error) {
	o.Match = timeHeader
	c := NewCSV(NewLines(r), o)
	if _, found, err := c.ReadHeader(); !found || err != nil {
		return fmt.Sprint(c.Line(), ":no header"), err
	}
	var rows []string
	for {
		c.Ready() // must not change the result
		cells, err := c.Next()
		switch {
		case err == io.EOF:
			return strings.Join(rows, " "), nil
		case errors.As(err, new(*RowError)):
			cells = []string{"bad"}
		case err != nil:
			return strings.Join(append(rows, fmt.Sprint(c.Line(), ":end")), " "), err
		}
		rows = append(rows, fmt.Sprint(c.Line(), ":", strings.Join(cells, "/")))
	}
}

func TestCSV(t *testing.T) {
	longtest.Sequential(t)
	for _, c := range []struct{ name, in, want, err string }{
		{"semicolons", "time;px\n1;2,5\n", "2:1/2,5", ""},
		{"tabs and an index", "\ttime\tpx\n0\t1\t\"2\"\n", "2:0/1/2", ""},
		{"bars", "time|px\n1|2", "2:1/2", ""},
		{"sep line", "sep=:\r\ntime:px\r\n1:2\r\n", "3:1/2", ""},
		{"ambiguous", "time,px,a;time;px\n", "1:no header", "--delimiter"},
		{"CR", "time,px\r\r1,\"a\rb\"\r3,4\r", "3:1/a\nb 5:3/4", ""},
		{"CR CR LF", "time,px\r\r\n1,2\r\r\n", "2:1/2", ""},
		{"empty rows", ",,\ntime,px\n,\n \n,,,\n\"\",\"\"\n1,2\n", "7:1/2", ""},
		{"trailing delimiters", "time,px\n1,2,\n3,4,\n", "2:1/2 3:3/4", ""},
		{"in the header only", "time,px,\n1,2\n", "2:1/2/", ""},
		{"a stray delimiter", "time,px,note\n1,2,\n3,1,000,\n", "2:1/2/ 3:bad", ""},
		{"in the first row", "time,px,note\n3,1,000,\n1,2,\n", "2:3/1/000 3:end", "without quotes"},
		{"titles", "\"Fills;\nMarch\"\nAccount 7\n\n Time ;PX\n1;2\n", "6:1/2", ""},
		{"a record above the header", "1,2\ntime,px\n3,4\n", "1:no header", "--skip-lines 1"},
		{"concatenated", "Fills\ntime,px\n1,2\n\ufeffFills\n\"TIME\",px\n3,4\n", "3:1/2 6:3/4", ""},
		{"another header", "time,px\n1,2\npx,time\n3,4\n", "2:1/2 3:end", "second header"},
		{"line breaks", "time,px\r\n1,\"a\r\n\r\n2,\"\"b\"\"\"\r\n3,4\r\n", "2:1/a\n\n2,\"b\" 5:3/4", ""},
		{"never closed", "time,px\n1,\"a\n2,3\n", "2:end", "not closed"},
		{"closed by another row", "time,px\n1,\"a\n2,3\n4,\"b\"\n", "2:end", "not closed"},
		{"closed in another column", "time,px\n\"1,a\n2,3\n4,5\"\n", "2:end", "not closed"},
		{"opened after an error", "time,px,n\n1,a\"b,\"c\n2,3,4\nd\"\n", "2:end", "not closed"},
		{"not doubled", "time,px\n1,\"say \"a\" and\n2,3\n\"\n", "2:end", "not closed"},
		{"inches", "time,px\n1,5\" disk\n2,3\n", "2:bad 3:2/3", ""},
		{"a long cell", "time,px\n1,\"" + strings.Repeat("2,3\n", LineMax/4+1), "2:end", "within 262144"},
		{"many columns", strings.Repeat("a,", ColumnsMax+1), "1:no header", "16384 columns"},
	} {
		inputs := [][]byte{[]byte(c.in), []byte("\ufeff" + c.in)}
		for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
			b, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().Bytes([]byte(c.in))
			inputs = append(inputs, b)
		}
		for i, in := range inputs {
			for _, r := range []io.Reader{bytes.NewReader(in), iotest.OneByteReader(bytes.NewReader(in))} {
				got, err := readCSV(r, CSVOptions{})
				if got != c.want || (err == nil) != (c.err == "") || !strings.Contains(fmt.Sprint(err), c.err) {
					t.Errorf("%s, encoding %d: %.80q, %v; want %q, %s", c.name, i, got, err, c.want, c.err)
				}
			}
		}
	}
}

func TestUTF16NeedsItsMark(t *testing.T) {
	for _, text := range []string{"a\x00,\x00b\x00\n\x00", "\x00a\x00,\x00b\x00\n"} {
		if _, err := NewLines(strings.NewReader(text)).First(); !errors.Is(err, ErrNotText) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestReaderReturnsAllThatHasArrived(t *testing.T) {
	const size = 50_000
	in := io.MultiReader(strings.NewReader(strings.Repeat("x", size)), iotest.ErrReader(errors.New("waited")))
	if n, err := NewReader(in).Read(make([]byte, 2*size)); n != size || err != nil {
		t.Errorf("%d bytes, %v", n, err)
	}
}

func TestReadyDoesNotWait(t *testing.T) {
	for _, tail := range []string{"\n", ",,\n", "time,px\n", "3,\"a\nb\n", "3,"} {
		in := io.MultiReader(strings.NewReader("time,px\n1,2\n"+tail), iotest.ErrReader(errors.New("waited")))
		c := NewCSV(NewLines(in), CSVOptions{Match: timeHeader})
		_, _, err := c.ReadHeader()
		if _, nerr := c.Next(); err != nil || nerr != nil || c.Ready() {
			t.Errorf("%q: %v, %v, ready %t", tail, err, nerr, c.Ready())
		}
	}
}

func TestFindColumn(t *testing.T) {
	header := []string{"T", "t", "Trade\u00a0Date", "St\xfcck", "Px", "PX"}
	for name, want := range map[string]int{"T": 0, "t": 1, "tradedate": 2, "STÜCK": 3, "PX": 5, "qty": -1} {
		if got, err := FindColumn(header, name); got != want || err != nil {
			t.Errorf("%s: %d, %v; want %d", name, got, err, want)
		}
	}
	if _, err := FindColumn(header, "px"); err == nil {
		t.Error("two candidates are accepted")
	}
}

// FuzzCSV: any input is read alike in one piece and by bytes, and what the standard library writes is read
// back.
func FuzzCSV(f *testing.F) {
	f.Add("time,px\n1,\"a \"\"b\"\"\n\",,x")
	f.Add("sep=;\rTitle\rpx;time\r\"not closed")
	f.Add("\xff\xfet\x00\x00\xd8")
	f.Fuzz(func(t *testing.T, text string) {
		for _, o := range []CSVOptions{{}, {Least: 2, Width: 3, Time: 1},
			{Unwanted: func(_, cells []string) bool { return len(cells) == 1 }}} {
			whole, _ := readCSV(strings.NewReader(text), o)
			bytewise, _ := readCSV(iotest.OneByteReader(strings.NewReader(text)), o)
			if whole != bytewise && !strings.Contains(text, "\x00") {
				t.Fatalf("%q and %q", whole, bytewise)
			}
		}
		if strings.ContainsAny(text, "\r\x00") || len(text) > LineMax/4 {
			return
		}
		want := []string{"1", "<" + text + ">"}
		var b bytes.Buffer
		_ = csv.NewWriter(&b).WriteAll([][]string{{"time", "px"}, want})
		c := NewCSV(NewLines(&b), CSVOptions{Match: timeHeader})
		_, _, err := c.ReadHeader()
		if got, nerr := c.Next(); err != nil || nerr != nil || !slices.Equal(got, want) {
			t.Fatalf("%q, %v, %v; want %q", got, err, nerr, want)
		}
	})
}
