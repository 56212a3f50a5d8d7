package columnar

import (
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// A decompressor reads one compressed Arrow buffer at a time.
type decompressor struct {
	zstd       *zstd.Decoder
	zstdWindow int64 // the largest that zstd accepts
	lz4        *lz4.Reader
	charged    int64
}

// decompressorSize returns the memory of a decompressor that refers back to a window of a size.
func decompressorSize(window int64) int64 { return 2*window + 256<<10 }

func damagedBuffer(err error) error { return damaged("a compressed buffer: %v", err) }

// frameWindow returns the window size that the beginning of a frame declares.
func frameWindow(codec int64, frame []byte) (int64, error) {
	if codec == arrowLZ4 {
		if len(frame) < 6 || le.Uint32(frame) != 0x184d2204 {
			return 0, damaged("a buffer is not an LZ4 frame")
		}
		return 1 << (8 + 2*(frame[5]>>4&7)), nil
	}
	var h zstd.Header
	if err := h.Decode(frame); err != nil {
		return 0, damaged("a buffer is not a zstd frame: %v", err)
	}
	window := h.WindowSize
	if h.SingleSegment {
		window = h.FrameContentSize
	}
	return int64(min(max(window, zstd.MinWindowSize), 1<<40)), nil
}

// open returns the content of a frame, which can be read until the next call.
func (d *decompressor) open(mem *budget, codec, window int64, frame io.Reader) (_ io.Reader, err error) {
	if more := decompressorSize(window) - d.charged; more > 0 {
		if err := mem.charge(more, 1); err != nil {
			return nil, err
		}
		d.charged += more
	}
	if codec == arrowLZ4 {
		if d.lz4 == nil {
			d.lz4 = lz4.NewReader(nil)
		}
		d.lz4.Reset(frame)
		return d.lz4, nil
	}
	if window > d.zstdWindow {
		// A decoder without concurrency has no goroutines, and need not be closed.
		d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(uint64(window)))
		d.zstdWindow = window
	}
	if err == nil {
		err = d.zstd.Reset(frame)
	}
	if err != nil {
		return nil, damagedBuffer(err)
	}
	return d.zstd, nil
}

func readExactly(r io.Reader, dst []byte) error {
	if _, err := io.ReadFull(r, dst); err != nil {
		return err
	}
	return expectEnd(r)
}

// expectEnd reads the end of a compressed stream, which verifies its checksum.
func expectEnd(r io.Reader) error {
	switch _, err := io.ReadFull(r, make([]byte, 1)); {
	case err == nil:
		return errors.New("it does not have the declared size")
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}
