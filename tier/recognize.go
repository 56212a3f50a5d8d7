package tier

// A share that is not mounted is an empty directory, and so looks like a new bucket. So does an S3 bucket that
// was emptied. This file tells them apart by what the stream, or a stream beside it, has stored there before.

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/tier/bucket"
)

// probeKey is the object that bucket.Probe leaves beside the streams.
const probeKey = "probe"

// unavailable returns ErrUnavailable with its reason and the remedies.
func (s *store) unavailable(why string) error {
	return fmt.Errorf("%w: %s %s; mount it, and work continues; if it is lost for good, "+
		"start afresh with ledgerctl tier set --yes", ErrUnavailable, s.b, why)
}

// witness returns the full key of an object by which the bucket was last recognized, or "".
func (s *store) witness() string {
	if key := s.known.Load(); key != nil {
		return *key
	}
	return ""
}

func (s *store) setWitness(key string) { s.known.Store(&key) }

// exists reports whether the bucket has an object with that full key.
func (s *store) exists(ctx context.Context, key string) (bool, error) {
	err := s.retry.do(ctx, func() error {
		_, err := s.b.Get(ctx, key, 0, 1)
		return err
	})
	if errors.Is(err, bucket.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// firstKey returns the first full key that begins with prefix, or "".
func (s *store) firstKey(ctx context.Context, prefix string) (string, error) {
	return s.top().findKey(ctx, prefix, func(string) bool { return true })
}

// trace returns the full key of an object that Ledger has left in the bucket, or "" if the bucket is bare.
func (s *store) trace(ctx context.Context) (string, error) {
	if probed, err := s.exists(ctx, probeKey); err != nil || probed {
		return probeKey, err
	}
	if key, err := s.firstKey(ctx, catalogPrefix); err != nil || key != "" {
		return key, err
	}
	return s.firstKey(ctx, s.prefix)
}

// recheck looks into a request for a listed object that ended in missing, which is bucket.ErrNotFound. The share
// may be gone, or may have been gone for just that request.
func (s *store) recheck(ctx context.Context, key string, missing error, request func() error) error {
	witness := s.witness()
	optional := key == hintKey || strings.HasPrefix(key, rootPrefix) || s.prefix == "" || forEngines(key)
	if witness == "" || optional || errors.Is(missing, bucket.ErrHidden) {
		return missing
	}
	there, err := s.exists(ctx, witness)
	if err != nil {
		return err
	}
	if !there {
		if left, err := s.firstKey(ctx, s.prefix); err != nil {
			return err
		} else if left == "" {
			return s.unavailable("no longer has the stream")
		}
	}
	return s.retry.do(ctx, request)
}

// write is Put with a full key. A directory refuses it if the witness is gone.
func (s *store) write(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	o.Witness = s.witness()
	err := s.b.Put(ctx, key, body, o)
	if errors.Is(err, bucket.ErrNoWitness) {
		return s.unavailable("no longer has " + o.Witness)
	}
	return err
}

// A witnessed bucket writes as its store does.
type witnessed struct {
	bucket.Bucket
	s *store
}

func (w witnessed) Put(ctx context.Context, key string, body bucket.Content, o bucket.PutOptions) error {
	return w.s.write(ctx, key, body, o)
}

// recognize judges a bucket in which no root was found. It is nil if a first upload may go there. lost is
// the error of a root that is known to have existed, or nil.
func (t *Tier) recognize(ctx context.Context, lost error) error {
	s := t.store
	_, uploaded := t.uploadedHere()
	if uploaded || lost != nil {
		left, err := s.firstKey(ctx, s.prefix)
		switch {
		case err != nil:
			return err
		case left == "":
			return s.unavailable("has nothing of this stream, which was uploaded there")
		case lost != nil:
			return lost
		}
		return s.corrupt(rootPrefix, errors.New("the stream has objects but no manifest; "+repairAdvice))
	}
	if t.place.URL == "" { // nothing is remembered of it
		return nil
	}
	user := t.earlierUser() // before the search, because a stream beside this one may begin to use the bucket now
	key, err := s.trace(ctx)
	if err != nil {
		return err
	}
	if key != "" {
		s.setWitness(key)
		return nil
	}
	if user != "" {
		return s.unavailable("is empty, although " + user + " has used it")
	}
	return nil
}

// warnIfBare warns before the first write to an empty directory that nobody is known to have used.
func (t *Tier) warnIfBare() {
	if t.store.witness() == "" && strings.HasPrefix(t.place.URL, "file:") {
		t.store.warn.warn("starting an archive",
			fmt.Errorf("%s is empty; if it is a mount point, check that its share is mounted", t.store.b))
	}
}

// stillThere returns nil if the bucket has the object by which it was recognized. Otherwise the error says what
// has become of the bucket. It is errOutrun if there is a newer root.
func (t *Tier) stillThere(ctx context.Context) error {
	witness := t.store.witness()
	if witness == "" {
		return nil
	}
	if there, err := t.store.exists(ctx, witness); err != nil || there {
		return err
	}
	root, err := t.refresh(ctx)
	if err != nil {
		return err
	}
	if root == nil && t.store.witness() == witness {
		return t.store.unavailable("no longer has " + witness)
	}
	return errOutrun
}

// checkStart refuses the root of another archive of the stream, which lacks its earlier records.
func (t *Tier) checkStart(root *manifest) error {
	last, _ := t.uploadedHere()
	if last.Start == nil || root.Start == nil || *root.Start <= *last.Start {
		return nil
	}
	return t.store.unavailable(fmt.Sprintf("begins at record %d, although the stream's archive there began at %d",
		*root.Start, *last.Start))
}

// checkAge looks at a root that ends before the last upload did. An older state of the archive is filled again
// from this disk. An archive that began later than the stream's is another one.
func (t *Tier) checkAge(ctx context.Context, root *manifest, s *source) error {
	last, _ := t.uploadedHere()
	uploaded := uint64(last.End)
	if s.cut != nil {
		uploaded = s.cut.Uploaded
	}
	if root == nil || root.End >= uploaded {
		return nil
	}
	tiered := s.snap.Tiered()
	if len(tiered) > 0 && root.Start != nil && uint64(tiered[0].From) < *root.Start {
		return t.store.unavailable(fmt.Sprintf("has only the records [%d, %d), although those below %d were uploaded there",
			*root.Start, root.End, uploaded))
	}
	// Another uploader may have committed since the root was read.
	if outrun, err := t.store.exists(ctx, t.store.prefix+rootKey(root.Number+1)); outrun || err != nil {
		return err
	}
	t.store.warn.damaged(fmt.Errorf("%s ends at record %d, although those below %d were uploaded there: it was "+
		"restored to an older state; what is still on this disk is uploaded again", t.store.name(""), root.End, uploaded))
	return nil
}

// Recognize returns ErrUnavailable if the bucket of s lacks what the stream in dir, or a stream beside it, has
// stored there. It writes nothing. It is for Ledger's own packages, and not part of the supported API.
func Recognize(ctx context.Context, dir string, s Settings) error {
	t, _, err := openSettings(dir, s, Options{Patience: -1})
	if err != nil {
		return err
	}
	if _, err = t.refresh(ctx); errors.Is(err, ErrUnavailable) {
		return t.failed("check the bucket", err)
	}
	return nil // the probe reports a bucket that cannot be reached, and damage must not prevent new settings
}

// Recognize implements tierapi.Recognizer.
func (archiver) Recognize(ctx context.Context, settings string) error {
	b, err := openBucket(settings)
	if err != nil {
		return err
	}
	s := newStore(b, "", Options{Patience: -1}).top()
	key, err := s.trace(ctx)
	if err == nil && key == "" {
		return s.unavailable("is empty, although this cluster has used it")
	}
	return err
}

var _ tierapi.Recognizer = archiver{}
