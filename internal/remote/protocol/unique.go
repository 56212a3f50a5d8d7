package protocol

import "strings"

// Unique makes the server refuse the handle's appends if they repeat a key that is stored at or after Known. The client
// checks the records below, and its own. The server responds with the same message. Send it before the handle's first
// append.
//
//	offset size field
//	     0    4 handle
//	     4    4 flags   1: append although records inside the window are gone
//	     8    8 known   a sequence number
//	    16    8 window  in the stream's unit; 0: no limit
//	    24      fields  the name of the ID; or that of its scope, a comma, and that of the ID
type Unique struct {
	Handle    uint32
	AllowGaps bool
	Known     uint64
	Window    int64
	Fields    []string
}

// Type returns TypeUnique.
func (*Unique) Type() Type { return TypeUnique }

func (m *Unique) appendBody(b []byte) []byte {
	b = le.AppendUint32(b, m.Handle)
	b = le.AppendUint32(b, bitIf(m.AllowGaps, 1))
	b = le.AppendUint64(b, m.Known)
	b = le.AppendUint64(b, uint64(m.Window))
	return append(b, strings.Join(m.Fields, ",")...)
}

func (m *Unique) decode(b []byte) error {
	if err := fixed(TypeUnique, b, 24, true); err != nil {
		return err
	}
	*m = Unique{Handle: le.Uint32(b), AllowGaps: b[4]&1 != 0, Known: le.Uint64(b[8:]), Window: int64(le.Uint64(b[16:])),
		Fields: strings.SplitN(string(b[24:]), ",", 3)}
	if le.Uint32(b[4:]) > 1 || m.Window < 0 {
		return malformed(TypeUnique, "unknown flags or a negative window")
	}
	return nil
}
