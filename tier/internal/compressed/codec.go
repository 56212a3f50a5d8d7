package compressed

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// Both fail only for bad options. They are made at first use, because most processes need neither.
var (
	encoder = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(blockMax),
			zstd.WithAllLitEntropyCompression(true))
		return e
	})
	decoder = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(2*blockMax))
		return d
	})
)

// A Region is a range of a file whose values have one width, such as a column. It begins where the one before ends.
type Region struct {
	End   int64
	Width int // bytes, from 1 to 65,535
}

// sampleValues is how many values of a block choose its transform.
const sampleValues = 4096

// Write writes the object of a file to w, and returns its blocks. The regions cover the file.
func Write(ctx context.Context, w io.WriterAt, file io.ReaderAt, regions []Region) (Blocks, error) {
	bs := cut(regions)
	frameAt := int64(tableSize(len(bs)))
	var values, frame []byte
	for i := range bs {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		b := &bs[i]
		values = slices.Grow(values[:0], int(b.size))[:b.size]
		if n, err := file.ReadAt(values, b.at); n < len(values) {
			return nil, err
		}
		b.transform = b.choose(values[:min(len(values), sampleValues*b.width)])
		frame = encoder().EncodeAll(b.transform.apply(values, b.width), frame[:0])
		if _, err := w.WriteAt(frame, frameAt); err != nil {
			return nil, err
		}
		b.frameAt, b.frameSize = frameAt, int64(len(frame))
		frameAt += b.frameSize
	}
	_, err := w.WriteAt(bs.Table(), 0)
	return bs, err
}

// cut divides regions into blocks, between values.
func cut(regions []Region) (bs Blocks) {
	at := int64(0)
	for _, r := range regions {
		for at < r.End {
			size := min(r.End-at, int64(blockMax/r.Width*r.Width))
			bs = append(bs, block{at: at, size: size, width: r.Width})
			at += size
		}
	}
	return bs
}

// choose returns the transform with which a sample of the block is smallest.
func (b block) choose(sample []byte) (best transform) {
	smallest := math.MaxInt
	for _, t := range []transform{unchanged, planes, deltaPlanes} {
		if !b.allows(t) {
			continue
		}
		if n := len(encoder().EncodeAll(t.apply(sample, b.width), nil)); n < smallest {
			best, smallest = t, n
		}
	}
	return best
}

// Expand returns the bytes of InFile from those of InObject. An error means that they are corrupt.
func (bs Blocks) Expand(frames []byte) ([]byte, error) {
	if from, to := bs.InObject(); int64(len(frames)) != to-from {
		return nil, fmt.Errorf("%d bytes, want %d", len(frames), to-from)
	}
	from, to := bs.InFile()
	file := make([]byte, to-from)
	var transformed []byte
	for _, b := range bs {
		var err error
		transformed, err = decoder().DecodeAll(frames[:b.frameSize], transformed[:0])
		if err != nil {
			return nil, fmt.Errorf("the frame at %d: %w", b.frameAt, err)
		}
		if int64(len(transformed)) != b.size {
			return nil, fmt.Errorf("the frame at %d expands to %d bytes, want %d", b.frameAt, len(transformed), b.size)
		}
		b.transform.undo(file[b.at-from:][:b.size], transformed, b.width)
		frames = frames[b.frameSize:]
	}
	return file, nil
}

// ExpandAll writes the file of an object to w, one block at a time. It reads the blocks from the object's own table.
func ExpandAll(w io.Writer, object io.ReaderAt) error {
	start := make([]byte, TableMax)
	n, err := object.ReadAt(start, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	bs, err := Parse(start[:n])
	if err != nil {
		return err
	}
	for i, b := range bs {
		frame := make([]byte, b.frameSize)
		if n, err := object.ReadAt(frame, b.frameAt); n < len(frame) {
			return err
		}
		values, err := bs[i : i+1].Expand(frame)
		if err != nil {
			return err
		}
		if _, err := w.Write(values); err != nil {
			return err
		}
	}
	return nil
}
