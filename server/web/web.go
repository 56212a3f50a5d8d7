// Package web is the view of a ledger for people: its streams, their tape next to
// candles, storage, consumers and damage, in a browser. It only reads.
//
//	http.Handle("/ledger/", http.StripPrefix("/ledger", web.New(api, web.Options{})))
//
// The page is plain JavaScript that the binary contains, and asks an
// httpapi.Handler for all data; nothing is loaded from elsewhere.
package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/server/httpapi"
)

//go:embed assets
var embedded embed.FS

// policy lets the page load what is its own, and nobody frame it.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Options configure New.
type Options struct {
	// Hosts are as in httpapi.Options.
	Hosts []string
}

// An asset is a file of the page.
type asset struct {
	content []byte
	zipped  func() []byte // made on first use, so that a server starts no slower
	kind    string
	tag     string
}

// New returns a handler of the page at / and of the API below it, which api serves.
// It may be mounted below any path that ends with a slash, the prefix stripped.
func New(api http.Handler, o Options) http.Handler {
	assets := load()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/")
		if name == "" {
			name = "index.html"
		}
		a, ok := assets[name]
		if !ok || r.Method != http.MethodGet && r.Method != http.MethodHead {
			api.ServeHTTP(w, r)
			return
		}
		if err := httpapi.CheckHost(r, o.Hosts); err != nil {
			http.Error(w, err.Error(), http.StatusMisdirectedRequest)
			return
		}
		h := w.Header()
		h.Set("Content-Type", a.kind)
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "no-cache") // asked for again, and answered with 304 as long as it is the same
		h.Set("Vary", "Accept-Encoding")
		content, tag := a.content, a.tag
		encodings := strings.Split(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",")
		if slices.Contains(encodings, "gzip") {
			h.Set("Content-Encoding", "gzip")
			content, tag = a.zipped(), "W/"+tag
		}
		h.Set("ETag", tag)
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	})
}

// load reads the page's files from the binary.
func load() map[string]asset {
	assets := make(map[string]asset)
	err := fs.WalkDir(embedded, "assets", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := embedded.ReadFile(file)
		sum := sha256.Sum256(b)
		assets[strings.TrimPrefix(file, "assets/")] = asset{
			b,
			sync.OnceValue(func() []byte { return zip(b) }),
			kind(file),
			`"` + hex.EncodeToString(sum[:8]) + `"`,
		}
		return err
	})
	if err != nil {
		panic(err) // the binary's own files can be read
	}
	return assets
}

func zip(content []byte) []byte {
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, _ = w.Write(content) // a buffer takes all
	_ = w.Close()
	return zipped.Bytes()
}

// kind returns a file's media type. Those of scripts must not depend on the system's
// tables: browsers refuse a module of another type.
func kind(file string) string {
	switch ext := path.Ext(file); ext {
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".txt":
		return "text/plain; charset=utf-8"
	default:
		return mime.TypeByExtension(ext)
	}
}
