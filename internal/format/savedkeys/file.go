package savedkeys

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// Encode returns the bytes of keys.json. Without runs it is valid as version 1.
func (f *File) Encode() ([]byte, error) {
	f.Version = 1
	if len(f.Runs()) > 0 {
		f.Version = metafile.KeysVersion
	}
	return metafile.EncodeSidecar(f)
}

// Lost returns the file that replaces a damaged one.
func Lost(stream string) *File {
	f := New(stream)
	f.Damaged = true
	return f
}

// salvage is Lost with the windows that can still be read, so that later drops save their keys.
func salvage(b []byte, stream string) *File {
	f, damaged := Lost(stream), New("")
	f.Unreadable = true
	_ = json.Unmarshal(b, damaged) // the next producer declares what is missing
	for _, r := range damaged.Rules {
		if r != nil && r.Span > 0 {
			f.Declare(r.Window)
		}
	}
	return f
}

// A wholeFile is keys.json with the keys that version 1 has in it.
type wholeFile struct {
	*File
	Rules []wholeRule `json:"rules"`
	Data  []byte      `json:"data"`
}

type wholeRule struct {
	Rule
	Count int `json:"count"` // of its keys in Data
}

// Decode returns a stream's file, or Lost if that is damaged or another stream's. The keys of version 1 become runs in
// memory, which Place.Write stores. The error is disk.ErrVersion.
func Decode(b []byte, stream string) (*File, error) {
	f := New("")
	whole := wholeFile{File: f}
	err := metafile.DecodeSidecarUpTo(metafile.KeysVersion, metafile.KeysFile, b, &whole)
	if errors.Is(err, disk.ErrVersion) {
		return nil, err
	}
	if err != nil || f.Stream != stream {
		return salvage(b, stream), nil
	}
	data := whole.Data
	for _, r := range whole.Rules {
		if r.Span <= 0 || r.Count < 0 || r.Count > len(data)/keySize || slices.ContainsFunc(r.Runs, isMalformed) {
			return salvage(b, stream), nil
		}
		r.Add(runInMemory(data[:r.Count*keySize]))
		data = data[r.Count*keySize:]
		f.Rules = append(f.Rules, &r.Rule)
	}
	return f, nil
}

func isMalformed(r Run) bool { return r.Count == 0 || r.Slots == 0 || max(r.Count, r.Slots) > countMax }

func runInMemory(data []byte) Run {
	if len(data) == 0 {
		return Run{}
	}
	keys := make([]Key, 0, len(data)/keySize)
	for b := range slices.Chunk(data, keySize) {
		keys = append(keys, decodeKey(b))
	}
	var image bytes.Buffer
	image.Grow(len(data) + len(data)/8)
	run, _ := encodeRun(&image, len(keys), sorted(keys)) // neither fails
	run.image, run.Renumbered = image.Bytes(), run.First == 0
	return run
}

// IsOld reports whether the file has its keys in it, as version 1 does.
func (f *File) IsOld() bool { return f.Version == 1 && len(f.Runs()) > 0 }
