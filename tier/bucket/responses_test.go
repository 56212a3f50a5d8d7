package bucket_test

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

func mustOpen(t *testing.T, o bucket.Options) *bucket.S3 {
	t.Helper()
	b, err := bucket.Open("s3://ledger", o)
	if err != nil {
		t.Fatal(err)
	}
	return b.(*bucket.S3)
}

// mock returns the options of a server that is only h.
func mock(t *testing.T, h http.HandlerFunc) bucket.Options {
	return storetest.Fake(t, func(http.Handler) http.Handler { return h })
}

func refuse(w http.ResponseWriter, r *http.Request, status int, code, message string) {
	_, _ = io.Copy(io.Discard, r.Body)
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, message)
}

func listError(ctx context.Context, b bucket.Bucket) error {
	for _, err := range b.List(ctx, "") {
		if err != nil {
			return err
		}
	}
	return nil
}

// everyRequest returns the errors of each kind of request.
func everyRequest(t *testing.T, b *bucket.S3) map[string]error {
	errs := map[string]error{"put": put(t, b, "key", "body"), "list": listError(t.Context(), b),
		"delete": b.Delete(t.Context(), "key", "v")}
	_, errs["get"] = b.Get(t.Context(), "key", 0, 100)
	_, errs["head"] = b.Head(t.Context(), "key")
	_, errs["folders"] = b.Folders(t.Context())
	return errs
}

// TestErrorCodes: the code decides whether a request is retried, and a final error has the server's reason.
func TestErrorCodes(t *testing.T) {
	longtest.Slow(t)
	var cases sync.WaitGroup // the client pauses after each error that may be retried
	defer cases.Wait()
	for _, c := range []struct {
		status int
		code   string
		want   error
	}{
		{400, "ExpiredToken", bucket.ErrCredentials}, {403, "InvalidAccessKeyId", bucket.ErrCredentials},
		{400, "AuthorizationHeaderMalformed", bucket.ErrRejected}, {301, "PermanentRedirect", bucket.ErrRejected},
		{400, "KMS.DisabledException", bucket.ErrRejected}, {501, "NotImplemented", bucket.ErrRejected},
		{403, "InvalidObjectState", bucket.ErrArchived}, {403, "AccessDenied", bucket.ErrDenied},
		{400, "RequestTimeout", nil}, {409, "ConditionalRequestConflict", nil}, {503, "SlowDown", nil},
		{429, "TooManyRequests", nil}, {500, "InternalError", nil},
	} {
		b := mustOpen(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
			refuse(w, r, c.status, c.code, "why")
		}))
		cases.Go(func() {
			for op, err := range everyRequest(t, b) {
				bodyless := op == "head" && c.status != 400 && c.status != 403
				if err == nil || bucket.Temporary(err) != (c.want == nil) || c.want != nil && !errors.Is(err, c.want) ||
					errors.Is(err, bucket.ErrLocked) || !bodyless && !strings.Contains(err.Error(), c.code+": why") {
					t.Errorf("%s, %s: %v, want %v", c.code, op, err, c.want)
				}
			}
		})
	}
}

func TestUntrustedCertificateIsFinal(t *testing.T) {
	o := storetest.Fake(t, nil)
	s := httptest.NewTLSServer(http.NotFoundHandler())
	defer s.Close()
	o.Endpoint = s.URL
	if err := put(t, mustOpen(t, o), "key", "body"); !errors.Is(err, bucket.ErrRejected) {
		t.Error(err)
	}
}

// TestLockedDelete: a refused delete is a lock only if the server says or shows so.
func TestLockedDelete(t *testing.T) {
	for _, c := range []struct {
		message, hold string
		locked        bool
	}{
		{"Access Denied because object protected by object lock.", "", true}, {"Access Denied", "ON", true},
		{"Access Denied", "OFF", false}, {"not authorized to perform: s3:DeleteObjectVersion", "ON", false},
	} {
		b := mustOpen(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			if w.Header().Set("X-Amz-Object-Lock-Legal-Hold", c.hold); r.Method == http.MethodDelete {
				refuse(w, r, http.StatusForbidden, "AccessDenied", c.message)
			}
		}))
		err := b.Delete(t.Context(), "key", "v")
		if !errors.Is(err, bucket.ErrDenied) || errors.Is(err, bucket.ErrLocked) != c.locked {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestStalls: every request ends when its response stops arriving, and may be retried.
func TestStalls(t *testing.T) {
	longtest.Slow(t)
	bucket.SetAnswerTimeout(t, 50*time.Millisecond)
	bucket.SetStallTimeout(t, 50*time.Millisecond)
	b := mustOpen(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if r.Method != http.MethodHead {
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			if w.Header().Set("Content-Length", "9999"); r.Method != http.MethodGet {
				w.WriteHeader(http.StatusInternalServerError)
			}
			_, _ = io.WriteString(w, "<ListBucketResult>")
			_ = http.NewResponseController(w).Flush()
		}
		<-r.Context().Done()
	}))
	for op, err := range everyRequest(t, b) {
		if !bucket.Temporary(err) || bucket.Code(err) != "timeout" {
			t.Errorf("%s: %v", op, err)
		}
	}
}

// TestListingCanceledBetweenPages: a listing that was cut short does not look complete.
func TestListingCanceledBetweenPages(t *testing.T) {
	b := mustOpen(t, mock(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>a"+
			"</NextContinuationToken><Contents><Key>a</Key></Contents></ListBucketResult>")
	}))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var last error
	for _, last = range b.List(ctx, "") {
		cancel()
	}
	if !errors.Is(last, context.Canceled) {
		t.Errorf("the listing ended with %v", last)
	}
}

// TestArchivedSegments: verification reports the segments that cannot be read without a restore.
func TestArchivedSegments(t *testing.T) {
	var headers atomic.Pointer[map[string]string]
	b := mustOpen(t, storetest.Fake(t, func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if set := headers.Load(); set != nil && strings.Contains(r.URL.Path, "/segments/") {
				for name, value := range *set {
					w.Header().Set("X-Amz-"+name, value)
				}
			}
			h.ServeHTTP(w, r)
		})
	}))
	tr, err := tier.Open(newFills(t, 16), b, tier.Options{})
	if err == nil {
		_, err = tr.Upload(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	const restored = `ongoing-request="false", expiry-date="Fri, 21 Dec 2040 00:00:00 GMT"`
	for _, c := range []struct {
		headers  map[string]string
		problems int
	}{
		{map[string]string{"Storage-Class": "DEEP_ARCHIVE"}, 2},
		{map[string]string{"Storage-Class": "GLACIER", "Restore": `ongoing-request="true"`}, 2},
		{map[string]string{"Storage-Class": "INTELLIGENT_TIERING", "Archive-Status": "ARCHIVE_ACCESS"}, 2},
		{map[string]string{"Storage-Class": "GLACIER", "Restore": restored}, 0},
		{map[string]string{"Storage-Class": "GLACIER_IR"}, 0},
	} {
		headers.Store(&c.headers)
		r, err := tr.Verify(t.Context(), tier.VerifyOptions{})
		if err != nil || len(r.Problems) != c.problems ||
			c.problems > 0 && !errors.Is(r.Problems[0], bucket.ErrArchived) {
			t.Errorf("%v: %+v, %v", c.headers, r.Problems, err)
		}
	}
}

// metered counts the bytes that a bandwidth limit would charge.
type metered struct {
	bucket.Content
	read atomic.Int64
}

func (m *metered) ReadAt(b []byte, off int64) (int, error) {
	n, err := m.Content.ReadAt(b, off)
	m.read.Add(int64(n))
	return n, err
}

func (m *metered) Unthrottled() bucket.Content { return m.Content }

func TestLockChargesBandwidthOnce(t *testing.T) {
	text := strings.Repeat("x", 100_000)
	sum := md5.Sum([]byte(text))
	o := mock(t, func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if got := r.Header.Get("Content-Md5"); got != base64.StdEncoding.EncodeToString(sum[:]) {
			t.Errorf("Content-MD5 is %q", got)
		}
	})
	o.LockMode, o.LockDays = "compliance", 1
	body := &metered{Content: strings.NewReader(text)}
	err := mustOpen(t, o).Put(t.Context(), "key", body, bucket.PutOptions{})
	if err != nil || body.read.Load() != 100_000 {
		t.Errorf("%d bytes were charged, %v", body.read.Load(), err)
	}
}
