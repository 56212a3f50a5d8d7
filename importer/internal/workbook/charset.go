package workbook

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"golang.org/x/text/encoding/htmlindex"

	"example.com/ledger/internal/text/textio"
)

var (
	errNoElement = errors.New("it has no XML element")
	errCharset   = errors.New("it is neither UTF-8 nor UTF-16: save the workbook again, or the sheet as CSV")
)

// unicodeOnly is a CharsetReader for the result of textio.NewReader. It accepts the encodings that ECMA-376 allows.
func unicodeOnly(label string, text io.Reader) (io.Reader, error) {
	switch strings.ToLower(label) {
	case "utf-16", "utf-16le", "utf-16be":
		return text, nil
	}
	return nil, errCharset
}

// unmarshal decodes a part that describes other parts. Such a part may also declare a legacy character set.
func unmarshal(content []byte, into any) error {
	decoder, converted := xml.NewDecoder(textio.NewReader(bytes.NewReader(content))), false
	decoder.CharsetReader = func(label string, rest io.Reader) (io.Reader, error) {
		if _, err := unicodeOnly(label, rest); err == nil || converted {
			return rest, nil
		}
		charset, err := htmlindex.Get(label)
		if err != nil {
			return nil, errCharset
		}
		converted = true // repeated declarations must not stack up converters
		return charset.NewDecoder().Reader(rest), nil
	}
	err := xml.NewTokenDecoder(oneAlternative{decoder}).Decode(into)
	if errors.Is(err, io.EOF) {
		return errNoElement
	}
	return err
}
