package query

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"example.com/ledger/internal/format/table"
	"example.com/ledger/stream"
)

// In the kept state, a checkpoint of orders has its records and its hashes in tables, and only the rest as JSON. The
// positions by both methods need the same tables, which the state then stores once.

// The columns of a table of records. The words of the record follow.
const (
	recordSeq = iota
	recordUseColumn
	recordWords
)

// idsTable has a row for each hash of savedIDs: its hour, and the hash.
const idsTable, idColumns = "ids", 2

// eachPart visits the parts of both streams, with the names of their tables.
func (s *savedOrders) eachPart(visit func(name string, p *savedPart) error) error {
	for i := range s.Orders {
		if err := visit(fmt.Sprint("orders.", i), &s.Orders[i]); err != nil {
			return err
		}
	}
	for i := range s.Fills {
		if err := visit(fmt.Sprint("fills.", i), &s.Fills[i]); err != nil {
			return err
		}
	}
	return nil
}

// PackOrders returns the JSON of a checkpoint without its long lists, and adds those to some tables.
func (keptAPI) PackOrders(c *OrderCheckpoint, tables map[string][]byte) ([]byte, error) {
	s := c.saved
	s.IsPacked, s.Orders, s.Fills = true, slices.Clone(s.Orders), slices.Clone(s.Fills)
	_ = s.eachPart(func(name string, p *savedPart) error { // this cannot fail
		if len(p.Seqs) > 0 {
			p.Width = len(p.Rows) / len(p.Seqs)
			tables[name] = p.packRecords()
		}
		p.Seqs, p.Uses, p.Rows = nil, "", nil
		return nil
	})
	if s.IDs != nil {
		hashes := table.NewBuilder(idColumns)
		for _, hour := range s.IDs.Hours {
			for i := range len(hour.Hashes) / wordSize {
				hashes.Add([]int64{hour.Hour, int64(hour.at(i))})
			}
		}
		tables[idsTable] = hashes.Finish()
		s.IDs = new(*s.IDs)
		s.IDs.Hours = nil
	}
	return (&OrderCheckpoint{s}).MarshalJSON()
}

func (p *savedPart) words() int { return (p.Width + wordSize - 1) / wordSize }

func (p *savedPart) packRecords() []byte {
	records := table.NewBuilder(recordWords + p.words())
	row, padded := make([]int64, recordWords+p.words()), make([]byte, p.words()*wordSize)
	for i, seq := range p.Seqs {
		copy(padded, p.Rows[i*p.Width:][:p.Width])
		clear(padded[:wordSize]) // a record begins with its number, which Substitute replaces
		row[recordSeq], row[recordUseColumn] = int64(seq), int64(p.Uses[i])
		for word := range p.words() {
			row[recordWords+word] = int64(binary.LittleEndian.Uint64(padded[word*wordSize:]))
		}
		records.Add(row)
	}
	return records.Finish()
}

// OpenOrders decodes a checkpoint of orders, with the tables that PackOrders may have written for it. open returns a
// table by its name.
func (keptAPI) OpenOrders(text []byte, open func(name string) *io.SectionReader,
	mem *Budget) (*OrderCheckpoint, error) {
	c, err := parseOrderCheckpoint(text)
	if err != nil || !c.saved.IsPacked {
		return c, err
	}
	c.saved.IsPacked = false
	err = c.saved.eachPart(func(name string, p *savedPart) error { return p.unpackRecords(open(name), mem) })
	if err == nil && c.saved.IDs != nil {
		err = c.saved.IDs.unpackHashes(open(idsTable), mem)
	}
	return c, err
}

func (p *savedPart) unpackRecords(source *io.SectionReader, mem *Budget) error {
	const widthMax = 1 << 16
	if p.Width == 0 {
		return nil
	}
	if p.Width < wordSize || p.Width > widthMax {
		return fmt.Errorf("%w: its records have %d bytes", ErrCheckpoint, p.Width)
	}
	records, err := table.Open(source, recordWords+p.words())
	if err != nil {
		return err
	}
	const copies = 2 // the snapshot gets one
	if err := mem.Reserve(int64(records.Rows()) * int64(copies*p.Width+wordSize)); err != nil {
		return err
	}
	var uses, padded []byte
	p.Seqs, p.Rows = make([]stream.Seq, 0, records.Rows()), make([]byte, 0, records.Rows()*p.Width)
	err = records.Each(func(row []int64) error {
		padded = padded[:0]
		for _, word := range row[recordWords:] {
			padded = binary.LittleEndian.AppendUint64(padded, uint64(word))
		}
		p.Seqs, p.Rows = append(p.Seqs, stream.Seq(row[recordSeq])), append(p.Rows, padded[:p.Width]...)
		uses = append(uses, recordUse(row[recordUseColumn]))
		return nil
	})
	p.Uses, p.Width = string(uses), 0
	return err
}

func (ids *savedIDs) unpackHashes(source *io.SectionReader, mem *Budget) error {
	hashes, err := table.Open(source, idColumns)
	if err != nil {
		return err
	}
	if err := mem.Reserve(int64(hashes.Rows()) * wordSize); err != nil {
		return err
	}
	all := make([]byte, 0, hashes.Rows()*wordSize)
	return hashes.Each(func(row []int64) error {
		if n := len(ids.Hours); n == 0 || ids.Hours[n-1].Hour != row[0] {
			ids.Hours, all = append(ids.Hours, savedHour{Hour: row[0]}), all[len(all):]
		}
		all = binary.LittleEndian.AppendUint64(all, uint64(row[1]))
		ids.Hours[len(ids.Hours)-1].Hashes = slices.Clip(all)
		return nil
	})
}
