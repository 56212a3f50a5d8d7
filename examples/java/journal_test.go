package java

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

const fills = 300

// A venue is the other side of the journal's FIX session. It serves one connection at a time.
type venue struct {
	sent []string // the body of each message, by its sequence number less 1; "" for a Logon
	out  io.Writer
}

// reports returns an acknowledgement, the fills of 1 to 300 shares, and a bust of the second.
func reports() []string {
	const common = "37=O1|11=C1|1=alice|55=ACME|54=1|39=1|151=1|14=1|6=1|75=20261012|60=20261012-14:30:00.123|"
	all := []string{"17=N|150=0|" + common}
	for i := 1; i <= fills; i++ {
		all = append(all, fmt.Sprintf("17=E%d|150=F|31=10.25|32=%d|%s", i, i, common))
	}
	return append(all, "17=B|19=E2|150=H|"+common)
}

func (v *venue) write(kind string, seq int, body string) {
	now := time.Now().UTC().Format("20060102-15:04:05.000")
	text := fmt.Sprintf("35=%s|34=%d|49=VENUE|56=DESK|52=%s|%s", kind, seq, now, body)
	text = strings.ReplaceAll(fmt.Sprintf("8=FIX.4.4|9=%d|%s", len(text), text), "|", "\x01")
	var sum byte
	for _, b := range []byte(text) {
		sum += b
	}
	_, _ = fmt.Fprintf(v.out, "%s10=%03d\x01", text, sum) // the journal may have been killed
}

func (v *venue) serve(l net.Listener) {
	for c, err := l.Accept(); err == nil; c, err = l.Accept() {
		v.out = c
		in, fields := bufio.NewReader(c), map[string]string{}
		for field, err := in.ReadString(1); err == nil; field, err = in.ReadString(1) {
			tag, value, _ := strings.Cut(strings.TrimSuffix(field, "\x01"), "=")
			fields[tag] = value
			if tag == "10" {
				v.respond(fields)
			}
		}
		_ = c.Close()
	}
}

func (v *venue) respond(fields map[string]string) {
	const resent = "43=Y|122=20261012-14:30:00|"
	switch fields["35"] {
	case "A":
		v.sent = append(v.sent, "")
		v.write("A", len(v.sent), "98=0|108=30|")
		if len(v.sent) > 1 {
			return
		}
		for _, body := range reports() {
			v.sent = append(v.sent, body)
			v.write("8", len(v.sent), body)
		}
	case "2":
		for seq := must(strconv.Atoi(fields["7"])); seq <= len(v.sent); seq++ {
			if body := v.sent[seq-1]; body != "" {
				v.write("8", seq, resent+body)
			} else {
				v.write("4", seq, fmt.Sprintf("%s123=Y|36=%d|", resent, seq+1))
			}
		}
	}
}

// withhold forwards connections to a server. It passes on as many acknowledgements as are left, and then counts below
// 0 and drops them, so that the journal waits between storing a report and counting it as received.
func withhold(l net.Listener, target string, left *atomic.Int64) {
	for near, err := l.Accept(); err == nil; near, err = l.Accept() {
		far := must(net.Dial("tcp", target))
		go func() {
			_, _ = io.Copy(far, near) // it ends when the journal is killed
			_ = far.Close()
		}()
		go func() {
			defer near.Close()
			for header := make([]byte, protocol.HeaderSize); ; {
				if _, err := io.ReadFull(far, header); err != nil {
					return
				}
				var to io.Writer = near
				if protocol.Type(header[4]) == protocol.TypeAppendedGroup && left.Add(-1) < 0 {
					to = io.Discard
				}
				_, _ = to.Write(header) // the next read fails too
				_, _ = io.CopyN(to, far, int64(binary.LittleEndian.Uint32(header)))
			}
		}()
	}
}

func testJournal(t *testing.T, dir string) {
	address, db := serve(t)
	fix, proxy := listen(t), listen(t)
	var left atomic.Int64
	go new(venue).serve(fix)
	go withhold(proxy, address, &left)
	config := strings.NewReplacer("127.0.0.1:7481", proxy.Addr().String(),
		"9876", strconv.Itoa(fix.Addr().(*net.TCPAddr).Port)).Replace(string(must(os.ReadFile("journal.cfg"))))
	check(t, os.WriteFile(filepath.Join(dir, "journal.cfg"), []byte(config), 0o600))

	// Each run is killed with a report that is stored but not acknowledged. For the last run, that is the bust.
	var log bytes.Buffer
	for _, stored := range []int64{100, 101, 100} {
		left.Store(stored - 1)
		journal := java(t, dir, "-jar", "target/journal.jar", "journal.cfg")
		journal.Stderr = &log
		check(t, journal.Start())
		var ended atomic.Bool
		go func() {
			_ = journal.Wait() // it reports the kill
			ended.Store(true)
		}()
		poll.Until(t, "a withheld acknowledgement", func() bool { return left.Load() < 0 || ended.Load() })
		if ended.Load() {
			t.Fatalf("the journal has ended:\n%s", &log)
		}
		check(t, journal.Process.Kill())
		poll.Until(t, "the journal's end", ended.Load)
	}
	if n := strings.Count(log.String(), "already stored"); n != 2 {
		t.Errorf("%d reports came twice, want 2", n)
	}

	executions := must(db.Open(t.Context(), "executions", store.OpenOptions{}))
	for amendments, want := range map[string][]int{
		"ignore": {fills + 1, fills + 1, fills * (fills + 1) / 2},
		"apply":  {fills - 1, fills - 1, fills*(fills+1)/2 - 2},
	} {
		args := report.Args{"select": "count(), distinct(exec), sum(qty)", "amendments": amendments}
		got := must(executions.Query(t.Context(), "query", args)).Rows[0]
		if strings.Join(got, " ") != fmt.Sprintf("%d %d %d.00000000", want[0], want[1], want[2]) {
			t.Errorf("with the amendments %q, got %v, want %v", amendments, got, want)
		}
	}
}
