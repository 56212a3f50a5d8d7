//go:build compat && unix

package compat

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/wire"
)

func readFrame(t *testing.T, r io.Reader) (wire.Header, []byte) {
	head := make([]byte, wire.HeaderSize)
	_, err := io.ReadFull(r, head)
	check(t, err)
	h, err := wire.DecodeHeader(head, wire.BodyMax)
	check(t, err)
	body := make([]byte, h.Length)
	_, err = io.ReadFull(r, body)
	check(t, err)
	return h, body
}

// call sends a request of docs/spec/wire.md as it is written, and returns its value.
func (s server) call(t *testing.T, request string, rows []byte) string {
	t.Helper()
	conn, err := net.Dial("tcp", s.wire)
	check(t, err)
	defer conn.Close()
	check(t, conn.SetDeadline(time.Now().Add(poll.Patience)))
	exchange := func(number uint64, sent, response wire.Message) {
		_, err := conn.Write(wire.Append(nil, number, sent))
		check(t, err)
		h, body := readFrame(t, conn)
		for h.Type == wire.TypeGrant {
			h, body = readFrame(t, conn)
		}
		if h.Type != response.Type() {
			t.Fatalf("%s: the response is %v: %q", request, h.Type, body)
		}
		check(t, wire.Decode(h, body, response))
	}
	exchange(0, &wire.Hello{Least: 1, Greatest: 1, Token: token}, new(wire.Welcome))
	var result wire.Result
	exchange(1, &wire.Call{JSON: []byte(request), Rows: rows}, &result)

	const valueItem, itemHead = 1, 5
	if len(result.Data) < itemHead || result.Data[0] != valueItem {
		t.Fatalf("%s: the result is %q", request, result.Data)
	}
	return string(result.Data[itemHead:][:binary.LittleEndian.Uint32(result.Data[1:])])
}

// Neither the Go client nor the Python package asks where a producer's newest batch ends.
func TestReleaseProducerEnd(t *testing.T) {
	since(t, "745f641c")
	for _, path := range []string{*oldPath, *newPath} {
		p := newProgram(t, path)
		p.run("create data/fills --capacity 256" + fields)
		s := p.serve("data")
		target := `"name": "fills", "producer": [7` + strings.Repeat(", 0", 15) + "]"
		for batch, end := range []int{0, 3} {
			if batch > 0 {
				s.call(t, `{"op": "append", "number": 1, "new_producer": true, `+target+"}", encode(t, 0, end))
				p.appendRecords("ledger://"+s.wire+"/fills", end, end+2) // those of another writer
			}
			if got := s.call(t, `{"op": "producer_end", `+target+"}", nil); got != fmt.Sprint(end) {
				t.Errorf("%s: after %d batches, the producer ends at %s, want %d", path, batch, got, end)
			}
		}
	}
}
