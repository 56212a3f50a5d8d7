package uploads

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/tier"
)

const checksumHeader = "X-Amz-Checksum-Sha256"

// A sink is the part of S3 that an upload needs. It discards segments, because a real store would
// not use this machine's processors and memory for them.
type sink struct{ objects sync.Map }

type object struct {
	body     []byte
	checksum string
}

func (s *sink) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := r.URL.Path
	stored, exists := s.objects.Load(key)
	switch {
	case strings.Trim(key, "/") == "ledger":
		_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
	case r.Method == http.MethodPut:
		var body bytes.Buffer
		to := io.Writer(&body)
		if strings.HasSuffix(key, ".seg") {
			to = io.Discard
		}
		if _, err := io.Copy(to, r.Body); err != nil {
			w.WriteHeader(http.StatusBadRequest)
		} else if exists && r.Header.Get("If-None-Match") != "" {
			w.WriteHeader(http.StatusPreconditionFailed)
		} else {
			s.objects.Store(key, object{body.Bytes(), r.Header.Get(checksumHeader)})
		}
	case exists:
		o, _ := stored.(object)
		w.Header().Set(checksumHeader, o.checksum)
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(o.body))
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// newSink serves a sink over TLS. Each call of the result gives the settings of an empty prefix in it.
func newSink(b *testing.B) func() string {
	server := httptest.NewTLSServer(new(sink))
	b.Cleanup(server.Close)
	roots := filepath.Join(b.TempDir(), "roots.pem")
	check(b, os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		0o600))
	b.Setenv("SSL_CERT_FILE", roots)
	b.Setenv("AWS_ACCESS_KEY_ID", "bench")
	b.Setenv("AWS_SECRET_ACCESS_KEY", "bench-secret")
	prefixes := 0
	return func() string {
		prefixes++
		return tier.Settings{URL: fmt.Sprint("s3://ledger/", prefixes),
			Endpoint: server.URL, Region: "us-east-1", PathStyle: true}.String()
	}
}
