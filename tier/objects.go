package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/tier/bucket"
)

// Objects are the stream's objects as another package sees them that keeps some of its own there,
// in one folder: it may read all of them, and write in its folder. No root lists what is there,
// and no expiry deletes it. Requests are tried again like those of the Tier.
type Objects struct {
	t      *Tier
	member *Tier  // t, or the partition through which a set's objects are reached
	folder string // with a slash at its end
}

// Objects returns the stream's objects, with a folder that isn't one of the Tier's own.
func (t *Tier) Objects(folder string) *Objects { return &Objects{t, t, folder + "/"} }

// SetObjects is Objects for the set of partitions with that ID. Its objects are in the stream's
// bucket, below the set's ID instead of the stream's.
func (t *Tier) SetObjects(set [16]byte, folder string) *Objects {
	o := t.o
	o.requests = nil // the stream's bucket already counts them
	shared := &Tier{dir: t.dir, fsys: t.fsys, o: o, info: t.info,
		store: newStore(t.store.visible(), metafile.FormatID(set), o)}
	shared.store.known = t.store.known
	return &Objects{shared, t, folder + "/"}
}

// URL returns the place of an object, as other programs find it.
func (o *Objects) URL(key string) string { return o.Bucket() + "/" + o.t.store.prefix + key }

// Bucket returns the URL of the bucket and prefix, without the stream's ID.
func (o *Objects) Bucket() string { return strings.TrimRight(o.t.store.b.String(), "/") }

// Key returns the key of an object by its URL. It is false for one of another stream.
func (o *Objects) Key(url string) (string, bool) { return strings.CutPrefix(url, o.URL("")) }

// Get returns up to n bytes of an object from off on.
func (o *Objects) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	return o.t.store.get(ctx, key, off, n)
}

// Head describes an object.
func (o *Objects) Head(ctx context.Context, key string) (bucket.Object, error) {
	return o.t.store.head(ctx, key)
}

// List returns the keys that begin with prefix, in order. Like other engines, it sees no hidden objects.
func (o *Objects) List(ctx context.Context, prefix string) (keys []string, err error) {
	err = o.t.store.retry.do(ctx, func() error {
		keys = keys[:0]
		for x, err := range o.t.store.visible().List(ctx, o.t.store.prefix+prefix) {
			if err != nil {
				return err
			}
			keys = append(keys, strings.TrimPrefix(x.Key, o.t.store.prefix))
		}
		return nil
	})
	return keys, err
}

// Put stores an object under a key that has none. That it is there already, by a try whose
// answer was lost, is no error; another one is bucket.ErrExists.
func (o *Objects) Put(ctx context.Context, key string, b []byte) error {
	if err := o.own(ctx, key); err != nil {
		return err
	}
	return o.t.store.putBytes(ctx, key, b)
}

// Replace stores an object, whether the key has one or not.
func (o *Objects) Replace(ctx context.Context, key string, b []byte) error {
	if err := o.own(ctx, key); err != nil {
		return err
	}
	return o.t.store.replace(ctx, key, bytes.NewReader(b), sha256.Sum256(b))
}

// Delete removes an object. None is no error.
func (o *Objects) Delete(ctx context.Context, key string) error {
	if err := o.own(ctx, key); err != nil {
		return err
	}
	return o.t.deleteOne(ctx, key, new(ExpireReport))
}

// own returns nil if the key may be written, in the bucket that has the stream.
func (o *Objects) own(ctx context.Context, key string) error {
	if !strings.HasPrefix(key, o.folder) {
		return fmt.Errorf("%w: key %.80q isn't in %s", bucket.ErrSettings, key, o.folder)
	}
	if o.t.store.witness() == "" {
		_, err := o.member.refresh(ctx)
		return err
	}
	if err := o.member.stillThere(ctx); !errors.Is(err, errOutrun) {
		return err
	}
	return nil
}

// CheckOwner returns ErrFenced unless this copy of the stream is the one that writes to the
// bucket, and ErrNone where nothing was uploaded.
func (t *Tier) CheckOwner(ctx context.Context) error {
	err := t.refreshOwned(ctx)
	if errors.Is(err, context.Canceled) {
		return err
	}
	return t.failed("owner", err)
}
