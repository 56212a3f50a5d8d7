package jsonio

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/text/textio"
)

// A jsonValue reads one JSON value, which is strict: UTF-8, no member twice. What it
// returns are parts of the value's text where nothing in them is escaped.
type jsonValue struct {
	dec   *jsontext.Decoder
	buf   bytes.Buffer
	text  []byte
	plain []byte // strings without their escapes, of all values since the last reset
}

func (j *jsonValue) begin(text []byte) {
	if j.dec == nil {
		j.dec = jsontext.NewDecoder(new(bytes.Buffer))
	}
	j.text, j.buf = text, *bytes.NewBuffer(text)
	j.dec.Reset(&j.buf)
}

// end checks that nothing follows the value.
func (j *jsonValue) end() error {
	if _, err := j.dec.ReadToken(); err != io.EOF {
		return errors.New("text after the JSON value: write one a line")
	}
	return nil
}

// read returns the next value as it is written.
func (j *jsonValue) read() (jsontext.Value, error) {
	v, err := j.dec.ReadValue()
	if err != nil {
		return nil, plainError(err)
	}
	end := int(j.dec.InputOffset())
	return j.text[end-len(v) : end], nil
}

// token reads a bracket.
func (j *jsonValue) token() error {
	_, err := j.dec.ReadToken()
	return plainError(err)
}

// unquote returns a string's contents.
func (j *jsonValue) unquote(v jsontext.Value) (string, error) {
	if bytes.IndexByte(v, '\\') < 0 {
		return alias(v[1 : len(v)-1]), nil
	}
	from := len(j.plain)
	var err error
	j.plain, err = jsontext.AppendUnquote(j.plain, v)
	return alias(j.plain[from:]), err
}

// scalar reads a string's contents, a number, true or false as it is written, and
// nothing for null.
func (j *jsonValue) scalar() (string, error) {
	v, err := j.read()
	if err != nil {
		return "", err
	}
	switch v.Kind() {
	case 'n':
		return "", nil
	case '{', '[':
		return "", fmt.Errorf("%.40q is neither a number nor a string", v)
	case '"':
		return j.unquote(v)
	}
	return alias(v), nil
}

// An Object reads JSON objects that have no others in them.
type Object struct{ json jsonValue }

// Members calls f for each member of the object that a text is, with the text of its
// value: a string's contents, a number, true or false as it is written, and nothing for
// null.
func (o *Object) Members(text string, f func(name, value string) error) error {
	j := &o.json
	j.plain = j.plain[:0]
	j.begin([]byte(text))
	if j.dec.PeekKind() != '{' {
		return errors.New("not a JSON object")
	}
	if err := j.token(); err != nil {
		return err
	}
	for j.dec.PeekKind() != '}' {
		quoted, err := j.read()
		if err != nil {
			return err
		}
		name, err := j.unquote(quoted)
		if err != nil {
			return err
		}
		value, err := j.scalar()
		if err != nil {
			return fmt.Errorf("%.40s: %w", name, err)
		}
		if err := f(name, value); err != nil {
			return err
		}
	}
	return errors.Join(j.token(), j.end())
}

// plainError is an error of jsontext without the name of that package.
func plainError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, textio.ErrDocument):
		return textio.ErrDocument
	case strings.HasSuffix(cause(err).Error(), "exceeded max depth"): // jsontext exports no error for it
		return errors.New("JSON is nested deeper than the limit of 10000 levels")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("bad JSON: it ends within a value")
	}
	return fmt.Errorf("bad JSON: %.300s", wording.WithoutPrefix(err, "jsontext: "))
}

// cause returns an error of jsontext without its position.
func cause(err error) error {
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok && syntax.Err != nil {
		return syntax.Err
	}
	return err
}

// Quoted reports whether the current member's value is a string. Call it from the callback of Members.
func (o *Object) Quoted() bool { return o.json.text[o.json.dec.InputOffset()-1] == '"' }
