package storetest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/ledger/tier/bucket"
)

// A Fate is what happens to a request.
type Fate int

const (
	// Fine: it is answered.
	Fine Fate = iota
	// Lost: it never arrives.
	Lost
	// Done: it is carried out, and its answer is lost.
	Done
)

// ErrCut is the error of a request that Memory was told to fail.
var ErrCut = errors.New("connection cut")

// A Memory is a bucket in memory that fails as it is told to. The zero value is ready.
type Memory struct {
	// Decide, if not nil, is asked for the fate of each request: its number from 0, the
	// operation and the key. It is called with a lock held.
	Decide func(n int, op, key string) Fate

	mu       sync.Mutex
	requests int
	read     map[string]int64 // bytes, by key
	objects  map[string]object
	clock    time.Time
}

type object struct {
	body     []byte
	modified time.Time
}

// Tick moves the store's clock.
func (m *Memory) Tick(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clock = m.now().Add(d)
}

func (m *Memory) now() time.Time {
	if m.clock.IsZero() {
		m.clock = time.Now().Truncate(time.Second)
	}
	return m.clock
}

// Requests returns how many requests there were.
func (m *Memory) Requests() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.requests
}

// Read returns how many bytes of the objects were read whose keys have part.
func (m *Memory) Read(part string) (n int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, bytes := range m.read {
		if strings.Contains(key, part) {
			n += bytes
		}
	}
	return n
}

// Objects returns a copy of what is stored, by key.
func (m *Memory) Objects() map[string][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := make(map[string][]byte)
	for key, o := range m.objects {
		out[key] = o.body
	}
	return out
}

// Set replaces an object behind everybody's back, or removes it where body is nil.
func (m *Memory) Set(key string, body []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if body == nil {
		delete(m.objects, key)
		return
	}
	m.objects[key] = object{body, m.now()}
}

// request runs f as one request.
func (m *Memory) request(ctx context.Context, op, key string, f func() error) error {
	if err := ctx.Err(); err != nil {
		return &bucket.Error{Op: op, Bucket: m.String(), Key: key, Err: err}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	fate := Fine
	if m.Decide != nil {
		fate = m.Decide(m.requests, op, key)
	}
	m.requests++
	if m.objects == nil {
		m.objects, m.read = make(map[string]object), make(map[string]int64)
	}
	var err error
	if fate != Lost {
		err = f()
	}
	if fate != Fine {
		err = ErrCut
	}
	if err != nil {
		return &bucket.Error{Op: op, Bucket: m.String(), Key: key, Err: err}
	}
	return nil
}

func (m *Memory) String() string { return "memory:" }

// Put stores an object.
func (m *Memory) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	b, err := io.ReadAll(io.NewSectionReader(body, 0, body.Size()))
	if err != nil {
		return err
	}
	return m.request(ctx, "put", key, func() error {
		if _, ok := m.objects[key]; ok && !o.Overwrite {
			return bucket.ErrExists
		}
		if sha256.Sum256(b) != o.SHA256 {
			return errors.New("checksum mismatch")
		}
		m.objects[key] = object{b, m.now()}
		return nil
	})
}

// Get returns a range of an object.
func (m *Memory) Get(ctx context.Context, key string, off, n int64) (b []byte, err error) {
	err = m.request(ctx, "get", key, func() error {
		o, ok := m.objects[key]
		if !ok {
			return bucket.ErrNotFound
		}
		size := int64(len(o.body))
		b = bytes.Clone(o.body[min(off, size):min(off+n, size)])
		m.read[key] += int64(len(b))
		return nil
	})
	return b, err
}

// Head describes an object.
func (m *Memory) Head(ctx context.Context, key string) (h bucket.Object, err error) {
	err = m.request(ctx, "head", key, func() error {
		o, ok := m.objects[key]
		if !ok {
			return bucket.ErrNotFound
		}
		h = bucket.Object{Key: key, Size: int64(len(o.body)), SHA256: sha256.Sum256(o.body), Modified: o.modified}
		return nil
	})
	return h, err
}

// List yields objects by key.
func (m *Memory) List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	return func(yield func(bucket.Object, error) bool) {
		var all []bucket.Object
		err := m.request(ctx, "list", prefix, func() error {
			for _, key := range slices.Sorted(maps.Keys(m.objects)) {
				if o := m.objects[key]; strings.HasPrefix(key, prefix) {
					all = append(all, bucket.Object{Key: key, Size: int64(len(o.body)), Modified: o.modified})
				}
			}
			return nil
		})
		if err != nil {
			yield(bucket.Object{}, err)
			return
		}
		for _, o := range all {
			if !yield(o, nil) {
				return
			}
		}
	}
}

// Delete removes an object.
func (m *Memory) Delete(ctx context.Context, key, _ string) error {
	return m.request(ctx, "delete", key, func() error {
		delete(m.objects, key)
		return nil
	})
}
