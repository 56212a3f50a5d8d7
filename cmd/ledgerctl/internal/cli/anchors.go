package cli

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/tier/anchor"
	"example.com/ledger/tier/bucket"
)

// openAnchor returns the anchor that a value of --anchor names.
func openAnchor(location string) (evidence.Anchor, error) {
	if strings.HasPrefix(location, "s3://") {
		return openBucketAnchor(location)
	}
	if urlPattern.MatchString(location) {
		return nil, usagef("%s is an unsupported URL: give a directory or s3://BUCKET/PREFIX, or use --anchor-cmd", location)
	}
	if info, err := os.Stat(location); err != nil {
		return nil, err
	} else if !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory", location)
	}
	if dir := enclosingStream(location); dir != "" {
		return nil, usagef("%s is within the stream %s and would be rolled back with it: give another directory",
			location, dir)
	}
	return evidence.DirAnchor(location), nil
}

// enclosingStream returns the directory of the stream or partition set that contains path, or "".
func enclosingStream(path string) string {
	dir, err := filepath.Abs(path)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return ""
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		for _, name := range []string{metafile.StreamFile, metafile.PartitionsFile} {
			if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
				return dir
			}
		}
	}
	return ""
}

// openBucketAnchor opens s3://BUCKET/PREFIX. Its query has what tier set takes as flags, since each anchor
// may be on another server.
func openBucketAnchor(location string) (evidence.Anchor, error) {
	location, query, _ := strings.Cut(location, "?")
	values, err := url.ParseQuery(query)
	o := bucket.Options{Endpoint: values.Get("endpoint"), Region: values.Get("region"),
		PathStyle: values.Has("path-style")}
	values.Del("endpoint")
	values.Del("region")
	if style := values.Get("path-style"); style == "" || style == "true" {
		values.Del("path-style")
	}
	if err != nil || len(values) > 0 {
		return nil, usagef("a bucket's URL takes only ?endpoint=URL&region=NAME&path-style")
	}
	a, err := anchor.Open(location, o)
	if err != nil {
		return nil, &usageError{err}
	}
	return a, nil
}

// evidenceOptions returns the server's keys and anchors. Their warnings go to its log.
func (s *service) evidenceOptions() evidence.Options {
	o := s.f.signing.options
	o.OnWarning = func(err error) { s.log.Warn("evidence", "err", err) }
	return o
}
