package metafile

import (
	"errors"
	"testing"

	"example.com/ledger/internal/base/disk"
)

const prefixChecksumDictionary = `{
  "version": 1,
  "stream": "000102030405060708090a0b0c0d0e0f",
  "fields": {
    "sym": [
      {
        "text": "ETH-USD"
      }
    ]
  },
  "crc": "c70bfc15"
}
`

func TestSidecarWithPrefixChecksum(t *testing.T) {
	const id = "000102030405060708090a0b0c0d0e0f"
	b := []byte(prefixChecksumDictionary)
	var got struct {
		Fields map[string][]struct{ Text string }
	}
	if err := DecodeSidecar("", b, &got); err != nil || got.Fields["sym"][0].Text != "ETH-USD" {
		t.Fatalf("decoded %v, %v", got, err)
	}
	if err := CheckSidecar("", b, id); err != nil {
		t.Fatal(err)
	}
	if err := CheckSidecar("", b, "ff"+id[2:]); !errors.Is(err, ErrForeign) {
		t.Errorf("with another stream's ID: %v", err)
	}
	for i := range b {
		if err := CheckSidecar("", b[:i], id); !errors.Is(err, disk.ErrCorrupt) {
			t.Errorf("truncated to %d bytes: %v", i, err)
		}
		for bit := range 8 {
			b[i] ^= 1 << bit
			if err := CheckSidecar("", b, id); !errors.Is(err, disk.ErrCorrupt) {
				t.Errorf("bit %d of byte %d flipped: %v", bit, i, err)
			}
			b[i] ^= 1 << bit
		}
	}
}
