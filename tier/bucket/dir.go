package bucket

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/errno"
	"example.com/ledger/internal/base/wait"
)

// dirBucket is a directory as a Bucket: an object is a file, its key the file's path in it. A file
// gets its name by link(2), which fails if there is one, on network file systems too.
type dirBucket struct {
	root string
	fsys disk.FS
}

// unfinished begins the names of files that are being written. List passes over them.
const unfinished = ".unfinished-"

// openDir returns the directory root, which must be there, as a Bucket.
func openDir(root string) (*dirBucket, error) {
	e, err := os.Stat(root)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	if !e.IsDir() {
		return nil, fmt.Errorf("%w: %s is not a directory", ErrSettings, root)
	}
	return &dirBucket{root: root, fsys: disk.OS()}, nil
}

// String returns the directory as a URL.
func (d *dirBucket) String() string { return "file://" + filepath.ToSlash(d.root) }

// path returns the file of a key. Keys can't leave the directory.
func (d *dirBucket) path(key string) (string, error) {
	if !filepath.IsLocal(filepath.FromSlash(key)) || strings.HasSuffix(key, "/") {
		return "", fmt.Errorf("%w: key %q", ErrSettings, key)
	}
	return filepath.Join(d.root, filepath.FromSlash(key)), nil
}

func (d *dirBucket) failed(op, key string, off, n int64, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		err = fmt.Errorf("%w: %w", ErrNotFound, err)
	case errors.Is(err, fs.ErrExist):
		err = fmt.Errorf("%w: %w", ErrExists, err)
	case errors.Is(err, fs.ErrPermission) || errno.Is(err, syscall.EROFS):
		err = fmt.Errorf("%w: %w", ErrDenied, err)
	case errors.Is(err, disk.ErrNoSpace):
		err = fmt.Errorf("%w: %w", ErrFull, err)
	}
	return &Error{Op: op, Bucket: d.String(), Key: key, Off: off, N: n, Err: err}
}

// Put writes and syncs a file, and then gives it its name, synced too.
func (d *dirBucket) Put(ctx context.Context, key string, body Content, o PutOptions) error {
	err := wait.Do(ctx, d.String(), func() error { return d.put(ctx, key, body, o) })
	return d.failed("put", key, 0, 0, err)
}

func (d *dirBucket) put(ctx context.Context, key string, body Content, o PutOptions) error {
	path, err := d.path(key)
	if err != nil {
		return err
	}
	witness := filepath.Join(d.root, filepath.FromSlash(o.Witness))
	if o.Witness != "" && absent(witness) {
		return ErrNoWitness
	}
	err = d.create(ctx, path, witness, body, o)
	if errors.Is(err, fs.ErrNotExist) && o.Witness != "" && absent(witness) {
		return ErrNoWitness
	}
	return err
}

func absent(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// create makes the file of an object.
func (d *dirBucket) create(ctx context.Context, path, witness string, body Content, o PutOptions) error {
	if _, err := os.Lstat(path); err == nil && !o.Overwrite {
		return ErrExists
	}
	folder := filepath.Dir(path)
	if err := d.makeFolders(folder, witness); err != nil {
		return err
	}
	tmp := filepath.Join(folder, unfinished+rand.Text())
	defer func() { _ = d.fsys.Remove(tmp) }() // what stays is an unfinished file
	err := disk.Make(d.fsys, tmp, true, func(f disk.File) error { return write(ctx, f, body, o.SHA256) })
	if err != nil {
		return err
	}
	if o.Overwrite {
		err = d.fsys.Rename(tmp, path)
	} else {
		err = explainLink(os.Link(tmp, path))
	}
	if err != nil {
		return err
	}
	return d.fsys.SyncDir(folder)
}

// explainLink names the cause if the file system has no hard links. The caller has just created the file in the same
// folder, so the permissions are not at fault.
func explainLink(err error) error {
	const invalidFunction = syscall.Errno(1) // the answer of Windows; elsewhere it is EPERM
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, invalidFunction) {
		return fmt.Errorf("%w: a directory needs hard links to be a bucket, and its file system refuses them (%s); "+
			"choose another file system or an S3 server, or use ledgerctl backup",
			ErrSettings, errors.Unwrap(err).Error())
	}
	return err
}

// makeFolders makes a folder and those above it, each on disk in its own. It makes none that the
// witness lies in: those are missing only if the mount is gone.
func (d *dirBucket) makeFolders(folder, witness string) error {
	if _, err := os.Stat(folder); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if folder == filepath.Clean(d.root) || strings.HasPrefix(witness, folder+string(filepath.Separator)) {
		return fs.ErrNotExist
	}
	if err := d.makeFolders(filepath.Dir(folder), witness); err != nil {
		return err
	}
	if err := d.fsys.Mkdir(folder); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return d.fsys.SyncDir(filepath.Dir(folder))
}

// piece is how much is copied between two checks of the context.
const piece = 1 << 20

// write copies the body, and returns an error unless it has that checksum.
func write(ctx context.Context, f disk.File, body Content, want [32]byte) error {
	sum := sha256.New()
	b := make([]byte, min(body.Size(), piece))
	for off := int64(0); off < body.Size(); off += int64(len(b)) {
		if err := ctx.Err(); err != nil {
			return err
		}
		b = b[:min(int64(len(b)), body.Size()-off)]
		if n, err := body.ReadAt(b, off); n < len(b) {
			return fmt.Errorf("read the content: %w", err)
		}
		sum.Write(b)
		if _, err := f.WriteAt(b, off); err != nil {
			return err
		}
	}
	if got := [32]byte(sum.Sum(nil)); got != want {
		return fmt.Errorf("the content has SHA-256 %x, not %x", got, want)
	}
	return nil
}

// Get reads a part of a file.
func (d *dirBucket) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	b, err := wait.Call(ctx, d.String(), func() ([]byte, error) { return d.get(ctx, key, off, n) })
	return b, d.failed("get", key, off, n, err)
}

func (d *dirBucket) get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	path, err := d.path(key)
	if err != nil {
		return nil, err
	}
	f, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	e, err := f.Stat()
	if err != nil {
		return nil, err
	}
	b := make([]byte, max(0, min(n, e.Size()-off)))
	if k, err := f.ReadAt(b, off); err != nil && !errors.Is(err, io.EOF) {
		return b[:k], err
	}
	return b, nil
}

// Head reads a file, and returns its checksum with its size.
func (d *dirBucket) Head(ctx context.Context, key string) (Object, error) {
	o, err := wait.Call(ctx, d.String(), func() (Object, error) { return d.head(ctx, key) })
	return o, d.failed("head", key, 0, 0, err)
}

func (d *dirBucket) head(ctx context.Context, key string) (o Object, err error) {
	path, err := d.path(key)
	if err != nil {
		return o, err
	}
	f, err := descriptors.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return o, err
	}
	defer f.Close()
	e, err := f.Stat()
	if err != nil {
		return o, err
	}
	sum := sha256.New()
	for err == nil {
		if err = ctx.Err(); err == nil {
			_, err = io.CopyN(sum, f, piece)
		}
	}
	if !errors.Is(err, io.EOF) {
		return o, err
	}
	return Object{Key: key, Size: e.Size(), SHA256: [32]byte(sum.Sum(nil)), Modified: e.ModTime()}, nil
}

// List yields the files whose paths begin with prefix, but for unfinished ones.
func (d *dirBucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		all, err := wait.Call(ctx, d.String(), func() ([]Object, error) { return d.list(ctx, prefix) })
		if err != nil {
			yield(Object{}, d.failed("list", prefix, 0, 0, err))
			return
		}
		for _, o := range all {
			if !yield(o, nil) {
				return
			}
		}
	}
}

func (d *dirBucket) list(ctx context.Context, prefix string) ([]Object, error) {
	var all []Object
	top := d.root
	if i := strings.LastIndexByte(prefix, '/'); i > 0 {
		top = filepath.Join(d.root, filepath.FromSlash(prefix[:i]))
	}
	err := filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) && path != d.root {
			return nil // no object has such a key, or it was deleted meanwhile
		}
		if err == nil {
			err = ctx.Err()
		}
		if err != nil || !e.Type().IsRegular() || strings.HasPrefix(e.Name(), unfinished) {
			return err
		}
		rel, err := filepath.Rel(d.root, path)
		if err != nil {
			return err
		}
		key := filepath.ToSlash(rel)
		if !strings.HasPrefix(key, prefix) {
			return nil
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			all = append(all, Object{Key: key, Size: info.Size(), Modified: info.ModTime()})
		}
		return err
	})
	slices.SortFunc(all, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	return all, err
}

// Delete removes a file. Its folder stays.
func (d *dirBucket) Delete(ctx context.Context, key, _ string) error {
	path, err := d.path(key)
	if err == nil {
		err = wait.Do(ctx, d.String(), func() error { return d.fsys.Remove(path) })
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return d.failed("delete", key, 0, 0, err)
}
