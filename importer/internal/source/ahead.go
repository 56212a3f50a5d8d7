package source

import (
	"hash"
	"io"
	"io/fs"
	"sync"
)

const (
	aheadBytes  = 256 << 10 // of a block that is read at a time
	aheadBlocks = 4
)

// An ahead reads a file a few blocks before they are asked for, and takes the sum of
// them: with decompression that is a quarter of an import, and work for another processor.
// One goroutine at a time uses it.
type ahead struct {
	src  io.ReadCloser
	full chan aheadBlock
	free chan []byte
	stop chan struct{}
	done sync.WaitGroup
	once sync.Once
	err  error // of closing

	block aheadBlock // the one at hand
	rest  []byte     // what is left of it
	added int        // blocks besides the first
}

type aheadBlock struct {
	bytes []byte
	err   error // that came after them
}

// readAhead begins to read src. All that was read until an error has been written to sum
// when Read returns the error.
func readAhead(src io.ReadCloser, sum hash.Hash) *ahead {
	a := &ahead{src: src, full: make(chan aheadBlock, aheadBlocks), free: make(chan []byte, aheadBlocks),
		stop: make(chan struct{})}
	a.free <- make([]byte, aheadBytes)
	a.done.Go(func() {
		for {
			select {
			case <-a.stop:
				return
			case b := <-a.free:
				n, err := 0, error(nil)
				for n < len(b) && err == nil {
					var more int
					more, err = src.Read(b[n:])
					n += more
				}
				sum.Write(b[:n])
				a.full <- aheadBlock{b[:n], err} // there is room for all blocks
				if err != nil {
					return
				}
			}
		}
	})
	return a
}

// Read implements io.Reader.
func (a *ahead) Read(p []byte) (int, error) {
	for len(a.rest) == 0 {
		if a.block.err != nil {
			return 0, a.block.err
		}
		if a.block.bytes != nil {
			a.free <- a.block.bytes[:cap(a.block.bytes)]
			// The other blocks come only now, because the check of a known file reads no more than its first rows.
			for ; a.added < aheadBlocks-1; a.added++ {
				a.free <- make([]byte, aheadBytes)
			}
		}
		select {
		case a.block = <-a.full:
			a.rest = a.block.bytes
		case <-a.stop:
			return 0, fs.ErrClosed
		}
	}
	n := copy(p, a.rest)
	a.rest = a.rest[n:]
	return n, nil
}

// Close ends the reading, and closes the file. More calls do nothing.
func (a *ahead) Close() error {
	a.once.Do(func() {
		close(a.stop)
		a.done.Wait()
		a.err = a.src.Close()
	})
	return a.err
}
