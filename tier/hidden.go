package tier

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"sync"

	"example.com/ledger/tier/bucket"
)

// forEngines reports whether a key is in a folder of Iceberg tables or names. No root lists those
// objects, and other engines may delete them.
func forEngines(key string) bool {
	return strings.HasPrefix(key, "iceberg/") || strings.HasPrefix(key, "names/")
}

// A listed key is the newest version of an object, and the delete markers that hide it.
type listed struct {
	bucket.Object
	markers []string // version IDs
	empty   bool     // there are only markers
}

// collapse returns the newest content among the versions of one key.
func collapse(versions []bucket.Version) listed {
	l := listed{Key: versions[0].Key, empty: true}
	for _, v := range versions {
		if !v.Marker && v.Latest {
			return listed{Object: v.Object}
		}
		if !v.Marker && (l.empty || v.Modified.After(l.Modified)) {
			l.Object, l.empty = v.Object, false
		}
	}
	for _, v := range versions {
		if v.Marker && (v.Latest || !v.Modified.Before(l.Modified)) {
			l.markers = append(l.markers, v.Version)
		}
	}
	return l
}

// unlistable reports whether an error of Versions means that versions cannot be listed at all.
func unlistable(err error) bool {
	return errors.Is(err, bucket.ErrDenied) || errors.Is(err, bucket.ErrRejected)
}

// recoveredMax bounds the hidden objects whose versions are remembered.
const recoveredMax = 1 << 16

// A recovering bucket sees through delete markers in Get and List. The tier deletes by version, so
// no marker is its own. Head still fails, so that retention keeps the local copy of a hidden segment.
type recovering struct {
	bucket.Versioned
	prefix string // of the stream
	warn   *warnings

	mu        sync.Mutex
	recovered map[string]string // versions, by key
}

// visible returns the bucket without the recovery of hidden objects.
func (s *store) visible() bucket.Bucket {
	if s.versions == nil {
		return s.b
	}
	return s.versions.Versioned
}

func (r *recovering) foreign(key string) bool { return forEngines(strings.TrimPrefix(key, r.prefix)) }

// Get reads the version below a delete marker if there is one.
func (r *recovering) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	b, err := r.Versioned.Get(ctx, key, off, n)
	if !errors.Is(err, bucket.ErrHidden) || r.foreign(key) {
		return b, err
	}
	r.mu.Lock()
	version, ok := r.recovered[key]
	r.mu.Unlock()
	if ok {
		if b, err := r.GetVersion(ctx, key, version, off, n); !errors.Is(err, bucket.ErrNotFound) {
			return b, err
		}
	}
	l, err := r.below(ctx, key, err)
	if err != nil {
		return nil, err
	}
	if b, err = r.GetVersion(ctx, key, l.Version, off, n); err != nil {
		return nil, fmt.Errorf("read the version below a delete marker: %w", err)
	}
	r.mu.Lock()
	if r.recovered == nil || len(r.recovered) >= recoveredMax {
		r.recovered = make(map[string]string)
	}
	r.recovered[key] = l.Version
	r.mu.Unlock()
	r.warn.damaged(fmt.Errorf("%s/%s is hidden by a delete marker; using the version below it", r, key))
	return b, nil
}

// below finds the content of a key whose request failed with hidden.
func (r *recovering) below(ctx context.Context, key string, hidden error) (listed, error) {
	versions, err := r.versionsOf(ctx, key)
	switch {
	case unlistable(err):
		return listed{}, fmt.Errorf("%w, and its versions cannot be listed: %v", hidden, err)
	case err != nil:
		return listed{}, err
	case len(versions) == 0:
		return listed{}, hidden
	}
	l := collapse(versions)
	if l.empty {
		return l, fmt.Errorf("%w, with no version below it", hidden)
	}
	return l, nil
}

func (r *recovering) versionsOf(ctx context.Context, key string) (versions []bucket.Version, err error) {
	for v, err := range r.Versions(ctx, key) {
		if err != nil {
			return nil, err
		}
		if v.Key == key {
			versions = append(versions, v)
		}
	}
	return versions, nil
}

// keys calls f for each key that begins with prefix, in order, until it returns false.
func (r *recovering) keys(ctx context.Context, prefix string, f func(listed) bool) error {
	var group []bucket.Version
	for v, err := range r.Versions(ctx, prefix) {
		if err != nil {
			return err
		}
		if len(group) > 0 && group[0].Key != v.Key {
			if !f(collapse(group)) {
				return nil
			}
			group = group[:0]
		}
		group = append(group, v)
	}
	if len(group) > 0 {
		f(collapse(group))
	}
	return nil
}

// List includes hidden objects, if versions can be listed.
func (r *recovering) List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	if r.foreign(prefix) {
		return r.Versioned.List(ctx, prefix)
	}
	return func(yield func(bucket.Object, error) bool) {
		began := false
		err := r.keys(ctx, prefix, func(l listed) bool {
			began = true
			return l.empty || yield(l.Object, nil)
		})
		if unlistable(err) && !began {
			r.Versioned.List(ctx, prefix)(yield)
		} else if err != nil {
			yield(bucket.Object{}, err)
		}
	}
}

// locate is head, but describes the version below a delete marker.
func (s *store) locate(ctx context.Context, key string) (bucket.Object, error) {
	o, hidden := s.head(ctx, key)
	if s.versions == nil || !errors.Is(hidden, bucket.ErrHidden) {
		return o, hidden
	}
	err := s.retry.do(ctx, func() error {
		l, err := s.versions.below(ctx, s.prefix+key, hidden)
		if err == nil {
			o, err = s.versions.HeadVersion(ctx, s.prefix+key, l.Version)
		}
		return err
	})
	return o, err
}

// hiddenError describes the markers of a key, and how to remove them.
func (s *store) hiddenError(l listed) error {
	commands := make([]string, len(l.markers))
	for i, marker := range l.markers {
		commands[i] = s.versions.DeleteCommand(l.Key, marker)
	}
	return fmt.Errorf("%w; Ledger reads the version below it; remove the marker with: %s",
		bucket.ErrHidden, strings.Join(commands, " && "))
}
