// Package descriptors divides the process's limit of open files. Connections get fixed shares of it, so that idle
// or hostile clients cannot take the descriptors that streams and the replicated log need.
package descriptors

// forFiles is set aside before the shares are taken: a node with a few streams has about this many files open.
const forFiles = 64

// least is the smallest share, with which a server still works.
const least = 8

// Wire returns how many connections of the wire protocol the limit allows.
func Wire() int { return share(2) }

// HTTP returns how many HTTP connections the limit allows.
func HTTP() int { return share(8) }

// Peers returns how many connections from other nodes the limit allows. Each node needs two, and one per request.
func Peers() int { return max(share(16), 3*least) }

// Fetches returns how many requests to a bucket the limit allows at once, for one stream.
func Fetches() int { return max(limit()/16, 1) }

// share reads the limit each time, as an operator can change it while the process runs.
func share(divisor int) int { return max((limit()-forFiles)/divisor, least) }
