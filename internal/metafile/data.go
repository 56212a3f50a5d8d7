package metafile

import (
	"bytes"
	"encoding/base64"
	"slices"

	"example.com/ledger/internal/disk"
)

// A sidecar can end with a member of many megabytes. These functions keep it from package json, which would take ten
// times as long.
const dataMember = ",\n  \"data\": \""

// EncodeWithData is EncodeSidecar with a last member "data", in base64.
func EncodeWithData(v any, data []byte) ([]byte, error) {
	b, err := members(v)
	if err != nil {
		return nil, err
	}
	b = base64.StdEncoding.AppendEncode(append(b, dataMember...), data)
	return withChecksum(append(b, '"')), nil
}

// DecodeWithData is the inverse of EncodeWithData. path is for errors only.
func DecodeWithData(path string, b []byte, v any) (data []byte, _ error) {
	if err := check(b); err != nil {
		return nil, &disk.CorruptError{Path: path, Offset: -1, Err: err}
	}
	if err := DecodeBeforeData(b, v); err != nil {
		return nil, err
	}
	_, text, _ := bytes.Cut(b, []byte(dataMember))
	text, _, _ = bytes.Cut(text, []byte{'"'})
	return base64.StdEncoding.AppendDecode(nil, text)
}

// DecodeBeforeData reads the other members from the beginning of such a file, without its checksum.
func DecodeBeforeData(b []byte, v any) error {
	if head, _, found := bytes.Cut(b, []byte(dataMember)); found {
		b = append(slices.Clip(head), '}')
	}
	return decodeChecked(version, KeysFile, b, v)
}
