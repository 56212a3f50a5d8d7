package replica

import (
	"bytes"
	"context"
	"io"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/stream"
)

// DeclareKeys gives a stream the windows of unique keys that the log has.
func (s *Store) DeclareKeys(want *state.Stream) error {
	for _, w := range want.Windows {
		if err := stream.Internal(access.Key{}).DeclareKeys(s.Stream(want.Number), w); err != nil {
			return err
		}
	}
	return nil
}

func sendKeys(fsys disk.FS, of stream.Info, w io.Writer) error {
	keys, err := savedkeys.Read(fsys, of.Dir, of.ID)
	if err != nil {
		return err
	}
	b, err := keys.Encode()
	if err == nil {
		_, err = w.Write(b)
	}
	return err
}

// keys gets the unique keys of the records that the other node has dropped.
func (f *fetcher) keys(ctx context.Context) error {
	var b bytes.Buffer
	if err := f.from.File(ctx, f.want.Name, metafile.KeysFile, &b); err != nil {
		return err
	}
	keys, err := savedkeys.Decode(b.Bytes(), f.want.ID)
	if err != nil {
		return err
	}
	return keys.Write(f.fsys, f.Dir(f.want.Name))
}
