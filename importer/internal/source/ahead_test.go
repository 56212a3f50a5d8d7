package source

import (
	"bytes"
	"crypto/sha256"
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"
)

func TestReadAheadBeginsWithOneBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		content := make([]byte, 2*aheadBlocks*aheadBytes+1)
		_, _ = rand.NewChaCha8([32]byte{}).Read(content) // which never fails
		src, sum := bytes.NewReader(content), sha256.New()
		a := readAhead(io.NopCloser(src), sum)
		defer a.Close()

		var got bytes.Buffer
		for _, step := range []struct{ bytes, blocksRead int }{{aheadBytes, 1}, {1, 1 + aheadBlocks}} {
			if _, err := io.CopyN(&got, a, int64(step.bytes)); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if read := len(content) - src.Len(); read != step.blocksRead*aheadBytes {
				t.Errorf("%d bytes are read for the first %d, want %d blocks", read, got.Len(), step.blocksRead)
			}
		}
		if _, err := io.Copy(&got, a); err != nil {
			t.Fatal(err)
		}
		if want := sha256.Sum256(content); !bytes.Equal(got.Bytes(), content) || !bytes.Equal(sum.Sum(nil), want[:]) {
			t.Error("the bytes or their sum differ from the content")
		}
	})
}
