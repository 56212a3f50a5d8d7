package tier

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/signer"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/tier/bucket"
)

// asUser adds a user with only these policies to a MinIO that storetest.Server started. The buckets that the
// test opens from now on use it.
func asUser(t testing.TB, o bucket.Options, policies ...string) {
	t.Helper()
	if os.Getenv("LEDGER_VERSITYGW") != "" {
		t.Skip("only MinIO has users with policies")
	}
	name, secret := strings.ToLower(rand.Text()[:16]), rand.Text()
	body, err := encryptForAdmin(fmt.Appendf(nil, `{"secretKey": %q, "status": "enabled"}`, secret))
	if err != nil {
		t.Fatal(err)
	}
	admin(t, o, "add-user", url.Values{"accessKey": {name}}, body)
	var names []string
	for i, policy := range policies {
		names = append(names, fmt.Sprint(name, "-", i))
		admin(t, o, "add-canned-policy", url.Values{"name": {names[i]}}, []byte(policy))
	}
	admin(t, o, "set-user-or-group-policy",
		url.Values{"policyName": {strings.Join(names, ",")}, "userOrGroup": {name}, "isGroup": {"false"}}, nil)
	t.Setenv("AWS_ACCESS_KEY_ID", name)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
}

// admin calls MinIO's administration API.
func admin(t testing.TB, o bucket.Options, call string, query url.Values, body []byte) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPut,
		o.Endpoint+"/minio/admin/v3/"+call+"?"+query.Encode(), bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(body)
	req.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sum[:]))
	user, password := storetest.Root()
	resp, err := http.DefaultClient.Do(signer.SignV4(*req, user, password, "", o.Region))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if answer, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s: %s, %v", call, resp.Status, answer, err)
	}
}

// encryptForAdmin encrypts a short request as the administration API requires: a salt, the
// algorithm (2 is PBKDF2 with AES-GCM), a nonce, and one final fragment.
func encryptForAdmin(plain []byte) ([]byte, error) {
	salt, nonce := []byte(rand.Text() + rand.Text())[:32], []byte(rand.Text())[:8]
	_, password := storetest.Root()
	key, err := pbkdf2.Key(sha256.New, password, salt, 8192, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	numbered := func(n byte) []byte { return slices.Concat(nonce, []byte{n, 0, 0, 0}) }
	final := gcm.Seal([]byte{0x80}, numbered(0), nil, nil)
	return gcm.Seal(slices.Concat(salt, []byte{2}, nonce), numbered(1), plain, final), nil
}
