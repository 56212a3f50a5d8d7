package bucket

import (
	"context"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"example.com/ledger/internal/base/wait"
)

// Options are what a bucket's URL doesn't say. The zero value is Amazon's S3 with the
// bucket's own settings. They hold no credentials: these come from the environment
// (AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY), the file of the AWS tools, or the machine's role.
type Options struct {
	Endpoint  string `json:"endpoint,omitempty"`   // https://HOST:PORT of another server
	Region    string `json:"region,omitempty"`     // "" asks the server
	PathStyle bool   `json:"path_style,omitempty"` // the bucket in the path, not in the host's name
	SSE       string `json:"sse,omitempty"`        // "AES256" or "aws:kms:KEY-ID"; "" is the bucket's default
	LockMode  string `json:"lock_mode,omitempty"`  // "governance" or "compliance": objects can't be deleted
	LockDays  int    `json:"lock_days,omitempty"`  // for so many days
	LegalHold bool   `json:"legal_hold,omitempty"` // until somebody lifts the hold
}

// Open returns the store of a URL: s3://BUCKET/PREFIX, or file:///DIRECTORY. Nothing is asked
// of a server yet; Probe does. Errors: ErrSettings, ErrNotFound for a directory that isn't there.
func Open(where string, o Options) (Bucket, error) {
	u, err := url.Parse(where)
	if err != nil {
		return nil, fmt.Errorf("%w: a URL that can't be read", ErrSettings) // it may hold a secret
	}
	if u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return nil, fmt.Errorf("%w: no credentials and no query in a bucket's URL: they come from the environment",
			ErrSettings)
	}
	switch u.Scheme {
	case "file":
		if o != (Options{}) {
			return nil, fmt.Errorf("%w: a directory has no endpoint, encryption or lock", ErrSettings)
		}
		path := u.Path
		if len(path) > 2 && path[0] == '/' && path[2] == ':' { // file:///C:/archive
			path = path[1:]
		}
		if u.Host != "" || path == "" {
			return nil, fmt.Errorf("%w: want file:///DIRECTORY", ErrSettings)
		}
		return openMounted(filepath.FromSlash(path))
	case "s3":
		if err := o.check(); err != nil {
			return nil, err
		}
		prefix := strings.Trim(u.Path, "/")
		if prefix != "" {
			prefix += "/"
		}
		if u.Host == "" {
			return nil, fmt.Errorf("%w: want s3://BUCKET/PREFIX", ErrSettings)
		}
		if err := s3utils.CheckValidBucketName(u.Host); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrSettings, err)
		}
		return openS3(u.Host, prefix, o)
	}
	return nil, fmt.Errorf("%w: %q is neither s3://BUCKET/PREFIX nor file:///DIRECTORY", ErrSettings, u.Scheme)
}

// mountTime is how long the directory of a bucket may take to appear. A mount that hangs must not hang its user.
const mountTime = 8 * time.Second

// openMounted is openDir with a time limit.
func openMounted(root string) (Bucket, error) {
	ctx, cancel := context.WithTimeout(context.Background(), mountTime)
	defer cancel()
	return wait.Call(ctx, "the directory "+root, func() (Bucket, error) { return openDir(root) })
}

func (o Options) check() error {
	u, err := url.Parse(o.Endpoint)
	switch {
	case o.Endpoint != "" && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" ||
		u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != ""):
		return fmt.Errorf("%w: the endpoint must be https://HOST:PORT or http://HOST:PORT", ErrSettings)
	case o.LockMode != "" && o.LockMode != "governance" && o.LockMode != "compliance":
		return fmt.Errorf("%w: lock mode %.20q is neither governance nor compliance", ErrSettings, o.LockMode)
	case (o.LockMode != "") != (o.LockDays > 0) || o.LockDays < 0:
		return fmt.Errorf("%w: a lock needs a mode and at least one day", ErrSettings)
	case o.LockDays > lockDaysMax:
		return fmt.Errorf("%w: a lock can last at most %d days", ErrSettings, lockDaysMax)
	}
	_, err = o.encryption()
	return err
}

// lockDaysMax keeps the end of a lock within the years that a request can name, which have four digits.
const lockDaysMax = 2_000_000

// endpoint returns host and port, and whether TLS is used.
func (o Options) endpoint() (host string, secure bool) {
	if o.Endpoint == "" {
		return "s3.amazonaws.com", true
	}
	u, _ := url.Parse(o.Endpoint) // checked before
	return u.Host, u.Scheme == "https"
}

func (o Options) encryption() (encrypt.ServerSide, error) {
	if o.SSE == "" {
		return nil, nil
	}
	if o.SSE == "AES256" {
		return encrypt.NewSSE(), nil
	}
	if key, ok := strings.CutPrefix(o.SSE, "aws:kms:"); ok && key != "" {
		return encrypt.NewSSEKMS(key, nil)
	}
	return nil, fmt.Errorf("%w: sse is neither AES256 nor aws:kms:KEY-ID", ErrSettings)
}
