package web

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger/shapes"
)

// vendored are the files of others, as their packages on npm have them:
// lightweight-charts 5.4.0 (dist/lightweight-charts.standalone.production.mjs) and
// uplot 1.6.32 (dist/uPlot.iife.min.js, dist/uPlot.min.css).
var vendored = map[string]string{
	"vendor/lightweight-charts.js": "9f4e1436c3cc7b52f3b06c3b76cea81682788be0772068b569463d823da6893f",
	"vendor/uplot.js":              "19c8d4c6ad88929a79f4ae49d6f7161566dfd0ba3d15cc495e974f787eb78f1f",
	"vendor/uplot.css":             "df630c6a8d6f8eeaff264b50f73ce5b114f646ffd9a0bb74f049b0a00135fa04",
}

const assetsMax = 520 << 10 // bytes, so that the first view is quick on a slow line, too

// TestAssets: what others wrote is unchanged, every import is there, and the page is
// small.
func TestAssets(t *testing.T) {
	assets := load()
	for name, want := range vendored {
		sum := sha256.Sum256(assets[name].content)
		if got := hex.EncodeToString(sum[:]); got != want {
			t.Errorf("%s has the SHA-256 %s, want %s", name, got, want)
		}
	}
	total := 0
	refers := regexp.MustCompile(
		`(?:from |import\(|href="|src="|href: ?'|src: ?')'?(?:\./)?([a-z/-]+\.(?:js|css|svg|txt))`)
	found := 0
	for name, a := range assets {
		total += len(a.content)
		if a.kind == "" {
			t.Errorf("%s has no type", name)
		}
		if vendored[name] != "" {
			continue
		}
		for _, m := range refers.FindAllSubmatch(a.content, -1) {
			found++
			if _, ok := assets[string(m[1])]; !ok {
				t.Errorf("%s refers to %s, which isn't there", name, m[1])
			}
		}
	}
	if total > assetsMax || found < 20 {
		t.Errorf("%d bytes, at most %d wanted; %d references", total, assetsMax, found)
	}
}

// TestCodeNames checks that the page names codes as package shapes does.
func TestCodeNames(t *testing.T) {
	script := strings.ReplaceAll(string(load()["codes.js"].content), "' +\n  '", "") // joins continued strings
	for _, field := range []string{"side", "kind"} {
		want := "const " + field + "s = '" + strings.Join(shapes.NamesOf(field), ",") + "';"
		if !strings.Contains(script, want) {
			t.Errorf("codes.js lacks %s", want)
		}
	}
}

// TestHandler: the page comes with its policy, is asked for once as long as it is the
// same, and all else goes to the API.
func TestHandler(t *testing.T) {
	h := New(
		http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) }),
		Options{})
	get := func(path, host, tag string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		r.Host = host
		r.Header.Set("If-None-Match", tag)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return w
	}
	w := get("/", "localhost:7480", "")
	if w.Code != http.StatusOK ||
		!strings.Contains(w.Header().Get("Content-Security-Policy"), "default-src 'none'") ||
		!strings.HasPrefix(w.Header().Get("Content-Type"), "text/html") {
		t.Errorf("/: %d %v", w.Code, w.Header())
	}
	if again := get("/", "localhost:7480", w.Header().Get("ETag")); again.Code != http.StatusNotModified {
		t.Errorf("the same page again: %d", again.Code)
	}
	if w := get("/app.js", "127.0.0.1", ""); w.Header().
		Get("Content-Type") !=
		"text/javascript; charset=utf-8" {
		t.Errorf("app.js is %s", w.Header().Get("Content-Type"))
	}
	if w := get("/", "evil.test", ""); w.Code != http.StatusMisdirectedRequest {
		t.Errorf("for another host: %d", w.Code)
	}
	for _, path := range []string{"/api/v1/streams", "/healthz", "/none.js"} {
		if w := get(path, "localhost", ""); w.Code != http.StatusTeapot {
			t.Errorf("%s: %d, want the API's answer", path, w.Code)
		}
	}
}

func TestAssetsAreCompressed(t *testing.T) {
	s := httptest.NewServer(New(http.NotFoundHandler(), Options{}))
	defer s.Close()
	res, err := s.Client().Get(s.URL + "/app.js")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	got, err := io.ReadAll(res.Body)
	if err != nil || !res.Uncompressed || !bytes.Equal(got, load()["app.js"].content) {
		t.Errorf("%d bytes, compressed: %t, %v", len(got), res.Uncompressed, err)
	}
}
