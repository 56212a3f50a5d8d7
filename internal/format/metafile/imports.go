package metafile

import "math"

// An Import is one entry of imports.json. If Sum is taken by a file of another symbol or date, the hash
// covers those too. The first Done of its Records are durable. Any further ones are the stream's records
// from Next on, in order, so a resumed import compares the file with the stream from there.
// For a file in key=value folders, Sum may end with those, as in /sym=AAA/.
type Import struct {
	Sum     string `json:"sha256"` // of the file's content, uncompressed: what the file is, whatever its name
	Name    string `json:"name"`   // for people
	Mapping string `json:"mapping"`
	Records uint64 `json:"records"`
	Done    uint64 `json:"done"`
	Next    uint64 `json:"next"`
}

// ImportCut is the Next of an import whose last records were lost. No stream reaches it, so no
// release resumes such an import by position.
const ImportCut uint64 = math.MaxInt64

// CutImports returns the content of imports.json for a copy that lacks the records from end on.
func CutImports(content []byte, end uint64) ([]byte, error) {
	var file struct {
		Version int      `json:"version"`
		Stream  string   `json:"stream"`
		Imports []Import `json:"imports"`
	}
	if err := DecodeSidecar(ImportsFile, content, &file); err != nil {
		return nil, err
	}
	changed := false
	for i := range file.Imports {
		if x := &file.Imports[i]; x.Next > end {
			x.Done, x.Next, changed = 0, ImportCut, true
		}
	}
	if !changed {
		return content, nil
	}
	return EncodeSidecar(file)
}
