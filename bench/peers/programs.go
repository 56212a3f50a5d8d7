package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// programs are what a run starts.
type programs struct {
	ledgerctl, worker, classPath string
}

// build compiles the programs into home, and fetches the peers' jars.
func build(home string, peers bool) (programs, error) {
	jars, classes := filepath.Join(home, "jars"), filepath.Join(home, "classes")
	p := programs{ledgerctl: filepath.Join(home, "ledgerctl"), worker: filepath.Join(home, "worker"),
		classPath: classes + ":" + filepath.Join(jars, "*")}
	steps := [][]string{
		{"go", "build", "-C", "..", "-o", p.ledgerctl, "./cmd/ledgerctl"},
		{"go", "build", "-o", p.worker, "./peers/worker"},
	}
	if peers {
		sources, err := filepath.Glob("peers/java/src/main/java/peers/*.java")
		if err != nil {
			return p, err
		}
		if err := os.RemoveAll(jars); err != nil { // they may be of other versions
			return p, err
		}
		steps = append(steps,
			// Maven would otherwise contact the repositories that Chronicle's POMs name.
			[]string{"mvn", "-q", "-B", "--ignore-transitive-repositories", "-f", "peers/java",
				"dependency:copy-dependencies", "-DoutputDirectory=" + jars},
			append([]string{"javac", "-proc:none", "-cp", p.classPath, "-d", classes}, sources...))
	}
	for _, step := range steps {
		if output, err := exec.Command(step[0], step[1:]...).CombinedOutput(); err != nil {
			return p, fmt.Errorf("%s: %w\n%s", strings.Join(step, " "), err, output)
		}
	}
	return p, nil
}

// javaFlags are what the makers of Chronicle and Aeron advise, and turn Chronicle's analytics off.
var javaFlags = strings.Fields(`
	-Dchronicle.analytics.disable=true -Dchronicle.announcer.disable=true -Djvm.resource.tracing=false
	-Ddisable.single.threaded.check=true -Dagrona.disable.bounds.checks=true
	-Djava.net.preferIPv4Stack=true -Dorg.slf4j.simpleLogger.defaultLogLevel=warn
	-XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:GuaranteedSafepointInterval=300000
	--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
	--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED --add-opens=java.base/java.util.zip=ALL-UNNAMED
	--add-opens=java.base/java.lang=ALL-UNNAMED --add-opens=java.base/java.lang.reflect=ALL-UNNAMED
	--add-opens=java.base/java.io=ALL-UNNAMED --add-opens=java.base/java.util=ALL-UNNAMED
	--add-opens=jdk.compiler/com.sun.tools.javac=ALL-UNNAMED
	--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED --add-exports=java.base/sun.nio.ch=ALL-UNNAMED
	--add-exports=jdk.unsupported/sun.misc=ALL-UNNAMED --add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED`)

var (
	plainHeap = strings.Fields("-Xms1g -Xmx1g -XX:+UseParallelGC")
	// brokerHeap is that of Kafka's start scripts.
	brokerHeap = strings.Fields("-Xms1g -Xmx1g -XX:+UseG1GC -XX:MaxGCPauseMillis=20 " +
		"-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent")
)

// java returns the command that runs a class.
func (p programs) java(heap []string, classAndArgs ...string) []string {
	return slices.Concat([]string{"java", "-cp", p.classPath}, javaFlags, heap, classAndArgs)
}

// peer returns the command of a peer's worker.
func (p programs) peer(args ...string) []string {
	return append(p.java(plainHeap, "peers.Worker"), args...)
}
