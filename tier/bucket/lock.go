package bucket

import (
	"context"
	"iter"

	"github.com/minio/minio-go/v7"
)

// LocksByDefault reports whether the bucket has Object Lock with a default retention, which then protects
// every new object.
func (s *S3) LocksByDefault(ctx context.Context) (bool, error) {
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
func (s *S3) VersionsAfter(ctx context.Context, prefix, after string) iter.Seq2[Version, error] {
	return s.list(ctx, prefix,
		minio.ListObjectsOptions{Recursive: true, WithVersions: true, StartAfter: s.prefix + after})
}
