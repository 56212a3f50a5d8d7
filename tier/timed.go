package tier

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// requestStats count the requests of a host, by operation and by how they ended.
type requestStats struct {
	mu sync.Mutex
	of map[[2]string]*stream.TierRequests
}

func (s *requestStats) note(op string, began time.Time, err error) {
	took := time.Since(began)
	code := bucket.Code(err)
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.of[[2]string{op, code}]
	if r == nil {
		r = &stream.TierRequests{Op: op, Code: code}
		if s.of == nil {
			s.of = make(map[[2]string]*stream.TierRequests)
		}
		s.of[[2]string{op, code}] = r
	}
	r.Count++
	r.Time += took
	for i, most := range stream.TierRequestTimes {
		if took <= most {
			r.Within[i]++
		}
	}
}

func (s *requestStats) list() (all []stream.TierRequests) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.of {
		all = append(all, *r)
	}
	slices.SortFunc(all, func(a, b stream.TierRequests) int {
		return cmp.Or(cmp.Compare(a.Op, b.Op), cmp.Compare(a.Code, b.Code))
	})
	return all
}

// A timed bucket notes what becomes of its requests.
type timed struct {
	bucket.Bucket
	s *requestStats
}

func (t timed) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) (err error) {
	defer func(began time.Time) { t.s.note("put", began, err) }(time.Now())
	return t.Bucket.Put(ctx, key, body, o)
}

func (t timed) Get(ctx context.Context, key string, off, n int64) (b []byte, err error) {
	defer func(began time.Time) { t.s.note("get", began, err) }(time.Now())
	return t.Bucket.Get(ctx, key, off, n)
}

func (t timed) Head(ctx context.Context, key string) (o bucket.Object, err error) {
	defer func(began time.Time) { t.s.note("head", began, err) }(time.Now())
	return t.Bucket.Head(ctx, key)
}

func (t timed) List(ctx context.Context, prefix string) iter.Seq2[bucket.Object, error] {
	return timedListing(t.s, t.Bucket.List(ctx, prefix))
}

func timedListing[T any](s *requestStats, listing iter.Seq2[T, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var last error
		defer func(began time.Time) { s.note("list", began, last) }(time.Now())
		for o, err := range listing {
			if last = err; !yield(o, err) {
				return
			}
		}
	}
}

func (t timed) Delete(ctx context.Context, key, version string) (err error) {
	defer func(began time.Time) { t.s.note("delete", began, err) }(time.Now())
	return t.Bucket.Delete(ctx, key, version)
}

// timedVersions is timed for a bucket with versions.
type timedVersions struct {
	timed
	v bucket.Versioned
}

// timing returns b with its requests noted in s.
func timing(b bucket.Bucket, s *requestStats) bucket.Bucket {
	if v, ok := b.(bucket.Versioned); ok {
		return timedVersions{timed{b, s}, v}
	}
	return timed{b, s}
}

func (t timedVersions) Versions(ctx context.Context, prefix string) iter.Seq2[bucket.Version, error] {
	return timedListing(t.s, t.v.Versions(ctx, prefix))
}

func (t timedVersions) GetVersion(ctx context.Context, key, version string, off, n int64) (b []byte, err error) {
	defer func(began time.Time) { t.s.note("get", began, err) }(time.Now())
	return t.v.GetVersion(ctx, key, version, off, n)
}

func (t timedVersions) HeadVersion(ctx context.Context, key, version string) (o bucket.Object, err error) {
	defer func(began time.Time) { t.s.note("head", began, err) }(time.Now())
	return t.v.HeadVersion(ctx, key, version)
}

func (t timedVersions) DeleteCommand(key, version string) string {
	return t.v.DeleteCommand(key, version)
}
