//go:build browser

package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"

	"example.com/ledger/internal/base/raftfiles"
	"example.com/ledger/server"
	"example.com/ledger/server/httpapi"
)

const (
	token    = "secret"
	patience = time.Minute // bounds every wait: it is reached only by a hang
)

// A site is a server with the view, which can go away and come back.
type site struct {
	*httptest.Server
	registry *server.Registry
	away     atomic.Bool
	note     atomic.Value // a string that is added to every response
	stale    atomic.Bool  // responses are those of a node that is behind its cluster
	late     atomic.Int64 // the nanoseconds by which the server's clock is ahead

	// intercept, if set, serves each request in place of view.
	intercept atomic.Pointer[func(w http.ResponseWriter, r *http.Request, view http.Handler)]
	api       atomic.Pointer[httpapi.Handler]
}

// start begins a new API, which knows nothing of the previous one, and ends that one's connections.
func (s *site) start(access *server.Access, sessionSecret string) {
	now := func() time.Time { return time.Now().Add(time.Duration(s.late.Load())) }
	secret := func() string { return sessionSecret }
	api := httpapi.New(s.registry, httpapi.Options{Access: access, SessionSecret: secret, Now: now})
	if previous := s.api.Swap(api); previous != nil {
		previous.Close()
		s.CloseClientConnections()
	}
}

// cut makes the server unreachable until away is false again.
func (s *site) cut() {
	s.away.Store(true)
	s.CloseClientConnections()
}

func serve(t *testing.T, root string) *site {
	t.Helper()
	return serveWith(t, root, server.RegistryOptions{})
}

func serveWith(t *testing.T, root string, o server.RegistryOptions) *site {
	t.Helper()
	return serveTo(t, root, o, server.TokenAccess(token))
}

func serveTo(t *testing.T, root string, o server.RegistryOptions, access *server.Access) *site {
	t.Helper()
	r, err := server.OpenRegistry(root, o)
	if err != nil {
		t.Fatal(err)
	}
	s := &site{registry: r}
	s.start(access, token)
	view := New(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		s.api.Load().ServeHTTP(w, req)
	}), Options{})
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if s.away.Load() {
			panic(http.ErrAbortHandler) // the connection just ends
		}
		if note := s.note.Load(); note != nil {
			w.Header().Add("Ledger-Note", fmt.Sprintf("%+q", note))
		}
		if s.stale.Load() {
			w.Header().Set("Ledger-Staleness", "60")
		}
		if intercept := s.intercept.Load(); intercept != nil {
			(*intercept)(w, req, view)
			return
		}
		view.ServeHTTP(w, req)
	}))
	t.Cleanup(func() {
		s.api.Load().Close()
		s.Close()
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// A tab is a page of a browser, and what went wrong in it.
type tab struct {
	t    *testing.T
	ctx  context.Context
	site *site

	mu     sync.Mutex
	faults []string
}

// shared is the browser of all tests, because its start costs more than most of them.
var shared struct {
	ctx  context.Context
	stop context.CancelFunc
}

func TestMain(m *testing.M) {
	raftfiles.UseSmall()
	m.Run()
	if shared.stop != nil {
		shared.stop()
	}
}

// browser returns the browser, which the first test starts.
func browser(t *testing.T) context.Context {
	t.Helper()
	if shared.ctx != nil {
		return shared.ctx
	}
	name := ""
	for _, n := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		if path, err := exec.LookPath(n); err == nil {
			name = path
			break
		}
	}
	if name == "" {
		t.Fatal("this test needs Chromium: apt-get install chromium")
	}
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(name), chromedp.Headless,
		chromedp.DisableGPU, chromedp.NoFirstRun,
		chromedp.StartTimeout(patience),
	}
	for _, flag := range []string{"disable-quic", "disable-background-networking", "disable-component-update",
		"disable-sync", "disable-dev-shm-usage"} {
		options = append(options, chromedp.Flag(flag, true))
	}
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, closeBrowser := chromedp.NewContext(ctx)
	stop := func() {
		closeBrowser()
		cancel()
	}
	if err := chromedp.Do(ctx); err != nil {
		stop()
		t.Fatal(err)
	}
	shared.ctx, shared.stop = ctx, stop
	return ctx
}

// open opens a tab of the browser on a site, signed in by the link's token.
func open(t *testing.T, browser context.Context, s *site, width int, options ...chromedp.ContextOption) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser, options...)
	t.Cleanup(cancel)
	b := &tab{t: t, ctx: ctx, site: s}
	err := chromedp.Listen(ctx, func(ev any) {
		switch ev := ev.(type) {
		case *runtime.EventExceptionThrown:
			b.fault("exception: " + fmt.Sprint(ev.ExceptionDetails.Text, " ",
				ev.ExceptionDetails.Exception.Description))
		case *runtime.EventConsoleAPICalled:
			if ev.Type == "error" {
				b.fault(fmt.Sprintf("console: %s", ev.Args[0].Value))
			}
		case *network.EventRequestWillBeSent:
			if u := ev.Request.URL; !strings.HasPrefix(u, s.URL+"/") && !strings.HasPrefix(u, "data:") {
				b.fault("foreign request: " + ev.Request.URL)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	watch := `window.violations = [];
		addEventListener('securitypolicyviolation', (e) => {
			violations.push([e.violatedDirective, e.blockedURI, e.sourceFile, e.lineNumber].join(' '));
		});
		addEventListener('hashchange', () => { // for goTo, before the page's own listener
			window.previousScreen = document.querySelector('main').firstElementChild;
		});`
	if _, err := chromedp.Call(ctx, network.Enable, network.EnableParams{}); err != nil {
		t.Fatal(err)
	}
	script := page.AddScriptToEvaluateOnNewDocumentParams{Source: watch}
	if _, err := chromedp.Call(ctx, page.AddScriptToEvaluateOnNewDocument, script); err != nil {
		t.Fatal(err)
	}
	if s.TLS != nil { // no browser knows the certificate of package httptest
		trust := security.SetIgnoreCertificateErrorsParams{Ignore: true}
		if _, err := chromedp.Call(ctx, security.SetIgnoreCertificateErrors, trust); err != nil {
			t.Fatal(err)
		}
	}
	b.do(chromedp.EmulateViewport(int64(width), 800), chromedp.Navigate(s.URL+"/#token="+token))
	b.wait(`sessionStorage.getItem('ledger.token') && !location.hash.includes('token')`)
	t.Cleanup(func() { b.eval(`localStorage.clear()`) }) // a later site may get the same port
	return b
}

func (b *tab) fault(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults = append(b.faults, text)
}

func (b *tab) do(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		b.t.Fatal(err)
	}
}

// value returns what an action does.
func value[T any](b *tab, a chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, a)
	if err != nil {
		b.t.Fatal(err)
	}
	return v
}

// wait waits until an expression of the page is true.
func (b *tab) wait(expression string) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	_, err := chromedp.Run(
		ctx,
		chromedp.Poll[chromedp.Void]("Boolean("+expression+")", chromedp.WithPollingTimeout(0),
			chromedp.WithPollingInterval(20*time.Millisecond)),
	)
	if err != nil {
		text, _ := chromedp.Run(b.ctx, chromedp.Text("main"))
		b.t.Fatalf("%s: %v; the page has %.500q, %q", expression, err, text, b.faults)
	}
}

// goTo opens a screen and waits until ready holds for it. The previous screen stays until the new one has loaded, and
// may satisfy ready too, so goTo first waits for its removal.
func (b *tab) goTo(fragment, ready string) {
	b.t.Helper()
	const leave = `(fragment) => new Promise((resolve) => {
		const before = location.href;
		window.previousScreen = null;
		location.hash = fragment;
		if (location.href === before) return resolve(true);
		addEventListener('hashchange', () => resolve(true), { once: true });
	})`
	value(b, chromedp.Evaluate[bool](fmt.Sprintf("(%s)(%q)", leave, fragment), chromedp.EvalAwaitPromise))
	b.wait(`!window.previousScreen?.isConnected`)
	b.wait(ready)
}

// check looks for what must never be: violations of the policy, exceptions, requests
// to others, a page wider than its window, and serious findings of axe-core. With
// LEDGER_SHOTS set it keeps a screenshot there.
func (b *tab) check(name string) {
	b.t.Helper()
	violations := value(b, chromedp.Evaluate[[]string]("violations"))
	wide := value(b, chromedp.Evaluate[int]("document.documentElement.scrollWidth - innerWidth"))
	b.mu.Lock()
	faults := append(violations, b.faults...)
	b.mu.Unlock()
	if len(faults) > 0 || wide > 0 {
		b.t.Errorf("%s: %d pixels too wide, %q", name, wide, faults)
	}
	if dir := os.Getenv("LEDGER_SHOTS"); dir != "" {
		png := value(b, chromedp.CaptureScreenshot())
		if err := os.WriteFile(filepath.Join(dir, name+".png"), png, 0o640); err != nil {
			b.t.Error(err)
		}
	}
	b.accessible(name)
}

// accessible runs axe-core, where AXE_CORE names its file.
func (b *tab) accessible(name string) {
	b.t.Helper()
	path := os.Getenv("AXE_CORE")
	if path == "" {
		return
	}
	axe, err := os.ReadFile(path)
	if err != nil {
		b.t.Fatal(err)
	}
	b.do(chromedp.Evaluate[chromedp.Void](string(axe) + "\n;0"))
	found := value(b, chromedp.Evaluate[string](
		`axe.run().then((r) => JSON.stringify(r.violations.filter((v) => v.impact === 'serious' || v.impact === 'critical')
			.map((v) => [v.id, v.nodes.slice(0, 3).map((n) => n.html + ' ' + n.failureSummary)])))`,
		chromedp.EvalAwaitPromise,
	))
	var list []any
	if err := json.Unmarshal([]byte(found), &list); err != nil || len(list) > 0 {
		b.t.Errorf("%s: axe-core finds %s, %v", name, found, err)
	}
}
