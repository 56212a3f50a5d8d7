package workbook

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

var (
	errNoElement = errors.New("it has no XML element")
	errCharset   = errors.New("it is neither UTF-8 nor UTF-16: save the workbook again, or the sheet as CSV")
)

// fromUTF16 converts a part to UTF-8 if it begins like XML in UTF-16, with or without a byte order mark.
func fromUTF16(part io.Reader) (text io.Reader, converted bool) {
	buffered := bufio.NewReader(part)
	start, _ := buffered.Peek(2) // package zip returns an error again on the next read
	var order unicode.Endianness
	switch string(start) {
	case "\xff\xfe", "<\x00":
		order = unicode.LittleEndian
	case "\xfe\xff", "\x00<":
		order = unicode.BigEndian
	default:
		return buffered, false
	}
	return unicode.UTF16(order, unicode.UseBOM).NewDecoder().Reader(buffered), true
}

// unicodeOnly is a CharsetReader for the result of fromUTF16. It accepts the encodings that ECMA-376 allows.
func unicodeOnly(label string, text io.Reader) (io.Reader, error) {
	switch strings.ToLower(label) {
	case "utf-16", "utf-16le", "utf-16be":
		return text, nil
	}
	return nil, errCharset
}

// unmarshal decodes a part that describes other parts. Such a part may also declare a legacy character set.
func unmarshal(content []byte, into any) error {
	text, converted := fromUTF16(bytes.NewReader(content))
	decoder := xml.NewDecoder(text)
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
