package conformance

import (
	"encoding/binary"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/server"
	"example.com/ledger/store"
)

// An idTrip is a record of idTripFields. The entrances need the fields sym and note.
type idTrip struct {
	Seq             uint64
	TS              int64
	UID             [16]byte
	ClientReference [24]byte
	Sym, Note       uint32
}

const idTripFields = " --durability os --unit ms --field uid:uuid --field client_reference:char24" +
	" --field sym:u32 --field note:u32"

// seedIDTrip makes the stream "s" without the text parser. It has each awkward piece alone, and in random company.
func (c *cell) seedIDTrip(random *rand.Rand) (want table) {
	texts := []string{"", "NA", "NaN", "'=1", "1.23457E+11"}
	for _, piece := range awkward {
		texts = append(texts, piece, piece+awkward[random.IntN(len(awkward))])
	}
	want = newTable("uid client_reference")
	records := make([]idTrip, len(texts))
	for i, text := range texts {
		records[i] = idTrip{TS: *millis(i), UID: c.uuidBytes(uidOf(i))}
		copy(records[i].ClientReference[:], text)
		want.add(uidOf(i), text)
	}
	rows, err := binary.Append(nil, binary.LittleEndian, records)
	c.ok(err)
	c.must("create $S" + idTripFields)
	c.ok(c.pipe(string(rows), "append $S --raw").err)
	return want
}

// storedIDs reads a stream without the text printer.
func (c *cell) storedIDs(name string) result {
	return c.inGoOn(name, func(p program) result {
		t := newTable("uid client_reference")
		typed, err := store.Bind[idTrip](p.s)
		p.ok(err)
		for batch, err := range typed.Scan(p.ctx, store.ScanRequest{}) {
			p.ok(err)
			for _, r := range batch {
				t.add(uuidText(r.UID), strings.TrimRight(string(r.ClientReference[:]), "\x00"))
			}
		}
		return result{table: t}
	})
}

// TestIDRoundTrips writes awkward IDs in every format, and reads each file back at every entrance.
func TestIDRoundTrips(t *testing.T) {
	longtest.Slow(t)
	c := &cell{t, &fixture{location: served, base: t.TempDir()}}
	defer c.close(t)
	path := filepath.Join(c.base, "token")
	c.ok(server.SaveToken(path, token))
	t.Setenv("LEDGER_TOKEN_FILE", path)
	c.root = filepath.Dir(c.dir())
	want := c.seedIDTrip(rand.New(rand.NewPCG(1, 49)))
	c.serve("")
	for _, file := range c.tripFiles() {
		format := filepath.Ext(file)[1:]
		for entrance, read := range entrances {
			if entrance != "import" && format != "csv" && format != "jsonl" {
				continue
			}
			name := "s-" + entrance + "-" + strings.ReplaceAll(file, ".", "-")
			t.Run(name, func(t *testing.T) {
				c := &cell{t, c.fixture}
				c.must("create $ROOT/" + name + idTripFields)
				c.ok(read(c, name, filepath.Join(c.base, file), format))
				c.equal(c.storedIDs(name), want)
			})
		}
	}
}
