//go:build linux

package libledger

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var withGo = flag.Bool("with-go", false, "let Cargo build the engine from a clone of HEAD, which may take minutes")

func TestClasses(t *testing.T) {
	prefix(t, "c++", "pkg-config")
	run(t, t.TempDir(), compile(t, "tests/classes.cpp"))
	run(t, ".", "cc", "-std=c23", "-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only", "-Iinclude",
		"-include", "tests/awkward.h", "-include", "../examples/c/order.h", "-xc", os.DevNull)
}

// A program chooses its own standard, so the headers and the printed structs must remain valid C11 and C++17.
func TestOldestStandards(t *testing.T) {
	prefix(t, "cc", "c++")
	check := func(args ...string) {
		run(t, ".", append(args, "-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only", "-Iinclude")...)
	}
	dir := t.TempDir()
	check("cc", "-std=c11", "-include", "tests/awkward.h", write(t, dir+"/first.c", guideBlock(t, "c")))
	check("c++", "-std=c++17", "-I../examples/c", write(t, dir+"/guide.cpp", guideBlock(t, "cpp")), "tests/classes.cpp")
}

func TestCrate(t *testing.T) {
	prefix(t, "cargo", "cargo-clippy", "rustfmt", "pkg-config")
	target := "CARGO_TARGET_DIR=" + t.TempDir()
	for _, dir := range []string{"rust", "rust/derive", "../examples/rust"} {
		run(t, dir, "cargo", "fmt", "--check")
		run(t, dir, "env", target, "cargo", "clippy", "--offline", "--all-targets", "--", "-D", "warnings")
	}
	run(t, "rust", "env", target, "cargo", "test", "--offline", "--test", "api")
	refusesUnsoundRows(t, target)
	acceptsEarlierEdition(t, target)
}

// programOf returns the directory of a package that depends on the crate.
func programOf(t *testing.T, edition, source string) string {
	crate, err := filepath.Abs("rust")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write(t, dir+"/Cargo.toml", fmt.Sprintf("[package]\nname = \"edition%s\"\nedition = %q\n"+
		"[dependencies]\nledger = { path = %q }\n", edition, edition, crate))
	write(t, dir+"/src/main.rs", source)
	return dir
}

// acceptsEarlierEdition derives a row with a name that only the crate's own edition reserves.
func acceptsEarlierEdition(t *testing.T, target string) {
	dir := programOf(t, "2021", `#[repr(C)] #[derive(Clone, Copy, Default, ledger::Row)]
		struct A { seq: u64, ts: i64, gen: u32, r#type: u8 }
		fn main() { println!("{:?}", <A as ledger::Row>::FIELDS) }`)
	out := run(t, dir, "env", target, "cargo", "run", "--offline")
	if !strings.Contains(out, `name: "gen"`) || !strings.Contains(out, `name: "type"`) {
		t.Errorf("got the fields %s", out)
	}
}

// refusesUnsoundRows gives the derive macro types for which some bytes are not valid, and mistakes in its attributes.
func refusesUnsoundRows(t *testing.T, target string) {
	refusals := map[string]string{
		"#[repr(C)] struct A { live: bool }":                   "`bool: ",
		"#[repr(C)] struct B { id: &'static str }":             "str: ",
		"#[repr(u8)] enum C { #[default] Buy }":                "a Row is a struct",
		"struct D { seq: u64 }":                                "needs #[repr(C)]",
		"#[repr(C)] struct E { #[ledger(scal = 2)] px: i64 }":  "px: a field takes",
		"#[repr(C)] struct F { #[ledger(dict, dict)] px: i8 }": "either one scale or dict",
	}
	source := "fn main() {}\n"
	for item := range refusals {
		source += "#[derive(Clone, Copy, Default, ledger::Row)] " + item + "\n"
	}
	dir := programOf(t, "2024", source)
	out := run(t, dir, "env", target, "sh", "-c", "! cargo check --offline --message-format short 2>&1")
	for item, want := range refusals {
		if !strings.Contains(out, want) {
			t.Errorf("%s is not refused with %q:\n%s", item, want, out)
		}
	}
}

// survivesKills kills a gateway twice while it acknowledges orders, and then lets it finish.
func survivesKills(t *testing.T, program string) {
	dir, acknowledged := t.TempDir(), 0
	recovers := func(line string) (n int) {
		var shares int
		_, err := fmt.Sscanf(line, "recovered %d orders, %d shares", &n, &shares)
		if err != nil || n < acknowledged || n > acknowledged+1 || shares != n*(n+1)/2 {
			t.Fatalf("after %d acknowledged orders: %s", acknowledged, line)
		}
		return n
	}
	for range 2 {
		cmd := command(t, dir, program, "data", "1000000000")
		cmd.Stderr = t.Output()
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(out)
		lines.Scan()
		first := recovers(lines.Text())
		for acknowledged = first; lines.Scan(); {
			acknowledged++
			if lines.Text() != fmt.Sprint("acknowledged A-", acknowledged) {
				t.Fatalf("order %d: %s", acknowledged, lines.Text())
			}
			if acknowledged == first+50 {
				_ = cmd.Process.Kill() // Wait reports how it has ended
			}
		}
		if err := cmd.Wait(); !strings.Contains(fmt.Sprint(err), "killed") || acknowledged < first+50 {
			t.Fatalf("after order %d: %v", acknowledged, err)
		}
	}
	all := acknowledged + 10
	out := run(t, dir, program, "data", strconv.Itoa(all))
	recovers(out)
	if !strings.HasSuffix(out, fmt.Sprintf("finished %d orders, %d shares\n", all, all*(all+1)/2)) {
		t.Errorf("got %s", out)
	}
}

// copyOf returns a copy of a directory outside the checkout.
func copyOf(t *testing.T, dir string) string {
	copied := t.TempDir()
	run(t, dir, "sh", "-c", `tar -c --exclude=target --exclude=build . | tar -x -C "$0"`, copied)
	return copied
}

// guideBlock returns the code of docs/c.md in a language.
func guideBlock(t *testing.T, language string) string {
	block := regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(read(t, "../docs/c.md"))
	if block == nil {
		t.Fatalf("the guide has no %s", language)
	}
	return block[1]
}

// followGuide builds and runs the guide's first program, and then another, which must print ids.
func followGuide(t *testing.T, reader, ids string) {
	dir := t.TempDir()
	write(t, dir+"/first.c", guideBlock(t, "c"))
	line, want, _ := strings.Cut(strings.TrimPrefix(guideBlock(t, "console"), "$ "), "\n")
	if got := run(t, dir, "sh", "-ec", strings.Replace(line, "cc ", "cc -Wall -Wextra -Werror ", 1)); got != want {
		t.Errorf("the first program prints %q", got)
	}
	if got := run(t, dir, reader); got != ids {
		t.Errorf("the reader prints %q", got)
	}
}

func TestCMakeProject(t *testing.T) {
	installed := prefix(t, "cmake", "c++", "pkg-config")
	dir := copyOf(t, "../examples/c")
	write(t, dir+"/guide.cpp", guideBlock(t, "cpp"))
	write(t, dir+"/CMakeLists.txt", read(t, dir+"/CMakeLists.txt")+
		"add_executable(guide guide.cpp)\ntarget_link_libraries(guide Ledger::ledger)\n")
	flags := strings.Join(strict, " ")
	run(t, dir, "cmake", "-B", "build", "-DCMAKE_PREFIX_PATH="+installed, "-DCMAKE_C_FLAGS="+flags,
		"-DCMAKE_CXX_FLAGS="+flags)
	run(t, dir, "cmake", "--build", "build")
	survivesKills(t, dir+"/build/journal_c")
	survivesKills(t, dir+"/build/journal_cpp")
	followGuide(t, dir+"/build/guide", "A-7\n")
}

// cargoProject builds the example and the guide's program with the crate of a git repository.
func cargoProject(t *testing.T, repository string, settings ...string) (programs string) {
	dir := copyOf(t, "../examples/rust")
	manifest := strings.Replace(read(t, dir+"/Cargo.toml"), `path = "../../libledger/rust"`,
		`git = "file://`+repository+`"`, 1)
	write(t, dir+"/Cargo.toml", manifest+"\n[[bin]]\nname = \"guide\"\npath = \"src/guide.rs\"\n")
	write(t, dir+"/src/guide.rs", guideBlock(t, "rust"))
	settings = append(settings, "CARGO_HOME="+t.TempDir(), "CARGO_TARGET_DIR="+dir+"/target")
	run(t, dir, append(append([]string{"env"}, settings...), "cargo", "build")...)
	return dir + "/target/debug/"
}

func TestCargoProject(t *testing.T) {
	prefix(t, "cargo", "git", "pkg-config")
	repository := copyOf(t, ".")
	// Variables such as GIT_DIR must not lead git to another repository.
	run(t, repository, "env", "-i", "PATH="+os.Getenv("PATH"), "GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test",
		"EMAIL=test@example.com", "sh", "-ec", "git init -q; git add .; git commit -qm libledger")
	programs := cargoProject(t, repository)
	survivesKills(t, programs+"journal")
	followGuide(t, programs+"guide", "A-7\nA-8\n")
}

func TestCargoBuildsTheEngine(t *testing.T) {
	prefix(t, "cargo", "git")
	if !*withGo {
		t.Skip("tier: it needs -with-go")
	}
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	repository := t.TempDir()
	run(t, root, "git", "clone", "-q", ".", repository)
	survivesKills(t, cargoProject(t, repository, "PKG_CONFIG_PATH=", "PKG_CONFIG_LIBDIR="+repository)+"journal")
}
