// Package proof has no Go code but this test: check.py is a proof checker in another language, written from
// docs/spec/format-evidence.md alone. It must accept, refuse and show what package evidence does.
package proof

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func newKey(name string) evidence.Key {
	private, _, err := evidence.GenerateKey(name)
	check(err)
	return must(evidence.ParseKey([]byte(private)))
}

var venue, successor = newKey("venue"), newKey("nächster")

// A trial is a proof, the key with which it is checked, and whether it is valid.
type trial struct {
	name  string
	proof []byte
	key   evidence.Key
	valid bool
}

// An outcome is what a checker makes of a proof.
type outcome struct {
	Exit   int
	Stdout string
	Stderr string
}

// runAll calls check.py's main for each pair of arguments, because starting Python takes longer than a check.
const runAll = `
import contextlib, io, json, sys
import check
files = sys.argv[1:]
for i in range(0, len(files), 2):
    sys.argv[1:] = files[i : i + 2]
    with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(io.StringIO()) as err:
        code = check.main()
    print(json.dumps({"Exit": code, "Stdout": out.getvalue(), "Stderr": err.getvalue()}))
`

func python(t *testing.T, args ...string) *exec.Cmd {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("python3 is not installed: the second proof checker was not compared")
	}
	return exec.CommandContext(t.Context(), "python3", append([]string{"-B"}, args...)...)
}

func writeFile(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	check(os.WriteFile(path, content, 0o600))
	return path
}

// compare requires that both checkers give each trial its verdict, and show the same.
func compare(t *testing.T, trials []trial) {
	args := []string{"-c", runAll}
	for _, x := range trials {
		args = append(args, writeFile(t, x.proof), writeFile(t, []byte("# trusted\n"+x.key.Public+"\n")))
	}
	out, err := python(t, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	outcomes := json.NewDecoder(bytes.NewReader(out))
	for _, x := range trials {
		var got outcome
		check(outcomes.Decode(&got))
		var result evidence.Result
		p, err := evidence.ParseProof(x.proof)
		if err == nil {
			result, err = p.Check(evidence.PublicKeys{x.key.Public})
		}
		switch {
		case x.valid != (err == nil):
			t.Errorf("%s: package evidence returns %v", x.name, err)
		case !x.valid:
			if got.Exit != 3 || got.Stdout != "" || strings.Count(got.Stderr, "\n") != 1 {
				t.Errorf("%s: check.py gives %+v, package evidence %v", x.name, got, err)
			}
		default:
			want := expected(result)
			if got.Exit != 0 || got.Stderr != want.Stderr || !reflect.DeepEqual(decode(got.Stdout), decode(want.Stdout)) {
				t.Errorf("%s:\n got %+v\nwant %+v", x.name, got, want)
			}
		}
	}
}

func decode(text string) (v any) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	check(d.Decode(&v))
	return v
}

// expected returns what check.py should print for a valid proof.
func expected(result evidence.Result) (o outcome) {
	shown := map[string]any{"origin": result.Checkpoint.Origin()}
	if r := result.Record; r == nil {
		shown["size"], shown["extends"] = result.Checkpoint.Size, result.Older.Size
	} else {
		fields := map[string]any{}
		for _, f := range r.Schema.Members() {
			fields[f.Name] = value(r, f.Index)
			if f.Kind.IsID() {
				fields[f.Name] = idValue(f, r.Row)
			}
		}
		shown["seq"], shown["ts"], shown["unit"] = uint64(r.Seq), schema.Time(r.Row), r.Schema.Unit().String()
		shown["fields"] = fields
		for _, name := range r.Uncertain {
			o.Stderr += "warning: " + name + " may be a code whose string was removed\n"
		}
	}
	o.Stdout = string(must(json.Marshal(shown)))
	return o
}

func value(r *evidence.Record, i int) any {
	f := r.Schema.Field(i)
	number := string(f.AppendValue(nil, r.Schema.Int(r.Row, i)))
	text, hasString := r.Strings[f.Name]
	switch {
	case hasString && !metafile.IsPlaceholder(r.Schema.Uint(r.Row, i), text):
		return text
	case hasString || slices.Contains(r.Codes, f.Name):
		return map[string]any{"code": json.Number(number)}
	case f.Scale > 0:
		return number
	}
	return json.Number(number)
}

// A journal is a stream with a field of each kind, in an order that needs padding. Its first field holds codes.
type journal struct {
	t      *testing.T
	s      *stream.Stream
	random *rand.Rand
}

func newJournal(t *testing.T, unit schema.Unit) *journal {
	var fields []schema.Field
	for text := range strings.FieldsSeq("account:u8 a:i8 b:u64:3 c:i16 d:u32 e:i64:18 f:u16 g:i32:2 h:u64") {
		fields = append(fields, must(schema.ParseField(text)))
	}
	o := stream.Options{Schema: must(schema.New(unit, fields...)), Capacity: 4, Evidence: evidence.Serve(signedBy(venue))}
	j := &journal{t: t, s: must(stream.Create(t.TempDir(), o)), random: rand.New(rand.NewPCG(1, uint64(unit)))}
	t.Cleanup(func() { check(j.s.Close()) })
	return j
}

func signedBy(keys ...evidence.Key) evidence.Options { return evidence.Options{Keys: keys} }

// append adds a record of random values for each account.
func (j *journal) append(accounts ...int64) {
	s := j.s.Schema()
	for _, account := range accounts {
		row := make([]byte, s.Width())
		schema.PutTime(row, j.random.Int64N(2e12)-1e12)
		for i, f := range s.Fields() {
			unused := 64 - 8*f.Kind.Size()
			if f.Kind.Signed() {
				check(s.PutInt(row, i, int64(j.random.Uint64())>>unused))
			} else {
				check(s.PutUint(row, i, j.random.Uint64()>>unused))
			}
		}
		check(s.PutInt(row, 0, account))
		_, _, err := j.s.Append(row)
		check(err)
	}
}

func (j *journal) learn(texts ...string) {
	d := must(dictionary.Of(j.s))
	for _, text := range texts {
		must(d.Assign("account", text))
	}
	check(d.Save(j.s.Info().Dir))
}

func (j *journal) alter(c schema.Change) {
	info := must(j.s.Alter(stream.Change{Schema: &c}))
	j.s = must(j.s.WithSchema(info.Schema))
}

func (j *journal) enable() evidence.Checkpoint {
	return must(evidence.Enable(j.t.Context(), j.s, signedBy(venue)))
}

func (j *journal) checkpoint() evidence.Checkpoint {
	return must(evidence.Of(j.s).Checkpoint(j.t.Context()))
}

func (j *journal) prove(seq stream.Seq) *evidence.Proof {
	return must(evidence.Of(j.s).Prove(j.t.Context(), seq, j.checkpoint()))
}

func (j *journal) extend(older, newer evidence.Checkpoint) *evidence.Proof {
	return must(evidence.Of(j.s).ProveConsistency(j.t.Context(), older, newer))
}

// withLine returns a checkpoint with its last line, which has the counts, replaced.
func withLine(c evidence.Checkpoint, line string) evidence.Checkpoint {
	lines := strings.SplitAfter(c.String(), "\n")
	return must(evidence.ParseCheckpoint([]byte(strings.Join(lines[:len(lines)-2], "") + line)))
}

func TestRecords(t *testing.T) {
	longtest.SlowSequential(t)
	var trials []trial
	for _, unit := range []schema.Unit{schema.Microsecond, schema.Millisecond} {
		j := newJournal(t, unit)
		j.append(1)
		j.enable()
		trials = append(trials, trial{unit.String(), j.prove(0).Encode(), venue, true})
	}
	j := newJournal(t, schema.Nanosecond)
	j.append(0, 0, 0, 0)
	check(j.s.Seal())
	must(j.s.Retain(retention.Policy{BeforeSeq: 4}, false))
	j.enable()
	j.learn("2", `Zürich <"&">`)
	j.append(0, 1, 2, 3)
	j.learn("A7") // code 3 is taken, so it gets a placeholder
	j.append(4, 200)
	j.alter(schema.Change{Rename: []schema.Rename{{From: "account", To: "client"}}, Retire: []string{"c"},
		Add: []schema.NewField{{Field: must(schema.ParseField("fee:i16:1")), Default: -5}}})
	j.append(1)
	j.alter(schema.Change{Rename: []schema.Rename{{From: "client", To: "buyer"}},
		Widen: []schema.Field{{Name: "client", Kind: schema.I32}}})
	j.append(2, -1)
	for seq := stream.Seq(4); seq < 13; seq++ {
		p := j.prove(seq)
		trials = append(trials, trial{fmt.Sprint("record ", seq), p.Encode(), venue, true})
		p.Checkpoint = withLine(p.Checkpoint, "")
		p.Entries = p.Entries[:2]
		trials = append(trials, trial{fmt.Sprint("no counts or strings ", seq), p.Encode(), venue, true})
	}
	check(j.s.Close())
	j.s = must(stream.Open(j.s.Info().Dir, stream.OpenOptions{Evidence: evidence.Serve(signedBy(successor, venue))}))
	rotated := j.prove(5).Encode()
	compare(t, append(trials, trial{"old key", rotated, venue, true}, trial{"new key", rotated, successor, true}))
}

func TestConsistency(t *testing.T) {
	longtest.SlowSequential(t)
	j := newJournal(t, schema.Nanosecond)
	checkpoints := []evidence.Checkpoint{j.enable()}
	for i, n := range []int{0, 1, 2, 1, 3, 6} {
		j.learn(fmt.Sprint("A", i))
		j.append(make([]int64, n)...)
		checkpoints = append(checkpoints, j.checkpoint())
	}
	var trials []trial
	for i, older := range checkpoints {
		for _, newer := range checkpoints[i:] {
			name := fmt.Sprint(older.Size, " to ", newer.Size)
			trials = append(trials, trial{name, j.extend(older, newer).Encode(), venue, true})
		}
	}
	other := newJournal(t, schema.Nanosecond).enable()
	for name, edit := range map[string]func(*evidence.Proof, *evidence.Consistency){
		"path":           func(_ *evidence.Proof, c *evidence.Consistency) { c.Path[0][0]++ },
		"no path":        func(_ *evidence.Proof, c *evidence.Consistency) { c.Path = nil },
		"long path":      func(_ *evidence.Proof, c *evidence.Consistency) { c.Path = append(c.Path, c.Path[0]) },
		"audit path":     func(_ *evidence.Proof, c *evidence.Consistency) { c.AuditPath[0][0]++ },
		"another older":  func(_ *evidence.Proof, c *evidence.Consistency) { c.Older = checkpoints[4] },
		"another stream": func(_ *evidence.Proof, c *evidence.Consistency) { c.Older, c.Path = other, nil },
		"reversed":       func(p *evidence.Proof, c *evidence.Consistency) { p.Checkpoint, c.Older = c.Older, p.Checkpoint },
	} {
		p := j.extend(checkpoints[3], checkpoints[6])
		edit(p, p.Consistency)
		trials = append(trials, trial{name, p.Encode(), venue, false})
	}
	compare(t, trials)
}

// zeroCount makes the checkpoint claim that the first field has no strings.
func zeroCount(p *evidence.Proof) {
	words := strings.Fields(p.Checkpoint.String())
	data := must(base64.StdEncoding.DecodeString(words[len(words)-1]))
	data[4+64] = '0'
	p.Checkpoint = withLine(p.Checkpoint, "— venue "+base64.StdEncoding.EncodeToString(data)+"\n")
	p.Entries = p.Entries[:2]
}

func TestEditedProofs(t *testing.T) {
	longtest.SlowSequential(t)
	j := newJournal(t, schema.Nanosecond)
	j.learn("2", "1")
	j.append(1, 2, 1)
	j.enable()
	j.alter(schema.Change{Rename: []schema.Rename{{From: "account", To: "client"}}})
	j.append(1)
	genuine := j.prove(0).Encode()
	trials := []trial{{"genuine", genuine, venue, true}, {"wrong key", genuine, newKey("venue"), false}}
	for name, edit := range map[string]func(*evidence.Proof){
		"no strings":     func(p *evidence.Proof) { p.Entries = p.Entries[:2] },
		"no entries":     func(p *evidence.Proof) { p.Entries = nil },
		"string twice":   func(p *evidence.Proof) { p.Entries = append(p.Entries, p.Entries[2]) },
		"another string": func(p *evidence.Proof) { p.Entries[2] = j.prove(1).Entries[2] },
		"another schema": func(p *evidence.Proof) { p.Entries[1] = j.prove(3).Entries[1] },
		"entry order":    func(p *evidence.Proof) { slices.Reverse(p.Entries) },
		"leaf":           func(p *evidence.Proof) { p.Record.Leaf[20]++ },
		"index":          func(p *evidence.Proof) { p.Record.Index++ },
		"index outside":  func(p *evidence.Proof) { p.Record.Index += 4 },
		"path":           func(p *evidence.Proof) { p.Record.Path[1][0]++ },
		"short path":     func(p *evidence.Proof) { p.Record.Path = p.Record.Path[:1] },
		"version":        func(p *evidence.Proof) { p.Version = 3 },
		"counts":         zeroCount,
	} {
		p := must(evidence.ParseProof(genuine))
		edit(p)
		trials = append(trials, trial{name, p.Encode(), venue, false})
	}
	for _, edit := range [][2]string{
		{`\n4\n`, `\n5\n`}, {`{`, `{"ledger_proof":1,`}, {`{`, `{"note":"",`}, {`"index": "0"`, `"index": 0`},
		{`"path": [`, `"path": [7,`}, {`"entries": [`, `"entries": [[],`}, {`"leaf": "`, `"leaf": "!`},
	} {
		trials = append(trials, trial{edit[1], bytes.Replace(genuine, []byte(edit[0]), []byte(edit[1]), 1), venue, false})
	}
	for i, text := range []string{"", "null", "7", `["consistency"]`, "{}", "\xff", strings.Repeat("[", 1e5)} {
		trials = append(trials, trial{fmt.Sprint("not a proof ", i), []byte(text), venue, false})
	}
	compare(t, trials)
}

func TestExitCodes(t *testing.T) {
	longtest.SlowSequential(t)
	empty, key := writeFile(t, nil), writeFile(t, []byte(venue.Public))
	for want, args := range map[int][]string{2: {"check.py", empty, empty}, 3: {"check.py", empty, key}} {
		out, err := python(t, args...).CombinedOutput()
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok || exit.ExitCode() != want || bytes.Count(out, []byte("\n")) != 1 {
			t.Errorf("want exit %d: %v, %s", want, err, out)
		}
	}
}
