//go:build compat && unix

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// The release gives indexed sequence numbers to other records, and leaves the index as it is.
func TestReleaseWritesBesideAnIndex(t *testing.T) {
	since(t, "4aa0460")
	old := newProgram(t, *oldPath)
	p := old
	p.path = *newPath
	write := func(by program, dir string, from, to int) {
		rows := "ts,id\n"
		for i := from; i < to; i++ {
			rows += fmt.Sprintf("2026-10-12,%d-%d\n", i%4, i)
		}
		by.pipe(rows, "append "+dir, 0)
	}
	p.run("create lost --capacity 4 --field id:char16")
	write(p, "lost", 0, 20)
	old.run("backup lost s")
	write(p, "lost", 100, 180)
	check(t, os.Rename(filepath.Join(p.dir, "lost", "index"), filepath.Join(p.dir, "s", "index")))
	for i, writer := range []program{old, p, old} {
		write(writer, "s", 200+40*i, 240+40*i)
		for _, n := range []int{5, 105, 205, 245, 285} {
			line := fmt.Sprintf(`dump s --where id=="1-%d"`, n)
			if got, want := p.run(line), old.run(line); got != want {
				t.Errorf("%s: %s, want %s", line, got, want)
			}
		}
		writer.run("verify s")
	}
}
