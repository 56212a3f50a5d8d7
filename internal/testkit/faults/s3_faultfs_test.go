//go:build faultfs && linux

package faults

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// s3Address is where the mock listens, on the loopback device of each machine's own network.
const s3Address = "127.0.0.1:24600"

// An s3Mock is one S3 bucket in memory, without versions. It can accept requests and never answer them.
type s3Mock struct {
	mu        sync.Mutex
	objects   map[string]s3Object
	silence   chan struct{} // closed when it answers again; nil while it does
	held      int           // requests that the current silence has swallowed
	heldReads int           // those of them that asked for a part of an object
}

type s3Object struct {
	data     []byte
	metadata http.Header
	stored   time.Time
}

// listen serves the bucket inside a space.
func (b *s3Mock) listen(t *testing.T, s *space) {
	t.Helper()
	var listener net.Listener
	check(t, s.do(func() (err error) {
		listener, err = net.Listen("tcp", s3Address)
		return err
	}))
	server := &http.Server{Handler: b, ReadHeaderTimeout: patience}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
}

// silent swallows all requests until undo is called, which breaks their connections.
func (b *s3Mock) silent() (undo func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.silence = make(chan struct{})
	b.held, b.heldReads = 0, 0
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		close(b.silence)
		b.silence = nil
	}
}

// swallowed counts the requests of the current silence.
func (b *s3Mock) swallowed() (reads, others int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.heldReads, b.held - b.heldReads
}

// hold returns the end of the silence that swallows a request, or nil.
func (b *s3Mock) hold(r *http.Request) <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.silence == nil {
		return nil
	}
	b.held++
	if r.Header.Get("Range") != "" {
		b.heldReads++
	}
	return b.silence
}

func (b *s3Mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if over := b.hold(r); over != nil {
		select {
		case <-over:
		case <-r.Context().Done():
		}
		panic(http.ErrAbortHandler)
	}
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	switch {
	case key == "":
		b.list(w, r)
	case r.Method == http.MethodPut:
		b.put(w, r, key)
	case r.Method == http.MethodDelete:
		b.mu.Lock()
		delete(b.objects, key)
		b.mu.Unlock()
		w.WriteHeader(http.StatusNoContent)
	default:
		b.get(w, r, key)
	}
}

func s3Error(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
}

func (b *s3Mock) put(w http.ResponseWriter, r *http.Request, key string) {
	var body io.Reader = r.Body
	if strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING") {
		body = httputil.NewChunkedReader(body) // signed chunks have the syntax of HTTP's
	}
	data, err := io.ReadAll(body)
	if err != nil {
		s3Error(w, http.StatusBadRequest, "IncompleteBody")
		return
	}
	metadata := r.Header.Clone()
	maps.DeleteFunc(metadata, func(name string, _ []string) bool { return !strings.HasPrefix(name, "X-Amz-Meta-") })
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, exists := b.objects[key]; exists && r.Header.Get("If-None-Match") != "" {
		s3Error(w, http.StatusPreconditionFailed, "PreconditionFailed")
		return
	}
	b.objects[key] = s3Object{data: data, metadata: metadata, stored: time.Now()}
	w.Header().Set("ETag", `"x"`)
}

func (b *s3Mock) get(w http.ResponseWriter, r *http.Request, key string) {
	b.mu.Lock()
	object, exists := b.objects[key]
	b.mu.Unlock()
	if !exists {
		s3Error(w, http.StatusNotFound, "NoSuchKey")
		return
	}
	maps.Copy(w.Header(), object.metadata)
	w.Header().Set("ETag", `"x"`)
	http.ServeContent(w, r, "", object.stored, bytes.NewReader(object.data))
}

// list answers with all keys that match, in one page.
func (b *s3Mock) list(w http.ResponseWriter, r *http.Request) {
	type entry struct {
		XMLName      xml.Name
		Key          string
		Size         int
		LastModified time.Time
		IsLatest     bool
	}
	var page struct {
		XMLName xml.Name
		Entries []entry
	}
	query := r.URL.Query()
	page.XMLName.Local = "ListBucketResult"
	element := xml.Name{Local: "Contents"}
	after := query.Get("start-after")
	if query.Has("versions") {
		page.XMLName.Local = "ListVersionsResult"
		element.Local = "Version"
		after = query.Get("key-marker")
	}
	b.mu.Lock()
	for _, key := range slices.Sorted(maps.Keys(b.objects)) {
		if strings.HasPrefix(key, query.Get("prefix")) && key > after {
			object := b.objects[key]
			page.Entries = append(page.Entries, entry{element, key, len(object.data), object.stored.UTC(), true})
		}
	}
	b.mu.Unlock()
	_ = xml.NewEncoder(w).Encode(page)
}
