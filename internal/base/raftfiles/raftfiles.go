// Package raftfiles lets tests outside package cluster start nodes with small Raft log files. A node fills each
// file with zeros, and at the default size that costs more than the rest of most tests.
//
// A test program calls UseSmall. A program that a test builds gets LinkerFlag.
package raftfiles

const (
	// SmallBytes is the size of a small file.
	SmallBytes = 1 << 20

	// LinkerFlag has the effect of UseSmall when it is passed in the -ldflags of go build.
	LinkerFlag = "-X=example.com/ledger/internal/base/raftfiles.small=true"
)

// small is a string because the linker can set no other type.
var small string

// UseSmall gives all nodes of this process small files. Call it from TestMain, before any node starts.
func UseSmall() { small = "true" }

// Bytes returns the size of a new file, or 0 for the default.
func Bytes() int64 {
	if small == "" {
		return 0
	}
	return SmallBytes
}
