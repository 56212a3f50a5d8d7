package source

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"

	"github.com/ulikunitz/xz/lzma"
)

var errXZ = errors.New("xz: the file is corrupt")

// An xzGuard passes an xz file on, and fails at a block whose dictionary exceeds windowMax. The decoder
// has no such limit, and allocates whatever a block declares. The guard follows only the framing.
type xzGuard struct {
	r       *bufio.Reader
	pass    int          // bytes before the next element
	next    func() error // examines that element
	size    int          // of the current block or index so far
	check   int          // bytes of a block's checksum
	numbers uint64       // left in the index
}

func newXZGuard(r *bufio.Reader) *xzGuard {
	g := &xzGuard{r: r}
	g.next = g.stream
	return g
}

// Read implements io.Reader.
func (g *xzGuard) Read(p []byte) (int, error) {
	for g.pass == 0 {
		if _, err := g.r.Peek(1); err != nil {
			return 0, err
		}
		if err := g.next(); err == io.EOF {
			return 0, io.ErrUnexpectedEOF
		} else if err != nil {
			return 0, err
		}
	}
	n, err := g.r.Read(p[:min(len(p), g.pass)])
	g.pass -= n
	return n, err
}

// then lets n bytes pass before the next element.
func (g *xzGuard) then(n int, next func() error) error {
	g.pass, g.size, g.next = n, (g.size+n)%4, next
	return nil
}

func (g *xzGuard) stream() error {
	const headerSize = 12
	if b, _ := g.r.Peek(1); b[0] == 0 {
		return g.then(4, g.stream) // padding between streams
	}
	b, err := g.r.Peek(headerSize)
	if err != nil {
		return err
	}
	if g.check = 0; b[7]&0xf > 0 {
		g.check = 4 << ((b[7]&0xf - 1) / 3)
	}
	return g.then(headerSize, g.block)
}

func (g *xzGuard) block() error {
	b, _ := g.r.Peek(1)
	if b[0] == 0 {
		return g.then(1, g.index)
	}
	header, err := g.r.Peek((int(b[0]) + 1) * 4)
	if err != nil {
		return err
	}
	filter := header[2:]
	for _, hasSize := range []byte{0x40, 0x80} {
		if _, n := binary.Uvarint(filter); header[1]&hasSize != 0 {
			filter = filter[max(n, 0):]
		}
	}
	const lzma2 = 0x21
	if header[1]&3 != 0 || len(filter) < 3 || filter[0] != lzma2 || filter[1] != 1 {
		return errors.New("xz: the file is corrupt, or has a filter other than LZMA2")
	}
	if size, err := lzma.DecodeDictCap(filter[2]); err != nil || size > windowMax {
		return errWindow
	}
	return g.then(len(header), g.chunk)
}

func (g *xzGuard) chunk() error {
	if b, _ := g.r.Peek(1); b[0] == 0 {
		return g.then(4-g.size+g.check, g.block) // the end mark, padding and checksum
	}
	b, err := g.r.Peek(5)
	switch {
	case err != nil:
		return err
	case b[0] <= 2: // not compressed
		return g.then(3+int(binary.BigEndian.Uint16(b[1:]))+1, g.chunk)
	case b[0] < 0x80:
		return errXZ
	case b[0] < 0xc0:
		return g.then(5+int(binary.BigEndian.Uint16(b[3:]))+1, g.chunk)
	}
	return g.then(6+int(binary.BigEndian.Uint16(b[3:]))+1, g.chunk) // with properties
}

// index passes the count of blocks, and then two numbers for each.
func (g *xzGuard) index() error {
	const checksumAndFooter = 4 + 12
	b, err := g.r.Peek(binary.MaxVarintLen64)
	v, n := binary.Uvarint(b)
	switch {
	case err != nil:
		return err
	case n <= 0:
		return errXZ
	case g.numbers == 0:
		g.numbers = 2 * v
	default:
		g.numbers--
	}
	if g.numbers > 0 {
		return g.then(n, g.index)
	}
	return g.then(n+(-(g.size+n))&3+checksumAndFooter, g.stream)
}
