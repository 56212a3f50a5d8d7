//go:build unix

package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"testing"
)

const javaSources = root + "/java/client/src/main/java/com/example/ledger"

// classPathVariable names a client and adapter that are already compiled.
const classPathVariable = "LEDGER_JAVA_CLASSPATH"

// quickJVM are flags for a JVM that runs for a moment.
var quickJVM = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"}

func requireJDK(t *testing.T) {
	out, _ := exec.CommandContext(t.Context(), "javac", "-version").CombinedOutput() // the pattern decides
	m := regexp.MustCompile(`javac (\d+)`).FindSubmatch(out)
	if m == nil || must(strconv.Atoi(string(m[1]))) < 25 {
		t.Skip("there is no javac 25")
	}
}

func javac(arguments ...string) ([]byte, error) {
	var flags []string
	for _, flag := range quickJVM {
		flags = append(flags, "-J"+flag)
	}
	return exec.Command("javac", append(flags, arguments...)...).CombinedOutput()
}

// javaClasses compiles the client and its adapter without Maven, which needs a network and starts slowly.
var javaClasses = sync.OnceValue(func() string {
	dir := filepath.Join(scratch, "classes")
	sources := must(filepath.Glob(javaSources + "/*.java"))
	sources = append(sources, root+"/java/client/src/test/java/com/example/ledger/Adapter.java")
	if out, err := javac(append([]string{"-d", dir}, sources...)...); err != nil {
		panic(string(out))
	}
	return dir
})

func java(t *testing.T) []string {
	classPath := os.Getenv(classPathVariable)
	if classPath == "" {
		requireJDK(t)
		classPath = javaClasses()
	}
	return append(append([]string{"java"}, quickJVM...), "-cp", classPath, "com.example.ledger.Adapter")
}
