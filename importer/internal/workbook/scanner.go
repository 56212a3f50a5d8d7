package workbook

import (
	"encoding/xml"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/text/textio"
)

const (
	tokenMax = 1 << 20 // bytes of a tag, or of a text
	depthMax = 64
)

var errToken = overLimit("a tag or a text is longer than %d MiB", tokenMax>>20)

// A scanner reads the XML of a part in bounded memory. Only a part that is complete and has the right checksum ends
// with io.EOF.
type scanner struct {
	name    string
	part    io.ReadCloser
	text    io.Reader // the part in UTF-8
	decoder *xml.Decoder
	budget  int // bytes that the current token may still read
	depth   int
}

func (b *Book) scan(name string) (*scanner, error) {
	part, err := b.openPart(name, partMax)
	if err != nil {
		return nil, err
	}
	s := &scanner{name: name, part: part}
	s.text = textio.NewReader(part)
	s.decoder = xml.NewDecoder(s)
	s.decoder.CharsetReader = unicodeOnly
	return s, nil
}

// Read implements io.Reader for the decoder, which would otherwise buffer a token of any size.
func (s *scanner) Read(p []byte) (int, error) {
	if s.budget <= 0 {
		return 0, errToken
	}
	n, err := s.text.Read(p)
	s.budget -= n
	return n, err
}

func (s *scanner) token() (xml.Token, error) {
	s.budget = tokenMax
	token, err := s.decoder.Token()
	if errors.Is(err, io.EOF) || errors.Is(err, errToken) {
		return nil, err
	}
	if err != nil {
		return nil, damaged(s.name, err)
	}
	switch token.(type) {
	case xml.StartElement:
		s.depth++
	case xml.EndElement:
		s.depth--
	}
	if s.depth > depthMax {
		return nil, overLimit("XML is nested deeper than %d levels", depthMax)
	}
	return token, nil
}

// next returns the next element at any depth.
func (s *scanner) next() (xml.StartElement, error) {
	for {
		token, err := s.token()
		if start, ok := token.(xml.StartElement); ok || err != nil {
			return start, err
		}
	}
}

// children calls visit for each child of the element that has just begun, and skips what visit leaves of the child.
func (s *scanner) children(visit func(xml.StartElement) error) error {
	for depth := s.depth; s.depth >= depth; {
		token, err := s.token()
		if err != nil {
			return err
		}
		if start, ok := token.(xml.StartElement); ok && s.depth == depth+1 {
			if err := visit(start); err != nil {
				return err
			}
		}
	}
	return nil
}

// appendText appends the text of the element that has just begun.
func (s *scanner) appendText(text []byte) ([]byte, error) {
	for depth := s.depth; s.depth >= depth; {
		token, err := s.token()
		if err != nil {
			return nil, err
		}
		if data, ok := token.(xml.CharData); ok {
			text = append(text, data...)
		}
		if len(text) > tokenMax {
			return nil, errToken
		}
	}
	return text, nil
}

// appendRichText appends a string that may consist of runs. It leaves out phonetic guides.
func (s *scanner) appendRichText(text []byte) ([]byte, error) {
	err := s.children(func(child xml.StartElement) (err error) {
		switch child.Name.Local {
		case "t":
			text, err = s.appendText(text)
		case "r":
			text, err = s.appendRichText(text)
		}
		return err
	})
	return text, err
}

func attribute(element xml.StartElement, name string) string {
	for _, a := range element.Attr {
		if a.Name.Local == name && a.Name.Space == "" {
			return a.Value
		}
	}
	return ""
}

var escapes = lazyregexp.New(`(_x[[:xdigit:]]{4}_)+`)

// unescape decodes _xHHHH_, which stands for a UTF-16 unit that XML cannot hold.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapes.ReplaceAllStringFunc(text, func(run string) string {
		var units []uint16
		for ; run != ""; run = run[len("_xHHHH_"):] {
			unit, _ := strconv.ParseUint(run[2:6], 16, 16) // the expression has checked it
			units = append(units, uint16(unit))
		}
		return string(utf16.Decode(units))
	})
}

// oneAlternative passes on the tokens of a part with each mc:AlternateContent replaced by the content of its
// mc:Fallback. ECMA-376, part 3, asks that of a reader that knows none of the extensions that the choices require.
type oneAlternative struct{ decoder *xml.Decoder }

func isCompatibility(name xml.Name) bool {
	return name.Space == "http://schemas.openxmlformats.org/markup-compatibility/2006"
}

// Token implements xml.TokenReader.
func (a oneAlternative) Token() (xml.Token, error) {
	for {
		token, err := a.decoder.Token()
		start, starts := token.(xml.StartElement)
		end, ends := token.(xml.EndElement)
		switch {
		case starts && isCompatibility(start.Name) && start.Name.Local == "Choice":
			if err := a.decoder.Skip(); err != nil {
				return nil, err
			}
		case starts && isCompatibility(start.Name), ends && isCompatibility(end.Name):
		default:
			return token, err
		}
	}
}
