package protocol

// Learn asks for the numbers of texts, which those get that have none, and is the answer, which
// repeats the handle.
//
//	offset size field
//	     0    4 handle
//	     4      texts  an object in JSON: a NewTexts or, in the answer, a TextNumbers
type Learn struct {
	Handle uint32
	JSON   []byte
}

// Type returns TypeLearn.
func (*Learn) Type() Type { return TypeLearn }

func (m *Learn) appendBody(b []byte) []byte { return append(le.AppendUint32(b, m.Handle), m.JSON...) }

func (m *Learn) decode(b []byte) error {
	if err := fixed(TypeLearn, b, 4, true); err != nil {
		return err
	}
	m.Handle, m.JSON = le.Uint32(b), b[4:]
	return nil
}

// NewTexts are texts that are to have numbers in a field.
type NewTexts struct {
	Field string   `json:"field"`
	Texts []string `json:"texts"`
}

// TextNumbers are the numbers of texts, in the order in which they were asked for.
type TextNumbers struct {
	Numbers []uint64 `json:"numbers"`
}
