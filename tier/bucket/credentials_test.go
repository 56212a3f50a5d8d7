package bucket_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/ledger/tier/bucket"
)

// isolate removes every source of credentials, and turns the metadata service off.
// It returns the URL of a loopback server that has no credentials, and the path of a credentials file that does not exist yet.
func isolate(t *testing.T) (role, file string) {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "AWS_") || strings.HasPrefix(name, "MINIO_") {
			t.Setenv(name, "")
		}
	}
	file = filepath.Join(t.TempDir(), "credentials")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	t.Setenv("AWS_CONFIG_FILE", file+".config")
	s := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(s.Close)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_ENDPOINT_URL_STS", s.URL)
	return s.URL, file
}

func writeFile(t *testing.T, path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestBrokenCredentials: a source that is set up and fails is named, and no anonymous request follows.
func TestBrokenCredentials(t *testing.T) {
	for want, setUp := range map[string]func(t *testing.T, role, file string){
		"only one of":         func(t *testing.T, _, _ string) { t.Setenv("AWS_ACCESS_KEY_ID", "made-up") },
		"partial credentials": func(t *testing.T, _, file string) { writeFile(t, file, "[default]\naws_access_key_id=a\n") },
		"venue": func(t *testing.T, _, file string) {
			writeFile(t, file, "[other]\n")
			t.Setenv("AWS_PROFILE", "venue")
		},
		"404": func(t *testing.T, role, _ string) { t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role) },
		"missing-token": func(t *testing.T, _, file string) {
			t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", file+"missing-token")
			t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::111122223333:role/archive")
		},
	} {
		t.Run("", func(t *testing.T) {
			o := mock(t, func(http.ResponseWriter, *http.Request) { t.Error("a request was sent") })
			role, file := isolate(t)
			setUp(t, role, file)
			err := put(t, mustOpen(t, o), "key", "body")
			if !errors.Is(err, bucket.ErrCredentials) || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		})
	}
}

// TestNoCredentials: a public bucket works, a refusal says that none were found, and new ones are picked up.
func TestNoCredentials(t *testing.T) {
	var key atomic.Value // that the server accepts
	key.Store("")
	o := mock(t, func(w http.ResponseWriter, r *http.Request) {
		switch auth := r.Header.Get("Authorization"); {
		case strings.Contains(auth, key.Load().(string)):
			_, _ = io.WriteString(w, "<ListBucketResult/>")
		case auth == "":
			refuse(w, r, http.StatusForbidden, "AccessDenied", "Access Denied")
		default:
			refuse(w, r, http.StatusBadRequest, "ExpiredToken", "expired")
		}
	})
	_, file := isolate(t)
	b := mustOpen(t, o)
	if err := listError(t.Context(), b); err != nil {
		t.Errorf("a public bucket: %v", err)
	}
	for _, c := range []struct{ key, refusal string }{{"first", "none were found"}, {"second", "ExpiredToken"}} {
		key.Store("Credential=" + c.key)
		if err := listError(t.Context(), b); !errors.Is(err, bucket.ErrCredentials) ||
			!strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%v, want %q", err, c.refusal)
		}
		writeFile(t, file, "[default]\naws_secret_access_key=made-up\naws_access_key_id="+c.key+"\n")
		if err := listError(t.Context(), b); err != nil {
			t.Errorf("with the %s key: %v", c.key, err)
		}
	}
}
