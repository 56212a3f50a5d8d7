//go:build unix

package clients

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var plant = flag.Bool("plant", false, "plant faults in the Java client, and run the scenarios that must find them")

// planted has faults in the Java client: a text that its file has once, and what replaces it.
var planted = []struct{ name, scenario, file, old, new string }{
	// Retries.
	{"a retry takes a new number", "lost responses", "Sender.java",
		"if (first) {", "if (true) {"},
	{"a refused retry settles a doubt", "fenced in doubt", "Sender.java",
		"            queue.fail(e);", "queue.rewind(); queue.clearDoubts(); queue.fail(e);"},
	{"each reconnect takes the name over", "single takeover", "Claim.java",
		"takesOver = false;", ""},
	{"all batches of a group get its first record", "receipts", "Sender.java",
		"next = queue.stored(next);", "next = queue.stored(value);"},

	// Codes.
	{"a writer keeps codes across connections", "codes in doubt", "Sender.java",
		"writer.forgetCodes();", ""},
	{"a reader keeps strings across connections", "codes of readers", "Dictionary.java",
		"pages.forEach(List::clear);", ""},

	// Cursors.
	{"a saved cursor lacks its session", "rewinds", "Cursor.java",
		"unlessZero(get(i, SESSION))", "null"},
	{"a scan starts again after a reconnect", "long scan", "Scanner.java",
		"scan.request(target.schema, cursor)", "scan.request(target.schema, null)"},
	{"a consumer commits before it delivers", "consumer", "Subscription.java",
		"        boolean delivers =", "store(c, to, true); boolean delivers ="},
	{"a consumer stores no horizon", "missed deletion", "TombstoneGuard.java",
		"if (firstRecords || olderBase) {", "if (false) {"},
}

// TestPlantedJava checks that each fault can be planted. With -plant, it also sees each fail its scenario.
func TestPlantedJava(t *testing.T) {
	for _, fault := range planted {
		t.Run(fault.name, func(t *testing.T) {
			source := string(must(os.ReadFile(filepath.Join(javaSources, fault.file))))
			if strings.Count(source, fault.old) != 1 {
				t.Fatalf("%s does not have once: %s", fault.file, fault.old)
			}
			if !slices.ContainsFunc(scenarios, func(sc scenario) bool { return sc.name == fault.scenario }) {
				t.Fatalf("there is no scenario %s", fault.scenario)
			}
			if *plant {
				requireJDK(t)
				expectFailure(t, fault.scenario, fault.file, strings.Replace(source, fault.old, fault.new, 1))
			}
		})
	}
}

// expectFailure runs a scenario with another source of one file, whose classes precede the client's.
func expectFailure(t *testing.T, scenario, file, source string) {
	dir := t.TempDir()
	mustSucceed(os.WriteFile(filepath.Join(dir, file), []byte(source), 0o600))
	if out, err := javac("-cp", javaClasses(), "-d", dir, filepath.Join(dir, file)); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	name := "TestClients/java/" + strings.ReplaceAll(scenario, " ", "_")
	pattern := "^" + strings.ReplaceAll(name, "/", "$/^") + "$"
	cmd := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run", pattern)
	cmd.Env = append(os.Environ(), classPathVariable+"="+dir+":"+javaClasses(), patienceVariable+"=15s")
	out, _ := cmd.CombinedOutput() // the output decides
	if !strings.Contains(string(out), "--- FAIL: "+name+" ") {
		t.Fatalf("%s does not find the fault:\n%s", name, out)
	}
	t.Logf("%.500s", out)
}
