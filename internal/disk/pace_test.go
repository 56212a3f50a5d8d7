package disk

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestPacerSpacesPiecesOnlyAfterForeground(t *testing.T) {
	var p pacer
	const now = time.Second
	expect := func(at, want time.Duration) {
		t.Helper()
		if got := p.reserve(at, PieceBytes); got != want {
			t.Fatalf("a piece at %v waits %v, want %v", at, got, want)
		}
	}
	for _, at := range []time.Duration{-now, -now, now, now} { // the clock of testing/synctest starts in 2000
		expect(at, 0)
	}
	p.foreground(now)
	for i := range time.Duration(100) {
		expect(now, min(i*pieceEvery, foregroundLasts))
	}
	expect(now+foregroundLasts, 0)
}

func TestFilesWrittenInPiecesAreWhole(t *testing.T) {
	t.Cleanup(func() { processPacer.until.Store(0) })
	path := filepath.Join(t.TempDir(), "file")
	t.Cleanup(func() { processSpreader.until.Store(0) })
	const ended, lasts = 1, int64(24 * time.Hour)
	for _, until := range [][2]int64{{ended, 0}, {lasts, 0}, {0, lasts}} {
		processPacer.until.Store(until[0])
		processSpreader.until.Store(until[1])
		for _, size := range []int{1, PieceBytes, PieceBytes + 1, unpacedBytes + zeroPiece + 1} {
			content := make([]byte, size)
			_, _ = rand.NewChaCha8([32]byte{}).Read(content)
			fills := []func(File) error{Content(content), Zeros(int64(size))}
			for i, want := range [][]byte{content, make([]byte, size)} {
				if err := Make(OS(), path, true, fills[i]); err != nil {
					t.Fatal(err)
				}
				got, err := os.ReadFile(path)
				if err != nil || !bytes.Equal(got, want) {
					t.Errorf("fill %d of %d bytes made other content, of %d bytes: %v", i, size, len(got), err)
				}
			}
		}
	}
}
