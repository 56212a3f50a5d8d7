//go:build !unix

package disk

import "io/fs"

func (osFS) fileID(string) uint64 { return 0 }

func inode(fs.FileInfo) uint64 { return 0 }

func idOf(info fs.FileInfo) uint64 { return uint64(info.ModTime().UnixNano()) | 1 }
