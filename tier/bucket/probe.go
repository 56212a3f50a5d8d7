package bucket

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/url"
)

// probeKey is the key of the object that Probe leaves: one, as locked ones can't be deleted.
const probeKey = "probe"

// Probe finds out whether a store can be written, and whether it refuses to replace an
// object: some servers take the condition and ignore it, and two writers would overwrite
// each other's work there. Errors: ErrUnconditional, ErrNoChecksum,
// and those of requests.
func Probe(ctx context.Context, b Bucket) (err error) {
	for range probeTries {
		// A server may close the connection after it refuses a PUT, which fails the next request.
		if err = probe(ctx, b); !disconnected(err) {
			break
		}
	}
	return err
}

const probeTries = 5

func disconnected(err error) bool {
	e, ok := errors.AsType[*url.Error](err)
	if op, isOp := errors.AsType[*net.OpError](err); !ok || isOp && op.Op == "dial" {
		return false
	}
	return Temporary(err) && !e.Timeout()
}

func probe(ctx context.Context, b Bucket) error {
	var body []byte
	for try := range 2 {
		body = []byte(rand.Text())
		err := b.Put(ctx, probeKey, bytes.NewReader(body), PutOptions{SHA256: sha256.Sum256(body)})
		if err != nil && !errors.Is(err, ErrExists) {
			return fmt.Errorf("probe: %w", err)
		}
		if err == nil && try > 0 {
			return fmt.Errorf("probe: %w: %s", ErrUnconditional, b)
		}
	}
	got, err := b.Get(ctx, probeKey, 0, int64(len(body)))
	if err == nil && bytes.Equal(got, body) {
		err = fmt.Errorf("%w, and says that it doesn't: %s", ErrUnconditional, b)
	}
	var o Object
	if err == nil {
		o, err = b.Head(ctx, probeKey)
	}
	if err == nil && o.SHA256 != sha256.Sum256(got) {
		err = fmt.Errorf("%w: %s", ErrNoChecksum, b)
	}
	if err != nil {
		return fmt.Errorf("probe: %w", err)
	}
	return nil
}
