package protocol

// GroupMax is how many batches an AppendGroup has at most.
const GroupMax = 1024

const (
	groupFields   = 24 // of an AppendGroup, before its counts
	groupedFields = 16 // of an AppendedGroup, before its outcomes
	outcomeFields = 16 // of an Outcome, before its Error

	outcomeRepeated = 1
	outcomeFailed   = 2
)

// AppendGroup stands for several AppendRecords with consecutive numbers, any sequence number and no timeout. Each batch
// keeps its own outcome. The response is an AppendedGroup, or an Error for all batches. Send it only if the Welcome
// allows it.
//
//	offset size field
//	     0    4 crc      as in AppendRecords
//	     4    4 handle
//	     8    8 number   of the first batch, at least 1
//	    16    4 chain
//	    20    4 batches  1 to GroupMax
//	    24      counts   4 bytes for each batch: its records, at least 1
//	            records  of all batches
type AppendGroup struct {
	Handle uint32
	Number uint64
	Chain  uint32
	Counts []uint32
	Rows   []byte
}

// Type returns TypeAppendGroup.
func (*AppendGroup) Type() Type { return TypeAppendGroup }

func (m *AppendGroup) appendBody(b []byte) []byte {
	b = le.AppendUint32(b, 0)
	b = le.AppendUint32(b, m.Handle)
	b = le.AppendUint64(b, m.Number)
	b = le.AppendUint32(b, m.Chain)
	b = le.AppendUint32(b, uint32(len(m.Counts)))
	for _, count := range m.Counts {
		b = le.AppendUint32(b, count)
	}
	return append(b, m.Rows...)
}

func (m *AppendGroup) decode(b []byte) error {
	if err := fixed(TypeAppendGroup, b, groupFields, true); err != nil {
		return err
	}
	number, batches := le.Uint64(b[8:]), le.Uint32(b[20:])
	if batches == 0 || batches > GroupMax || number == 0 || number+uint64(batches) < number {
		return malformed(TypeAppendGroup, "%d batches from number %d", batches, number)
	}
	rowsAt := groupFields + 4*int(batches)
	if err := fixed(TypeAppendGroup, b, rowsAt, true); err != nil {
		return err
	}
	*m = AppendGroup{Handle: le.Uint32(b[4:]), Number: number, Chain: le.Uint32(b[16:]),
		Counts: make([]uint32, batches), Rows: b[rowsAt:]}
	var records uint64
	for i := range m.Counts {
		m.Counts[i] = le.Uint32(b[groupFields+4*i:])
		if m.Counts[i] == 0 {
			return malformed(TypeAppendGroup, "batch %d has no records", i)
		}
		records += uint64(m.Counts[i])
	}
	if records > uint64(len(m.Rows)) {
		return malformed(TypeAppendGroup, "%d records in %d bytes", records, len(m.Rows))
	}
	return checkRows(TypeAppendGroup, uint32(records), m.Rows)
}

// AppendedGroup answers AppendGroup.
//
//	offset size field
//	     0    8 durable     the records below are on disk
//	     8    4 remembered  for how many of the producer's newest batches a retry gets the first answer; 0: not known
//	    12    4 zero
//	    16      outcomes    of all batches, in order
type AppendedGroup struct {
	Durable    uint64
	Remembered uint32
	Outcomes   []Outcome
}

// An Outcome is what became of consecutive batches of a group. They have the same error, or their records are
// consecutive too.
//
//	offset size field
//	     0    4 batches  at least 1
//	     4    4 flags    1: they had been appended before
//	                     2: they have failed
//	     8    8 first    number of the first record; with flag 2, the length of the error
//	    16      error    with flag 2: the body of an Error
type Outcome struct {
	Batches  uint32
	First    uint64
	Repeated bool
	Error    *Error // nil if they are stored
}

// Type returns TypeAppendedGroup.
func (*AppendedGroup) Type() Type { return TypeAppendedGroup }

func (m *AppendedGroup) appendBody(b []byte) []byte {
	b = le.AppendUint64(b, m.Durable)
	b = le.AppendUint32(b, m.Remembered)
	b = le.AppendUint32(b, 0)
	for _, o := range m.Outcomes {
		b = le.AppendUint32(b, o.Batches)
		if o.Error == nil {
			b = le.AppendUint32(b, bitIf(o.Repeated, outcomeRepeated))
			b = le.AppendUint64(b, o.First)
			continue
		}
		failure := o.Error.appendBody(nil)
		b = le.AppendUint32(b, outcomeFailed)
		b = le.AppendUint64(b, uint64(len(failure)))
		b = append(b, failure...)
	}
	return b
}

func (m *AppendedGroup) decode(b []byte) error {
	if err := fixed(TypeAppendedGroup, b, groupedFields, true); err != nil {
		return err
	}
	*m = AppendedGroup{Durable: le.Uint64(b), Remembered: le.Uint32(b[8:])}
	left := uint32(GroupMax)
	for b = b[groupedFields:]; len(b) > 0; {
		var o Outcome
		size, err := o.decode(b)
		if err != nil {
			return err
		}
		if o.Batches == 0 || o.Batches > left {
			return malformed(TypeAppendedGroup, "an outcome of %d batches", o.Batches)
		}
		left -= o.Batches
		m.Outcomes = append(m.Outcomes, o)
		b = b[size:]
	}
	return nil
}

// decode reads the outcome that b begins with, and returns its length.
func (o *Outcome) decode(b []byte) (size int, err error) {
	if err := fixed(TypeAppendedGroup, b, outcomeFields, true); err != nil {
		return 0, err
	}
	o.Batches = le.Uint32(b)
	flags, value, rest := le.Uint32(b[4:]), le.Uint64(b[8:]), b[outcomeFields:]
	if flags&outcomeFailed == 0 {
		o.First, o.Repeated = value, flags&outcomeRepeated != 0
		return outcomeFields, nil
	}
	if value > uint64(len(rest)) {
		return 0, malformed(TypeAppendedGroup, "an error of %d bytes in %d", value, len(rest))
	}
	o.Error = new(Error)
	return outcomeFields + int(value), o.Error.decode(rest[:value])
}
