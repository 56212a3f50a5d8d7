package source

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ulikunitz/xz"
)

const xzRow = "1672531436,10.5,1\n"

func compressXZ(content []byte, c xz.WriterConfig) []byte {
	var b bytes.Buffer
	c.DictCap = 4096
	w := must(c.NewWriter(&b))
	must(w.Write(content))
	must(0, w.Close())
	return b.Bytes()
}

func decompressAll(b []byte) ([]byte, error) {
	r, err := decompress(io.NopCloser(bytes.NewReader(b)))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

func TestWindowLimits(t *testing.T) {
	noise := make([]byte, 3000)
	must(rand.NewChaCha8([32]byte{}).Read(noise))
	content := append(bytes.Repeat([]byte(xzRow), 500), noise...)
	good := slices.Concat(compressXZ(content, xz.WriterConfig{BlockSize: 1001}), make([]byte, 8),
		compressXZ(nil, xz.WriterConfig{CheckSum: xz.SHA256}), compressXZ(content, xz.WriterConfig{CheckSum: xz.CRC32}))
	if got, err := decompressAll(good); err != nil || !bytes.Equal(got, slices.Concat(content, content)) {
		t.Fatalf("%d bytes, %v", len(got), err)
	}
	if _, err := decompressAll(good[:len(good)-3]); err == nil {
		t.Error("a truncated file is accepted")
	}
	if got, err := decompressAll([]byte{0x28, 0xb5, 0x2f, 0xfd, 0, (28 - 10) << 3, 9, 0, 0, 'a'}); string(got) != "a" {
		t.Errorf("zstd --long=28: %q, %v", got, err)
	}
	if _, err := decompressAll([]byte{0x28, 0xb5, 0x2f, 0xfd, 0, (30 - 10) << 3, 9, 0, 0, 'a'}); !errors.Is(err, errWindow) {
		t.Errorf("zstd --long=30: %v", err)
	}
}

// A file that is cut anywhere must not pass for a shorter one.
func TestCutXZ(t *testing.T) {
	whole := compressXZ(bytes.Repeat([]byte(xzRow), 20), xz.WriterConfig{BlockSize: 100})
	for size := len("\xfd7zXZ\x00"); size < len(whole); size++ {
		if got, err := decompressAll(whole[:size]); err == nil {
			t.Errorf("%d of %d bytes give %d bytes and no error", size, len(whole), len(got))
		}
	}
}
