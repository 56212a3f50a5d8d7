package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// Nested returns the streams and sets at any depth below dir. It passes over hidden directories, and does not search
// behind further links.
func Nested(dir string) (streams []string, _ error) {
	for stream, err := range below(dir) {
		if err != nil {
			return nil, err
		}
		streams = append(streams, stream)
	}
	return streams, nil
}

// below yields what Nested returns, and an error for each directory that it cannot read.
func below(dir string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			// A link may lead to a file or to nothing, and a directory may have been removed meanwhile.
			info, unknown := os.Stat(dir)
			isAbsent := errors.Is(unknown, fs.ErrNotExist) || (unknown == nil && !info.IsDir())
			if !isAbsent {
				yield("", err)
			}
			return
		}
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			switch {
			case e.Type().IsRegular(), strings.HasPrefix(e.Name(), "."), e.Name() == "lost+found":
			case IsStream(path):
				if !yield(path, nil) {
					return
				}
			case e.IsDir():
				for stream, err := range below(path) {
					if !yield(stream, err) {
						return
					}
				}
			}
		}
	}
}

// CheckNesting refuses a new stream or set in dir if it would lie inside another, or have one inside it. The outer one
// would hide the inner one from lists and backups. A partition of a set passes. The error matches streamdir.ErrOption.
func CheckNesting(fsys disk.FS, dir string) error { return CheckSetNesting(fsys, dir, 0) }

// CheckSetNesting is CheckNesting for a set, whose partitions may be there from an interrupted creation or copy.
func CheckSetNesting(fsys disk.FS, dir string, partitions int) error {
	if !disk.IsOS(fsys) || IsStream(dir) { // the caller reports a stream that exists
		return nil
	}
	dir = filepath.Clean(dir)
	whole := resolved(dir)
	if isPartitionName(filepath.Base(whole)) && has(fsys, filepath.Join(filepath.Dir(whole), metafile.PartitionsFile)) {
		return nil
	}
	if err := CheckOutside(filepath.Dir(whole)); err != nil {
		return err
	}
	for inner, err := range below(dir) {
		if err == nil && !isOwnPart(dir, inner, partitions) { // a backup fails for what cannot be read
			return Refuse(fmt.Sprintf("%s holds the stream %s, and streams do not nest; name a new directory in it, "+
				"as in %s", dir, inner, filepath.Join(dir, "NAME")), streamdir.ErrOption)
		}
	}
	return nil
}

// CheckOutside refuses a directory for new streams if it is a stream or a set, or lies inside one.
func CheckOutside(dir string) error {
	for outer := resolved(dir); ; outer = filepath.Dir(outer) {
		if IsStream(outer) {
			return Refuse(fmt.Sprintf("%s is a stream, and streams do not nest; choose a directory outside it%s", outer,
				removalAdvice(outer)), streamdir.ErrOption)
		}
		if outer == filepath.Dir(outer) {
			return nil
		}
	}
}

// CheckNoInnerStreams returns an error for each stream inside the stream or set in dir, because the backup of dir
// to dest leaves those out. Earlier releases could create them.
func CheckNoInnerStreams(dir, dest string) (all error) {
	partitions := 0
	if !has(disk.OS(), filepath.Join(dir, metafile.StreamFile)) {
		partitions = math.MaxInt // the set may be growing
	}
	for inner, err := range below(dir) {
		switch {
		case err != nil:
			all = errors.Join(all, fmt.Errorf("%s may hold streams, which the backup would lack: %w", dir, err))
		case !isOwnPart(dir, inner, partitions) && !isCopy(inner):
			advice := removalAdvice(dir)
			if advice != "" && IsStream(dest) {
				advice += ", and then back up to a new directory, because " + dest + " has a copy of the outer stream"
			}
			all = errors.Join(all, Refuse(fmt.Sprintf("%s is not in the backup, because it lies inside the stream %s; "+
				"move it out%s", inner, dir, advice)))
		}
	}
	return all
}

// removalAdvice returns the end of a message that offers to remove an outer stream, or "" if that would be refused.
func removalAdvice(outer string) string {
	if CheckRemovalKeepsStreams(outer) != nil {
		return ""
	}
	return fmt.Sprintf(", or if %s became a stream by mistake, run ledgerctl rm %[1]s, which keeps the streams inside",
		outer)
}

// ownFolders are those that the removal of a stream empties.
var ownFolders = []string{metafile.Quarantine, metafile.Consumers, metafile.Tier, metafile.Evidence,
	metafile.Catalogue, metafile.Index, metafile.Cache}

// CheckRemovalKeepsStreams refuses to remove the stream in dir if another stream has the name of one of its folders.
// The error matches streamdir.ErrOption.
func CheckRemovalKeepsStreams(dir string) error {
	if has(disk.OS(), filepath.Join(dir, metafile.PartitionsFile)) { // a set has no such folders
		return nil
	}
	for _, name := range ownFolders {
		if inner := filepath.Join(dir, name); IsStream(inner) && !isOwnPart(dir, inner, 0) {
			return Refuse(fmt.Sprintf("the removal of %s would delete the stream %s too; move that out first", dir,
				inner), streamdir.ErrOption)
		}
	}
	return nil
}

// isOwnPart reports whether inner, which looks like a stream, is the quarantine of the stream in dir, or one of so many
// partitions.
func isOwnPart(dir, inner string, partitions int) bool {
	name, _ := filepath.Rel(dir, inner) // inner lies in dir
	if isPartitionName(name) {
		number, _ := strconv.Atoi(name) // it has only digits
		return number < partitions
	}
	return name == metafile.Quarantine && hasSettingsAside(dir, inner)
}

// hasSettingsAside reports whether the settings in a quarantine are those of the stream in dir, which a repair has put
// there. Intact settings with another ID belong to a stream that has the name of the folder.
func hasSettingsAside(dir, quarantine string) bool {
	fsys := disk.OS()
	if has(fsys, filepath.Join(quarantine, metafile.PartitionsFile)) {
		return false
	}
	aside, err := streamdir.ReadSettings(fsys, quarantine)
	if err != nil {
		return true
	}
	own, err := streamdir.ReadSettings(fsys, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return has(fsys, filepath.Join(dir, metafile.Removed)) // an interrupted removal has taken the settings
	}
	return err == nil && own.ID == aside.ID
}

func isPartitionName(name string) bool {
	return len(name) == len(firstPartition) && strings.Trim(name, "0123456789") == ""
}

// isCopy reports whether the stream or set in dir is the copy in a backup.
func isCopy(dir string) bool {
	return isMarkedCopy(disk.OS(), dir) || isMarkedCopy(disk.OS(), filepath.Join(dir, firstPartition))
}

// IsStream reports whether dir is a stream or a set.
func IsStream(dir string) bool {
	fsys := disk.OS()
	return has(fsys, filepath.Join(dir, metafile.StreamFile)) || has(fsys, filepath.Join(dir, metafile.PartitionsFile))
}

// CheckNotNested returns an error for each stream below dir, a subdirectory that the backup of its parent leaves out.
// The copies of a backup need no backup.
func CheckNotNested(dir string) error {
	streams, err := Nested(dir)
	if err != nil {
		return fmt.Errorf("%s may hold streams, which the backup would lack: %w", dir, err)
	}
	for _, stream := range streams {
		if isCopy(stream) {
			continue
		}
		root := filepath.Dir(dir)
		err = errors.Join(err, Refuse(fmt.Sprintf("%s is not in the backup, which has only the streams directly in %s; "+
			"move the stream there, or move %s out of %s and give it a backup of its own", stream, root, dir, root)))
	}
	return err
}
