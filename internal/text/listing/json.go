package listing

import (
	"io"
	"unicode/utf8"
)

// jsonWriter writes an array of objects, or an object a line.
type jsonWriter struct {
	w       io.Writer
	columns []Column
	names   [][]byte // quoted, between a brace or comma and the colon
	lines   bool
	rows    int
	flushed bool // the last row's line has been ended early
	line    []byte
}

func quotedNames(columns []Column) [][]byte {
	names := make([][]byte, len(columns))
	for i, c := range columns {
		name := append(make([]byte, 0, shortText), "{,"[min(i, 1)])
		names[i] = append(AppendJSONString(name, []byte(c.Name)), ':')
	}
	return names
}

func (j *jsonWriter) Write(r *Row) error {
	line := j.line[:0]
	switch {
	case j.lines:
	case j.rows == 0:
		line = append(line, "[\n"...)
	case j.flushed:
		line = append(line, ',')
	default:
		line = append(line, ",\n"...)
	}
	j.rows++
	j.flushed = false
	line = j.appendObject(line, r)
	if j.lines {
		line = append(line, '\n')
	}
	j.line = line
	_, err := j.w.Write(line)
	return err
}

// Flush ends the line that the last row is on, for those who read line by line.
func (j *jsonWriter) Flush() error {
	if j.lines || j.rows == 0 || j.flushed {
		return nil
	}
	j.flushed = true
	_, err := io.WriteString(j.w, "\n")
	return err
}

func (j *jsonWriter) Close() error {
	end := "\n]\n"
	switch {
	case j.lines:
		return nil
	case j.rows == 0:
		end = "[]\n"
	case j.flushed:
		end = "]\n"
	}
	_, err := io.WriteString(j.w, end)
	return err
}

func (j *jsonWriter) appendObject(line []byte, r *Row) []byte {
	from := 0
	for i, end := range r.ends[:len(j.columns)] {
		line = appendShort(line, j.names[i])
		switch c, cell := &j.columns[i], r.Buf[from:end]; {
		case c.Kind == Text && (!c.Null || len(cell) > 0):
			line = AppendJSONString(line, cell)
		case len(cell) == 0:
			line = append(line, "null"...)
		case c.Kind == Number || c.Kind == Bool:
			line = appendShort(line, cell)
		default:
			line = append(appendShort(append(line, '"'), cell), '"')
		}
		from = end + 1
	}
	return append(line, '}')
}

const shortText = 16

// appendShort is append, with a single move instead of a call if the text is short.
func appendShort(line, text []byte) []byte {
	n := len(line)
	if len(text) > shortText || cap(text) < shortText || cap(line)-n < shortText {
		return append(line, text...)
	}
	*(*[shortText]byte)(line[n : n+shortText]) = [shortText]byte(text[:shortText])
	return line[:n+len(text)]
}

// AppendJSONString appends s as a JSON string. Bytes that aren't UTF-8 become
// U+FFFD; nothing but quotes, backslashes and control characters is escaped.
func AppendJSONString(line, s []byte) []byte {
	const hex = "0123456789abcdef"
	line = append(line, '"')
	for len(s) > 0 {
		if c := s[0]; c > '"' && c < 0x7f && c != '\\' {
			line, s = append(line, c), s[1:]
			continue
		}
		r, n := utf8.DecodeRune(s)
		switch {
		case r == '"' || r == '\\':
			line = append(line, '\\', byte(r))
		case r < ' ' || r == 0x7f:
			line = append(line, `\u00`...)
			line = append(line, hex[r>>4], hex[r&15])
		default:
			line = utf8.AppendRune(line, r)
		}
		s = s[n:]
	}
	return append(line, '"')
}
