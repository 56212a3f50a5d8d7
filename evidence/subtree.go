package evidence

import (
	"iter"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"
)

const (
	// tileLevel is the height of the largest subtrees in the log: one hash for 256 records.
	tileLevel = 8
	tileSize  = 1 << tileLevel
	// cachedLevel is the lowest level that is kept in memory.
	cachedLevel = 12
)

// A node is the complete subtree over the leaves [n<<level, (n+1)<<level).
type node struct {
	level int
	n     int64
}

func (x node) from() int64 { return x.n << x.level }
func (x node) to() int64   { return (x.n + 1) << x.level }

func (x node) children() (left, right node) {
	return node{x.level - 1, 2 * x.n}, node{x.level - 1, 2*x.n + 1}
}

// fromChildren returns the hash of x, given a function that hashes its children.
func (x node) fromChildren(hash func(node) (Hash, error)) (Hash, error) {
	left, right := x.children()
	l, err := hash(left)
	if err != nil {
		return Hash{}, err
	}
	r, err := hash(right)
	return tlog.NodeHash(l, r), err
}

// cover yields the fewest nodes of at most tileLevel that make up the leaves [from, to), in order.
func cover(from, to int64) iter.Seq[node] {
	return func(yield func(node) bool) {
		for from < to {
			level := min(tileLevel, bits.TrailingZeros64(uint64(from)), bits.Len64(uint64(to-from))-1)
			x := node{level, from >> level}
			if !yield(x) {
				return
			}
			from = x.to()
		}
	}
}

// A hashed is a node with its hash.
type hashed struct {
	node
	hash Hash
}

// A frontier is the largest complete subtrees of a tree, from left to right.
type frontier []hashed

func (f frontier) size() int64 {
	if len(f) == 0 {
		return 0
	}
	return f[len(f)-1].to()
}

// push extends the tree by the node that starts at its end. Completed nodes of cachedLevel and above
// go to cache, unless it is nil.
func (f frontier) push(x hashed, cache map[node]Hash) frontier {
	for x.n%2 == 1 {
		x = hashed{node{x.level + 1, x.n / 2}, tlog.NodeHash(f[len(f)-1].hash, x.hash)}
		if f = f[:len(f)-1]; cache != nil && x.level >= cachedLevel {
			cache[x.node] = x.hash
		}
	}
	return append(f, x)
}

func (f frontier) root() Hash {
	root, _ := tlog.TreeHash(f.size(), tlog.HashReaderFunc(func([]int64) ([]Hash, error) {
		hashes := make([]Hash, len(f)) // TreeHash asks for exactly these
		for i, x := range f {
			hashes[i] = x.hash
		}
		return hashes, nil
	}))
	return root
}

// fold returns the root over a power of two of leaf hashes, which it overwrites.
func fold(leaves []Hash) Hash {
	for n := len(leaves) / 2; n > 0; n /= 2 {
		for i := range n {
			leaves[i] = tlog.NodeHash(leaves[2*i], leaves[2*i+1])
		}
	}
	return leaves[0]
}

// readerOf adapts a function of nodes to package tlog.
func readerOf(hash func(node) (Hash, error)) tlog.HashReader {
	return tlog.HashReaderFunc(func(indexes []int64) (hashes []Hash, err error) {
		hashes = make([]Hash, len(indexes))
		for i, index := range indexes {
			level, n := tlog.SplitStoredHashIndex(index)
			if hashes[i], err = hash(node{level, n}); err != nil {
				return nil, err
			}
		}
		return hashes, nil
	})
}
