package store

import (
	"context"
	"unsafe"

	"example.com/ledger/internal/parallel"
	"example.com/ledger/store/internal/structs"
)

// A long step is decoded on two goroutines: the caller's, and a helper that works on later parts of the step. The
// caller cannot tell. The helper runs no code of the program, loads no string and reports no error. Where it fails,
// the caller decodes that part again in the usual way, which gives the strings or the error.

const (
	// partsAhead is how many parts may be decoded before the caller gets them, and the fewest that are worth a helper.
	// Waking a goroutine takes as long as decoding several parts.
	partsAhead = 16
	// aheadBytesMax bounds the memory of those parts. A type that allows fewer than partsAheadMin gets no helper.
	aheadBytesMax = 8 << 20
	partsAheadMin = 4
)

// A decodedPart is a place in the ring of the parts that are decoded ahead.
type decodedPart[T any] struct {
	values []T
	failed bool
}

// sharedCodec returns the codec with which two goroutines can decode a step in parts of a size. It returns nil if the
// step is short, no processor is spare, or the codec calls the program's methods.
func (d *decoder[T]) sharedCodec(r *Records, size int) *structs.Codec {
	isLong := len(r.At)/size >= partsAhead
	if !isLong || !d.codec.IsSelfContained() || parallel.Processors() < 2 || d.checkVersion(r) != nil {
		return nil
	}
	if d.helper == nil {
		d.helper = &decoder[T]{Typed: d.Typed, buffer: new([]byte)}
	}
	d.helper.checked = d.checked
	if d.codes != nil && d.loads {
		return d.codes.forDecoding(r.Cursor)
	}
	return d.codec
}

// startParts starts to decode the parts of a step. run gets the decoder of the goroutine that it runs on.
func (d *decoder[T]) startParts(ctx context.Context, parts, window int,
	run func(own *decoder[T], i int)) *parallel.Ahead {
	workers := [2]*decoder[T]{d, d.helper}
	return parallel.StartAhead(parallel.Sparing(ctx), len(workers), parts, window,
		func(worker, i int) { run(workers[worker], i) })
}

// part returns part i of a step that is cut into parts of a size.
func (r Records) part(i, size int) *Records {
	r.At = r.At[i*size : min((i+1)*size, len(r.At))]
	return &r
}

// yieldAhead yields a step in parts of a size, if a helper can decode some of them. more is false if the loop ends.
func (d *decoder[T]) yieldAhead(ctx context.Context, step Records, size int,
	yield func([]T, error) bool) (isDone, more bool) {
	codec := d.sharedCodec(&step, size)
	if codec == nil {
		return false, true
	}
	window := min(partsAhead, aheadBytesMax/size/int(unsafe.Sizeof(*new(T))))
	if window < partsAheadMin {
		return false, true
	}
	if d.ring == nil {
		d.ring = make([]decodedPart[T], window)
	}
	parts := (len(step.At) + size - 1) / size
	ahead := d.startParts(ctx, parts, window, func(own *decoder[T], i int) {
		place, part := &d.ring[i%window], step.part(i, size)
		place.values = zeroValues(place.values, part.Len(), d.reuses)
		place.failed = own.convert(codec, place.values, part) != nil
	})
	defer ahead.Stop()
	for i := range parts {
		ahead.Await(i)
		place := &d.ring[i%window]
		values, err := place.values[:len(place.values):len(place.values)], error(nil)
		if place.failed {
			values, err = d.decode(ctx, step.part(i, size))
		}
		if !yield(values, err) || err != nil {
			return true, false
		}
	}
	return true, true
}

// convertTogether is convert on two goroutines, for a caller that takes a long step as a whole. If it reports false,
// the values are still zero.
func (d *decoder[T]) convertTogether(ctx context.Context, values []T, step *Records) bool {
	codec := d.sharedCodec(step, convertRecords)
	if codec == nil {
		return false
	}
	failed := make([]bool, (len(values)+convertRecords-1)/convertRecords)
	whole := *step
	ahead := d.startParts(ctx, len(failed), len(failed), func(own *decoder[T], i int) {
		part := whole.part(i, convertRecords)
		failed[i] = own.convert(codec, values[i*convertRecords:][:part.Len()], part) != nil
	})
	isComplete := true
	for i := 0; i < len(failed) && isComplete; i++ {
		ahead.Await(i)
		isComplete = !failed[i]
	}
	ahead.Stop()
	if !isComplete {
		clear(values)
	}
	return isComplete
}
