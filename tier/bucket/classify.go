package bucket

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
)

// kindOfCode has the S3 error codes that mean something other than their HTTP status suggests.
// A nil kind is retried.
var kindOfCode = map[string]error{
	"BadDigest":                   nil, // the body was damaged in transit
	"IncompleteBody":              nil,
	"KMS.ThrottlingException":     nil,
	"RequestLimitExceeded":        nil,
	"RequestThrottled":            nil,
	"RequestTimeout":              nil,
	"SlowDown":                    nil,
	"Throttling":                  nil,
	"ThrottlingException":         nil,
	"XAmzContentChecksumMismatch": nil,
	"XAmzContentSHA256Mismatch":   nil,

	"ExpiredToken":          ErrCredentials,
	"ExpiredTokenException": ErrCredentials,
	"InvalidAccessKeyId":    ErrCredentials,
	"InvalidToken":          ErrCredentials,
	"InvalidTokenId":        ErrCredentials,
	"SignatureDoesNotMatch": ErrCredentials,
	"TokenRefreshRequired":  ErrCredentials,

	"InvalidObjectState":             ErrArchived,
	"QuotaExceeded":                  ErrFull,
	"RequestTimeTooSkewed":           ErrRejected,
	"XMinioAdminBucketQuotaExceeded": ErrFull,
}

// kindOf returns which of this package's errors a response is, or nil if a retry may succeed.
func kindOf(e minio.ErrorResponse) error {
	if kind, ok := kindOfCode[e.Code]; ok {
		return kind
	}
	switch e.StatusCode {
	case http.StatusPreconditionFailed:
		return ErrExists
	case http.StatusNotFound:
		return ErrNotFound
	case http.StatusForbidden, http.StatusUnauthorized, http.StatusMethodNotAllowed:
		return ErrDenied
	case http.StatusInsufficientStorage:
		return ErrFull
	case http.StatusNotImplemented:
		return ErrRejected
	case http.StatusTemporaryRedirect, http.StatusRequestTimeout, http.StatusConflict, http.StatusTooManyRequests:
		return nil
	}
	if e.StatusCode >= 300 && e.StatusCode < 499 { // proxies send 499 for a connection that closed
		return ErrRejected
	}
	return nil
}

// wrongRegion reports whether the response names the region that the request should have used.
func wrongRegion(e minio.ErrorResponse) bool {
	return e.Region != "" && (e.Code == "AuthorizationHeaderMalformed" || e.Code == "InvalidRegion" ||
		e.StatusCode == http.StatusMovedPermanently)
}

// namesLock reports whether a refusal gives an object lock as its reason. Servers have no common code for it.
func namesLock(e minio.ErrorResponse) bool {
	text := strings.ToLower(e.Message)
	return e.Code == "ObjectLocked" || strings.Contains(text, "object lock") || strings.Contains(text, "worm protected")
}

// watchMarker returns a context for one request, in which failed finds whether it met a delete marker.
func watchMarker(ctx context.Context) context.Context {
	return context.WithValue(ctx, markerKey{}, new(bool))
}

// failed classifies the error of a request, and adds the server's reason.
func (s *s3Bucket) failed(ctx context.Context, op, key string, off, n int64, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[minio.ErrorResponse](err); ok {
		err = s.explain(ctx, op, e)
	} else if errors.As(err, new(*tls.CertificateVerificationError)) || errors.Is(err, http.ErrSchemeMismatch) {
		err = fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return &Error{Op: op, Bucket: s.String(), Key: key, Off: off, N: n, Err: err}
}

func (s *s3Bucket) explain(ctx context.Context, op string, e minio.ErrorResponse) error {
	kind, err := kindOf(e), error(e)
	if e.Code != "" && e.Code != e.Message {
		err = fmt.Errorf("%s: %w", e.Code, e)
	}
	marker, _ := ctx.Value(markerKey{}).(*bool)
	switch {
	case kind == ErrNotFound && marker != nil && *marker:
		return ErrHidden
	case op == "delete" && kind != nil && namesLock(e):
		kind = ErrLocked
	case wrongRegion(e):
		err = fmt.Errorf("%w (the bucket is in region %.40q)", err, e.Region)
		if s.o.Region == "" && !s.relocated.Swap(true) {
			kind = nil // the client has noted the region for the next request
		}
	case kind == ErrCredentials:
		s.creds.Expire() // their source may have newer ones
	}
	if why := s.sources.anonymous.Load(); why != nil && kind == ErrDenied {
		s.creds.Expire()
		return fmt.Errorf("%w: none were found (%s), and an anonymous request failed: %w", ErrCredentials, *why, err)
	}
	if kind == nil {
		return err
	}
	return fmt.Errorf("%w: %w", kind, err)
}
