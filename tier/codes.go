package tier

import (
	"context"
	"io"

	"example.com/ledger/internal/codes"
	"example.com/ledger/stream"
)

// A dictionary must see the records that are only in the bucket before it assigns a code.
func init() {
	codes.OpenBucket = func(dir string) (stream.Remote, io.Closer) {
		r := NewRemote(context.Background(), dir, Options{})
		return r, r
	}
}
