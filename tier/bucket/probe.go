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
func Probe(ctx context.Context, b Bucket) error {
	var body []byte
	created := false
	for try := range 2 {
		body = []byte(rand.Text())
		_, err := reconnecting(func() (any, error) {
			return nil, b.Put(ctx, probeKey, bytes.NewReader(body), PutOptions{SHA256: sha256.Sum256(body)})
		})
		if err != nil && !errors.Is(err, ErrExists) {
			return fmt.Errorf("probe: %w", err)
		}
		if err == nil && try > 0 {
			return fmt.Errorf("probe: %w: %s", ErrUnconditional, b)
		}
		created = created || err == nil
	}
	got, err := reconnecting(func() ([]byte, error) { return b.Get(ctx, probeKey, 0, int64(len(body))) })
	if err == nil && bytes.Equal(got, body) {
		err = fmt.Errorf("%w, and says that it doesn't: %s", ErrUnconditional, b)
	}
	var o Object
	if err == nil {
		o, err = b.Head(ctx, probeKey)
	}
	copied := !created && o.SHA256 == [32]byte{} // a tool that copies a bucket may drop the checksums
	if err == nil && !copied && o.SHA256 != sha256.Sum256(got) {
		err = fmt.Errorf("%w: %s", ErrNoChecksum, b)
	}
	if err != nil {
		return fmt.Errorf("probe: %w", err)
	}
	return nil
}

// reconnects bounds the repeats of a request whose connection broke.
const reconnects = 4

// reconnecting repeats a request that met a closed connection. Some servers close one after they refuse a PUT.
func reconnecting[T any](request func() (T, error)) (T, error) {
	for try := 0; ; try++ {
		result, err := request()
		e, sent := errors.AsType[*url.Error](err)
		op, isOp := errors.AsType[*net.OpError](err)
		if try == reconnects || !sent || e.Timeout() || isOp && op.Op == "dial" || !Temporary(err) {
			return result, err
		}
	}
}
