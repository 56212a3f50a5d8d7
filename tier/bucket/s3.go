package bucket

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"

	"example.com/ledger/internal/base/descriptors/sockets"
)

// Times after which a request is given up. What goes on moving is never cut.
var (
	connectTimeout = 5 * time.Second
	stallTimeout   = 30 * time.Second // without a byte either way, in addition to answerTimeout
	answerTimeout  = 30 * time.Second // from the request's last byte to the response's first
)

// PutMax is the size of the largest object: one request has all of it, as conditions don't
// hold for uploads in parts.
const PutMax = 5 << 30

// s3Bucket is a bucket of an S3-compatible server.
type s3Bucket struct {
	core   minio.Core
	name   string
	prefix string // of all keys: "" or with a slash at its end
	o      Options
	sse    encrypt.ServerSide

	sources   *credentialSource
	creds     *credentials.Credentials // of sources
	relocated atomic.Bool              // a response has corrected the region
}

// openS3 returns a bucket. It sends no request.
func openS3(name, prefix string, o Options) (*s3Bucket, error) {
	endpoint, secure := o.endpoint()
	base, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSettings, err)
	}
	dialer := &net.Dialer{Timeout: connectTimeout, KeepAlive: 15 * time.Second}
	base.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return sockets.Open(func() (net.Conn, error) { return dialer.DialContext(ctx, network, address) })
	}
	base.ResponseHeaderTimeout = answerTimeout
	base.MaxIdleConnsPerHost = 64
	lookup := minio.BucketLookupAuto
	if o.PathStyle {
		lookup = minio.BucketLookupPath
	}
	sources := &credentialSource{region: o.Region}
	creds := credentials.New(sources)
	core, err := minio.NewCore(endpoint, &minio.Options{
		Creds: creds, Secure: secure, Region: o.Region, BucketLookup: lookup,
		Transport:  uploads{transport{base, stallTimeout, answerTimeout}},
		MaxRetries: 1, // a PUT that succeeded and is sent again would answer that the key is taken
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSettings, err)
	}
	// The client replaces an Amazon host by its dual-stack twin, which a firewall or a VPC endpoint may not admit.
	core.SetS3EnableDualstack(o.Endpoint == "" || strings.Contains(endpoint, ".dualstack."))
	s := &s3Bucket{core: *core, name: name, prefix: prefix, o: o, sources: sources, creds: creds}
	if s.sse, err = o.encryption(); err != nil {
		return nil, err
	}
	return s, nil
}

// String returns the bucket as a URL.
func (s *s3Bucket) String() string { return "s3://" + s.name + "/" + strings.TrimSuffix(s.prefix, "/") }

const checksumHeader = "X-Amz-Checksum-Sha256"

// Put stores an object by one request.
func (s *s3Bucket) Put(ctx context.Context, key string, body Content, o PutOptions) error {
	if body.Size() > PutMax {
		return s.failed(ctx, "put", key, 0, 0, fmt.Errorf("%w: %d bytes are more than one request may have",
			ErrSettings, body.Size()))
	}
	put := minio.PutObjectOptions{
		ServerSideEncryption: s.sse, DisableMultipart: true,
		// The first is checked by servers that know it; the others keep the second.
		UserMetadata: map[string]string{
			checksumHeader:      base64.StdEncoding.EncodeToString(o.SHA256[:]),
			"X-Amz-Meta-Sha256": hex.EncodeToString(o.SHA256[:]),
		},
	}
	digest := ""
	if !o.Overwrite {
		put.SetMatchETagExcept("*")
		s.lock(&put)
	}
	if put.Mode != "" || put.LegalHold != "" { // servers want a checksum with a lock, and all know MD5
		var err error
		if digest, err = contentMD5(body); err != nil {
			return s.failed(ctx, "put", key, 0, 0, err)
		}
	}
	_, err := s.core.PutObject(ctx, s.name, s.prefix+key, io.NewSectionReader(body, 0, body.Size()), body.Size(),
		digest, "", put)
	return s.failed(ctx, "put", key, 0, 0, err)
}

// contentMD5 returns the Content-MD5 header of body. Reading for it uses no bandwidth.
func contentMD5(body Content) (string, error) {
	if t, ok := body.(throttled); ok {
		body = t.Unthrottled()
	}
	sum := md5.New()
	_, err := io.Copy(sum, io.NewSectionReader(body, 0, body.Size()))
	return base64.StdEncoding.EncodeToString(sum.Sum(nil)), err
}

// lock asks for the object to be kept as the options say.
func (s *s3Bucket) lock(put *minio.PutObjectOptions) {
	if s.o.LockMode != "" {
		put.Mode = minio.RetentionMode(strings.ToUpper(s.o.LockMode))
		put.RetainUntilDate = time.Now().UTC().AddDate(0, 0, s.o.LockDays)
	}
	if s.o.LegalHold {
		put.LegalHold = minio.LegalHoldEnabled
	}
}

// Get reads a range of an object.
func (s *s3Bucket) Get(ctx context.Context, key string, off, n int64) ([]byte, error) {
	return s.GetVersion(ctx, key, "", off, n)
}

// GetVersion implements Versioned.
func (s *s3Bucket) GetVersion(ctx context.Context, key, version string, off, n int64) ([]byte, error) {
	ctx = watchMarker(ctx)
	b, err := s.get(ctx, key, version, off, n)
	return b, s.failed(ctx, "get", key, off, n, err)
}

func (s *s3Bucket) get(ctx context.Context, key, version string, off, n int64) ([]byte, error) {
	o := minio.GetObjectOptions{VersionID: version}
	if err := o.SetRange(off, off+n-1); err != nil {
		return nil, err
	}
	r, info, _, err := s.core.GetObject(ctx, s.name, s.prefix+key, o)
	if e, ok := errors.AsType[minio.ErrorResponse](err); ok &&
		e.StatusCode == http.StatusRequestedRangeNotSatisfiable {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer r.Close()
	// The size is the server's word: it bounds the memory, and so does the request.
	b := make([]byte, max(0, min(info.Size, n)))
	if at, err := io.ReadFull(r, b); err != nil {
		return nil, fmt.Errorf("cut after %d of %d bytes: %w", at, len(b), err)
	}
	return b, nil
}

// Head describes an object. Its SHA256 is the server's own if it keeps one, else the one
// that went along with the object.
func (s *s3Bucket) Head(ctx context.Context, key string) (Object, error) {
	return s.HeadVersion(ctx, key, "")
}

// HeadVersion implements Versioned.
func (s *s3Bucket) HeadVersion(ctx context.Context, key, version string) (Object, error) {
	ctx = watchMarker(ctx)
	info, err := s.core.StatObject(ctx, s.name, s.prefix+key,
		minio.StatObjectOptions{Checksum: true, VersionID: version})
	if code := minio.ToErrorResponse(err).StatusCode; code == http.StatusBadRequest || code == http.StatusForbidden {
		// The response to a HEAD has no body, so only a GET can give the reason.
		if _, reason := s.get(ctx, key, version, 0, 1); minio.ToErrorResponse(reason).StatusCode == code {
			err = reason
		}
	}
	if err != nil {
		return Object{}, s.failed(ctx, "head", key, 0, 0, err)
	}
	o := Object{Key: key, Version: info.VersionID, Size: info.Size, Modified: info.LastModified}
	if info.Restore == nil || info.Restore.OngoingRestore {
		o.Archive = cmp.Or(info.Headers.Get("X-Amz-Archive-Status"), offline(info.Headers.Get("X-Amz-Storage-Class")))
	}
	sum, err := base64.StdEncoding.DecodeString(info.ChecksumSHA256)
	if err != nil || len(sum) != len(o.SHA256) {
		sum, err = hex.DecodeString(info.Metadata.Get("X-Amz-Meta-Sha256"))
	}
	if err == nil && len(sum) == len(o.SHA256) {
		o.SHA256 = [32]byte(sum)
	}
	return o, nil
}

// offline returns a storage class if its objects must be restored before they can be read, or else "".
func offline(class string) string {
	if class == "GLACIER" || class == "DEEP_ARCHIVE" {
		return class
	}
	return ""
}

// List yields the objects whose keys begin with prefix.
func (s *s3Bucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		for v, err := range s.list(ctx, prefix, minio.ListObjectsOptions{Recursive: true}) {
			if !yield(v.Object, err) {
				return
			}
		}
	}
}

func (s *s3Bucket) list(ctx context.Context, prefix string, o minio.ListObjectsOptions) iter.Seq2[Version, error] {
	o.Prefix = s.prefix + prefix
	return func(yield func(Version, error) bool) {
		for info := range s.core.ListObjectsIter(ctx, s.name, o) {
			if info.Err != nil {
				yield(Version{}, s.failed(ctx, "list", prefix, 0, 0, info.Err))
				return
			}
			object := Object{Key: strings.TrimPrefix(info.Key, s.prefix), Version: info.VersionID, Size: info.Size,
				Modified: info.LastModified, Archive: offline(info.StorageClass)}
			if !yield(Version{Object: object, Marker: info.IsDeleteMarker, Latest: info.IsLatest}, nil) {
				return
			}
		}
		if err := ctx.Err(); err != nil { // the client stops between pages without an error
			yield(Version{}, s.failed(ctx, "list", prefix, 0, 0, err))
		}
	}
}

// Delete removes a version of an object, or hides it where version is "" and the bucket
// keeps versions. It is ErrLocked while a retention period or a legal hold protects the version.
func (s *s3Bucket) Delete(ctx context.Context, key, version string) error {
	err := s.core.RemoveObject(ctx, s.name, s.prefix+key, minio.RemoveObjectOptions{VersionID: version})
	// Some servers give no reason when a lock refuses a delete.
	if e := minio.ToErrorResponse(err); strings.TrimSuffix(e.Message, ".") == "Access Denied" && version != "" &&
		s.locked(ctx, key, version) {
		return &Error{Op: "delete", Bucket: s.String(), Key: key, Err: fmt.Errorf("%w: %w", ErrLocked, err)}
	}
	if err = s.failed(ctx, "delete", key, 0, 0, err); errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// locked reports whether the server shows a lock on a version.
func (s *s3Bucket) locked(ctx context.Context, key, version string) bool {
	info, err := s.core.StatObject(ctx, s.name, s.prefix+key, minio.StatObjectOptions{VersionID: version})
	if err != nil {
		return false
	}
	until, err := time.Parse(time.RFC3339, info.Headers.Get("X-Amz-Object-Lock-Retain-Until-Date"))
	return err == nil && until.After(time.Now()) || info.Headers.Get("X-Amz-Object-Lock-Legal-Hold") == "ON"
}
