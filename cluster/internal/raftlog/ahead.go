package raftlog

import (
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
)

// An ahead is the file that is being made while the log goes on: zeros take as long to write as the
// entries that will take their place, and no append is to wait for them.
type ahead struct {
	made chan *file // gets one, nil if it couldn't be made; nil while none is being made
	last uint64     // number of the current file when one was made; a full disk isn't asked all the time
}

// firstFileBytes bounds the first file of a node that joins. It fetches the streams before it logs
// anything, and the next file is made ahead from then on.
const firstFileBytes = 1 << 20

// makeAhead begins to make a file when half of the current one is full and there is no other,
// nor one that was made before: the log may have gone on in one that became free meanwhile.
func (l *Log) makeAhead() {
	now := l.live[len(l.live)-1].number
	if !l.options.Ahead || l.ahead.made != nil || l.ahead.last == now || l.LastIndex() == 0 ||
		l.room() > l.fileSectors()/2 || len(l.freeFiles()) > 0 {
		return
	}
	made, n := make(chan *file, 1), l.freeNumber()
	l.ahead = ahead{made: made, last: now}
	go func() {
		f, _ := l.newFile(n, l.fileSectors()) // it is tried again when it is needed
		made <- f
	}()
}

// takeAhead waits for the file that is being made, and reports whether there is one.
func (l *Log) takeAhead() bool {
	if l.ahead.made == nil {
		return false
	}
	f := <-l.ahead.made
	l.ahead.made = nil
	if f != nil {
		l.all = append(l.all, f)
	}
	return f != nil
}

// makeFile makes another file, ready and on disk under its name.
func (l *Log) makeFile() error {
	if l.takeAhead() {
		return nil
	}
	sectors := l.fileSectors()
	if len(l.live) == 0 && l.options.Ahead && l.options.Checkpoint.Index == 0 {
		sectors = min(sectors, firstFileBytes/sectorSize)
	}
	f, err := l.newFile(l.freeNumber(), sectors)
	if err == nil {
		l.all = append(l.all, f)
	}
	return err
}

func (l *Log) freeNumber() (n int) {
	for slices.ContainsFunc(l.all, func(f *file) bool { return f.n == n }) {
		n++
	}
	return n
}

func (l *Log) newFile(n, sectors int) (*file, error) {
	path := filepath.Join(l.dir, Name(n))
	if err := disk.Replace(l.fs, path, disk.ZerosInSteps(int64(sectors)*sectorSize)); err != nil {
		return nil, err
	}
	f, err := l.fs.OpenRW(path)
	if err != nil {
		return nil, err
	}
	disk.ReadInPages(f)
	return &file{File: f, n: n, sectors: sectors}, nil
}
