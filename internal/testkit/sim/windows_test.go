package sim

import (
	"errors"
	"testing"

	"example.com/ledger/internal/base/disk"
)

func TestWindowsKeepsOpenFiles(t *testing.T) {
	files := New().WindowsFS()
	expect := func(want error, errs ...error) {
		t.Helper()
		for i, err := range errs {
			if !errors.Is(err, want) {
				t.Fatalf("call %d: %v, want %v", i, err, want)
			}
		}
	}
	changes := func() []error {
		return []error{disk.CheckRemovable(files, "/d"), files.Rename("/b", "/d/a"), files.Remove("/d/a"),
			files.Rename("/d", "/e")}
	}
	expect(nil, files.Mkdir("/d"))
	expect(nil, disk.Make(files, "/d/a", false, disk.Zeros(1)), disk.Make(files, "/b", false, disk.Zeros(1)))
	f, err := files.Open("/d/a")
	expect(nil, err)
	expect(disk.ErrInUse, changes()...)
	expect(disk.ErrInUse, files.Rename("/d/a", "/d/c"))

	m, err := f.Map(1, false)
	expect(nil, err, f.Close())
	expect(disk.ErrInUse, changes()...)

	expect(nil, m.Unmap())
	expect(nil, changes()...)
}
