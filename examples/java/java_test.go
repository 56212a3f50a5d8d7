// Package java has no Go code but these tests. They build projects outside the checkout against the installed client,
// so they need Maven and its network, and only make test-java runs them.
package java

import (
	"archive/zip"
	"bytes"
	"context"
	"flag"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/ledger"
	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

var maven = flag.String("maven", "", "the command that runs Maven, once it has installed the client")

const token = "secret"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T) net.Listener {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { _ = l.Close() }) // a server may have closed it
	return l
}

// serve starts an empty server, and returns its address and a client.
func serve(t *testing.T) (string, *store.Store) {
	patient := stream.OpenOptions{WriteStallTimeout: poll.Patience}
	registry := must(server.OpenRegistry(t.TempDir(), server.RegistryOptions{Stream: patient}))
	s, l := server.New(registry, server.Options{Access: server.TokenAccess(token)}), listen(t)
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	db := must(connect.Open(t.Context(), "ledger://"+l.Addr().String(),
		connect.Options{Client: client.Options{Token: token}}))
	t.Cleanup(func() {
		check(t, db.Close())
		_ = s.Shutdown(t.Context()) // which has ended, so connections are closed at once
		<-served                    //nolint:errcheck // only the end of the call matters
		check(t, registry.Close())
	})
	return l.Addr().String(), db
}

func java(t *testing.T, dir string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), poll.Patience)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "java", append([]string{"-XX:TieredStopAtLevel=1"}, args...)...)
	file := filepath.Join(t.TempDir(), "token")
	check(t, os.WriteFile(file, []byte(token), 0o600))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "LEDGER_TOKEN="+token, "LEDGER_TOKEN_FILE="+file)
	return cmd
}

func TestInstalledClient(t *testing.T) {
	if *maven == "" {
		t.Skip("tier: make test-java runs it")
	}
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(".")))
	command := append(strings.Fields(*maven), "package")
	build := exec.CommandContext(t.Context(), command[0], command[1:]...)
	build.Dir, build.Env = dir, append(os.Environ(), "MAVEN_OPTS=-XX:TieredStopAtLevel=1 "+os.Getenv("MAVEN_OPTS"))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Run("journal", func(t *testing.T) { testJournal(t, dir) })
	jar := must(filepath.Glob(dir + "/target/dependency/ledger-*.jar"))[0]
	t.Run("guide", func(t *testing.T) { testGuide(t, jar) })
	t.Run("version", func(t *testing.T) { testVersion(t, jar) })
}

func testVersion(t *testing.T, jar string) {
	archive := must(zip.OpenReader(jar))
	defer archive.Close()
	manifest := string(must(fs.ReadFile(archive, "META-INF/MANIFEST.MF")))
	if !strings.Contains(manifest, "Implementation-Version: "+ledger.Version()+"\r\n") {
		t.Errorf("the manifest lacks the version %s:\n%s", ledger.Version(), manifest)
	}
}

// blocks returns the content of a page's code blocks in a language.
func blocks(page, language string) (all []string) {
	text := string(must(os.ReadFile("../../docs/" + page)))
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	return all
}

// testGuide runs the program of docs/java.md, and then the same with all further examples at the end of its block.
func testGuide(t *testing.T, jar string) {
	dependency := strings.Join(strings.Fields(blocks("install.md", "xml")[0]), "")
	if !strings.Contains(strings.Join(strings.Fields(string(must(os.ReadFile("pom.xml")))), ""), dependency) {
		t.Errorf("docs/install.md has another dependency than the example: %s", dependency)
	}
	examples := blocks("java.md", "java")
	command, want, _ := strings.Cut(blocks("java.md", "console")[0], "\n")
	if command != "$ java -cp "+filepath.Base(jar)+" Fills.java" {
		t.Errorf("the page runs %q, and the jar is %s", command, jar)
	}
	end := strings.LastIndex(examples[0], "        }\n    }\n}")
	whole := examples[0][:end] + strings.Join(examples[1:], "") + examples[0][end:]
	for _, program := range []string{examples[0], whole} {
		address, _ := serve(t)
		dir := t.TempDir()
		source := strings.Replace(program, "127.0.0.1:7481", address, 1)
		check(t, os.WriteFile(filepath.Join(dir, "Fills.java"), []byte(source), 0o600))
		args := []string{"-cp", jar, "Fills.java"}
		if program == whole { // which also shows that the jar is a named module
			args = []string{"--module-path", jar, "--add-modules", "com.example.ledger", "Fills.java"}
			want += printedBy(examples[1:])
		}
		cmd := java(t, dir, args...)
		var problems bytes.Buffer
		cmd.Stderr = &problems
		if got, err := cmd.Output(); err != nil || string(got) != want {
			t.Errorf("got %v and\n%s\nwant\n%s\n%s", err, got, want, &problems)
		}
	}
}

// printedBy returns the output that examples state in comments after their calls of println.
func printedBy(examples []string) (output string) {
	comment := regexp.MustCompile(`println\(.*; // (.*\n)`)
	for _, example := range examples {
		for _, m := range comment.FindAllStringSubmatch(example, -1) {
			output += m[1]
		}
	}
	return output
}
