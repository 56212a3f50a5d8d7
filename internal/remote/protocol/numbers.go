package protocol

// Numbers names the fields in which a handle appends plain numbers. If one of them has or gets strings, the server
// refuses a batch whose number would be read as a string, with stream.ErrSchemaMismatch. It has request 0 and no
// response. It replaces an earlier one, also for appends that are unanswered.
//
// A list that begins with "?" asks for a report instead: the server sends a Numbers with one of the fields when it
// first stores such a batch.
//
//	offset size field
//	     0    4 handle
//	     4      names of the fields, with commas between them
type Numbers struct {
	Handle uint32
	Fields string
}

// Type returns TypeNumbers.
func (*Numbers) Type() Type { return TypeNumbers }

func (m *Numbers) appendBody(b []byte) []byte {
	return append(le.AppendUint32(b, m.Handle), m.Fields...)
}

func (m *Numbers) decode(b []byte) error {
	if err := fixed(TypeNumbers, b, 4, true); err != nil {
		return err
	}
	*m = Numbers{Handle: le.Uint32(b), Fields: string(b[4:])}
	return nil
}
