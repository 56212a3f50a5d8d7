package bucket

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

// A Versioned store can keep older versions of an object, and hide them below a delete marker.
// A conditional Put succeeds on top of a marker.
type Versioned interface {
	Bucket
	// Versions yields the versions and delete markers whose keys begin with prefix, by key and
	// without their SHA256. An error ends it: ErrDenied or ErrRejected if versions cannot be listed.
	Versions(ctx context.Context, prefix string) iter.Seq2[Version, error]
	// GetVersion is Get of one version.
	GetVersion(ctx context.Context, key, version string, off, n int64) ([]byte, error)
	// HeadVersion is Head of one version.
	HeadVersion(ctx context.Context, key, version string) (Object, error)
	// DeleteCommand returns a shell command that deletes a version or a delete marker.
	DeleteCommand(key, version string) string
}

// A Version is a version of an object, or a delete marker.
type Version struct {
	Object
	Marker bool // a delete marker, which has no content
	Latest bool // what a request without a version gets
}

// A FolderLister can list the top of a store without listing every object.
type FolderLister interface {
	// Folders returns the distinct parts of all keys before the first slash. It includes hidden
	// objects if versions can be listed.
	Folders(ctx context.Context) ([]string, error)
}

var (
	_ Versioned    = (*s3Bucket)(nil)
	_ FolderLister = (*s3Bucket)(nil)
	_ FolderLister = (*dirBucket)(nil)
)

// Versions implements Versioned.
func (s *s3Bucket) Versions(ctx context.Context, prefix string) iter.Seq2[Version, error] {
	return s.list(ctx, prefix, minio.ListObjectsOptions{Recursive: true, WithVersions: true})
}

// DeleteCommand implements Versioned, with the AWS command line.
func (s *s3Bucket) DeleteCommand(key, version string) string {
	command := fmt.Sprintf("aws s3api delete-object --bucket %s --key %s --version-id=%s", shellWord(s.name),
		shellWord(s.prefix+key), shellWord(version))
	if s.o.Endpoint != "" {
		command += " --endpoint-url " + shellWord(s.o.Endpoint)
	}
	return command
}

func shellWord(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:+="
	if strings.Trim(text, plain) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Folders implements FolderLister.
func (s *s3Bucket) Folders(ctx context.Context) ([]string, error) {
	names, err := s.folders(ctx, true)
	if errors.Is(err, ErrDenied) || errors.Is(err, ErrRejected) {
		return s.folders(ctx, false)
	}
	return names, err
}

func (s *s3Bucket) folders(ctx context.Context, versions bool) (names []string, err error) {
	for v, err := range s.list(ctx, "", minio.ListObjectsOptions{WithVersions: versions}) {
		if err != nil {
			return nil, err
		}
		if name, _, ok := strings.Cut(v.Key, "/"); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Folders implements FolderLister.
func (d *dirBucket) Folders(context.Context) (names []string, err error) {
	entries, err := os.ReadDir(d.root)
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, d.failed("list", "", 0, 0, err)
}

// LocksByDefault reports whether the bucket has Object Lock with a default retention, which then protects
// every new object.
func (s *s3Bucket) LocksByDefault(ctx context.Context) (bool, error) {
	enabled, mode, period, _, err := s.core.GetObjectLockConfig(ctx, s.name)
	if minio.ToErrorResponse(err).Code == "ObjectLockConfigurationNotFoundError" {
		return false, nil
	}
	if err != nil {
		return false, s.failed(ctx, "get the lock settings of", "", 0, 0, err)
	}
	return enabled == "Enabled" && mode != nil && mode.IsValid() && period != nil && *period > 0, nil
}

// VersionsAfter is Versions for the keys that sort after a key.
func (s *s3Bucket) VersionsAfter(ctx context.Context, prefix, after string) iter.Seq2[Version, error] {
	return s.list(ctx, prefix,
		minio.ListObjectsOptions{Recursive: true, WithVersions: true, StartAfter: s.prefix + after})
}
