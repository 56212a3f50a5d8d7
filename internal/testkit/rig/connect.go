package rig

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
)

// loneBroker lets one broker hold the internal topics, and keeps those small.
const loneBroker = `offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
group.initial.rebalance.delay.ms=0
num.partitions=3
`

const workerSettings = `bootstrap.servers=%s
listeners=http://%s
group.id=workers
plugin.path=plugins
plugin.discovery=service_load
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
config.storage.topic=connect-configs
config.storage.replication.factor=1
offset.storage.topic=connect-offsets
offset.storage.replication.factor=1
offset.storage.partitions=1
status.storage.topic=connect-status
status.storage.replication.factor=1
status.storage.partitions=1
`

// A Connect is one broker, and what starts distributed workers that have Ledger's plugin.
type Connect struct {
	Broker string
	// Java is a command that needs only the name of one of Kafka's classes. The plugin is not on its class path.
	Java []string

	group *Group
}

// StartConnect starts the broker and unpacks the plugin into the directory plugins. root is the absolute path of a
// checkout in which make kafka-programs has run. The flags are for every JVM.
func (g *Group) StartConnect(root string, flags ...string) *Connect {
	c := &Connect{group: g}
	c.Java = append([]string{"java", "-cp", filepath.Join(root, "bin", "kafka", "*"), "-XX:-UsePerfData",
		"-Djava.net.preferIPv4Stack=true", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"}, flags...)
	c.Broker = g.StartKafka(c.Java, 1, loneBroker)
	archives, err := filepath.Glob(filepath.Join(root, "java", "kafka", "target", "ledger-kafka-*.zip"))
	if err != nil || len(archives) != 1 {
		g.Fail(fmt.Errorf("java/kafka/target has %d archives of the plugin, and not 1", len(archives)))
		return c
	}
	unpack := g.Command("jar", "--extract", "--file", archives[0])
	unpack.Dir = filepath.Join(g.Dir, "plugins")
	g.Fail(os.Mkdir(unpack.Dir, 0o700))
	g.Fail(unpack.Run())
	return c
}

// Tool returns the command of one of Kafka's tools, such as ConsoleProducer.
func (c *Connect) Tool(class string, args ...string) []string {
	return slices.Concat(c.Java, []string{"org.apache.kafka.tools." + class, "--bootstrap-server", c.Broker}, args)
}

// A Worker is a process of Kafka Connect.
type Worker struct {
	*Process
	Address string // of its REST API, which is also its ID
}

// StartWorker starts a worker with further settings, and does not wait for it.
func (c *Connect) StartWorker(settings string) *Worker {
	w := &Worker{Address: c.group.Addresses(1)[0]}
	file := fmt.Sprintf("worker%d.properties", len(c.group.processes))
	c.group.Write(file, fmt.Sprintf(workerSettings, c.Broker, w.Address)+settings)
	command := slices.Concat(c.Java, []string{"org.apache.kafka.connect.cli.ConnectDistributed", file})
	w.Process = c.group.Start(command...)
	return w
}

// AwaitHealth waits until the worker has joined the others.
func (w *Worker) AwaitHealth() {
	w.Group.Await("a worker", func() bool { return isHealthy("http://" + w.Address + "/health") })
}

// Call sends a request with a JSON body, or nil, until the answer is no longer that of a rebalance or a timeout.
func (w *Worker) Call(method, path string, body any) (status int, answer []byte) {
	w.Group.Await(method+" "+path, func() bool {
		var err error
		status, answer, err = w.send(method, path, body)
		return err == nil && status != http.StatusConflict && status < http.StatusInternalServerError
	})
	return status, answer
}

// Do is Call for a request that must succeed.
func (w *Worker) Do(method, path string, body any) {
	if status, answer := w.Call(method, path, body); status >= http.StatusBadRequest {
		w.Group.Fail(fmt.Errorf("%s %s: %s", method, path, answer))
	}
}

func (w *Worker) send(method, path string, body any) (status int, answer []byte, err error) {
	var text bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			return 0, nil, err
		}
	}
	request, err := http.NewRequestWithContext(w.Group.ctx, method, "http://"+w.Address+path, &text)
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := web.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}

// A Task is the status of one of a connector's tasks.
type Task struct {
	ID     int
	State  string
	Worker string `json:"worker_id"`
	Trace  string
}

// Tasks returns those of a connector that have a status.
func (w *Worker) Tasks(connector string) []Task {
	var status struct{ Tasks []Task }
	_, answer := w.Call(http.MethodGet, "/connectors/"+connector+"/status", nil)
	w.Group.Fail(json.Unmarshal(answer, &status))
	return status.Tasks
}
