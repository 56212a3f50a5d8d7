package cli

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// An importSample is a paragraph of testdata/import_questions.txt, whose first paragraph explains the lines.
type importSample struct {
	line  int
	lines [][2]string // each has a keyword and a text
}

func readImportSamples(t *testing.T) (samples []importSample) {
	content, err := os.ReadFile("testdata/import_questions.txt")
	if err != nil {
		t.Fatal(err)
	}
	var s importSample
	for i, line := range strings.Split(string(content), "\n") {
		keyword, text, _ := strings.Cut(line, " ")
		if line == "" && s.lines != nil {
			samples, s = append(samples, s), importSample{}
		} else if line != "" && keyword != "#" {
			s.line, s.lines = cmp.Or(s.line, i+1), append(s.lines, [2]string{keyword, text})
		}
	}
	return samples
}

func (s importSample) all(keywords ...string) (texts []string) {
	for _, line := range s.lines {
		if slices.Contains(keywords, line[0]) {
			texts = append(texts, line[1])
		}
	}
	return texts
}

func (s importSample) text(keyword string) string { return strings.Join(s.all(keyword), " ") }

// replace applies the lines "OLD => NEW" that have a keyword.
func (s importSample) replace(keyword, text string) string {
	for _, pair := range s.all(keyword) {
		old, replacement, _ := strings.Cut(unescapeSample(pair), " =>")
		text = strings.ReplaceAll(text, old, strings.TrimPrefix(replacement, " "))
	}
	return text
}

var unescapeSample = strings.NewReplacer(`\n`, "\n", `\xe9`, "\xe9").Replace

// prepare makes a new directory with the earlier imports and the file, which it returns.
func (s importSample) prepare(t *testing.T) (file string) {
	t.Chdir(t.TempDir())
	minute := 0
	for _, line := range s.lines {
		switch keyword, text := line[0], line[1]; keyword {
		case "|":
			minute++
			at := fmt.Sprintf("2026-03-16T10:%02d:00Z", minute)
			file += strings.NewReplacer("@", at, `\x40`, "@", "...", "Time,Symbol,Side,Qty,Price").
				Replace(unescapeSample(text)) + "\n"
		case "earlier":
			writeInput(t, "earlier.csv", file)
			s.run(t, "import s earlier.csv --durability os "+text, "", "")
			file = ""
		case "run":
			s.run(t, text, "", "")
		}
	}
	writeInput(t, "a.csv", file)
	return file
}

// run completes a command with the value of a placeholder and with the sample's own, and returns its output.
func (s importSample) run(t *testing.T, line, placeholder, value string) string {
	t.Helper()
	var args []string
	for _, word := range fields(strings.TrimPrefix(line, "ledgerctl ")) {
		if placeholder != "" {
			word = strings.ReplaceAll(word, placeholder, value)
		}
		word = strings.NewReplacer("NEW_STREAM", "new", "EARLIER_FILES", "earlier.csv").Replace(word)
		if word != "" {
			args = append(args, s.replace("fill", word))
		}
	}
	code, out, notes := command(t, args...)
	if code != 0 {
		t.Errorf("%q gives the exit code %d:\n%s", args, code, notes)
	}
	return out
}

// A printedAnswer is what a refusal says about one answer to its first question.
type printedAnswer struct {
	label, placeholder string
	values             []string
	commands           []string
	isManual           bool
}

var printedChoice = regexp.MustCompile(`^(.*?) \(([^()]*)\)(.*)$`)

// printedAnswers reads a refusal as its user would. plain is the command for an answer without flags.
func printedAnswers(refusal, plain string) (question string, answers []printedAnswer) {
	lines := strings.Split(strings.TrimSpace(refusal), "\n")
	completed, hasFlags := strings.CutPrefix(lines[len(lines)-1], "Complete this command: ")
	flagged := []string{completed}
	if m := printedChoice.FindStringSubmatch(completed); m != nil {
		flagged = nil
		for flags := range strings.SplitSeq(m[2], " | ") {
			flagged = append(flagged, m[1]+" "+flags+m[3])
		}
	}
	add := func(name, text string) {
		a := printedAnswer{label: text, values: []string{""}, commands: []string{plain}, isManual: name == "by hand"}
		if m := usualValues.FindStringSubmatch(text); m != nil {
			a.label, a.placeholder = strings.TrimSuffix(text, m[0]), m[1]
			a.values = strings.Split(strings.Replace(explanations.ReplaceAllString(m[2], ""), " or ", ", ", 1), ", ")
		}
		if strings.HasPrefix(name, "--") {
			a.commands, flagged = []string{flagged[0]}, flagged[1:]
		}
		answers = append(answers, a)
	}
	question = strings.TrimPrefix(lines[1], "(1) ")
	if !strings.HasPrefix(lines[2], "    ") { // the only answer shares the line of its question
		add(map[bool]string{false: "by hand", true: "--"}[hasFlags], "answer"+usualValues.FindString(question))
		answers[0].isManual = true // the flags may belong to another question
	}
	for _, line := range lines[2:] {
		name, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch last := len(answers) - 1; {
		case !strings.HasPrefix(line, "    "):
			return question, answers
		case name == "first run":
			answers[last].commands = slices.Insert(answers[last].commands, len(answers[last].commands)-1, text)
		case name == "then run":
			answers[last].commands = append(answers[last].commands, text)
		case name == "run":
			answers[last].commands = []string{text}
		default:
			add(name, text)
		}
	}
	return question, answers
}

// follow gives an answer, and returns what the stream then has.
func (s importSample) follow(t *testing.T, a printedAnswer, value string) string {
	file, name := s.prepare(t), "s"
	if a.isManual {
		writeInput(t, "a.csv", s.replace("edit", file))
	}
	for _, line := range a.commands {
		if strings.Contains(line, "NEW_STREAM") {
			name = "new"
		} else if a.isManual {
			line += " " + s.text("hand")
		}
		s.run(t, line, a.placeholder, strings.Trim(value, "'"))
	}
	if header, _, _ := strings.Cut(s.run(t, "dump "+name, "", ""), "\n"); strings.Contains(header, ",side,qty,px") {
		s.run(t, "candles --every 1d --partial "+name, "", "") // it asks nothing
		if !slices.Contains(s.all("sides"), "none") {
			s.run(t, "positions --partial "+name, "", "")
		}
	}
	show := cmp.Or(s.text("show"), "dump --columns sym,side,qty,px")
	_, records, _ := strings.Cut(strings.TrimSpace(s.run(t, show+" "+name, "", "")), "\n")
	return strings.ReplaceAll(records, "\n", " | ")
}

func TestEachWayToCompleteACommandStoresWhatItSays(t *testing.T) {
	for _, s := range readImportSamples(t) {
		t.Run(fmt.Sprint("line ", s.line), func(t *testing.T) {
			longtest.OneIn(t, 8)
			s.prepare(t)
			given := "import s a.csv --durability os " + s.text("flags")
			_, _, refusal := command(t, strings.Fields(given)...)
			if !strings.Contains(refusal, "\n(1) ") {
				t.Fatalf("no question:\n%s", refusal)
			}
			question, answers := printedAnswers(refusal, given+" "+s.text("also"))
			got := []string{question}
			for _, a := range answers {
				for _, value := range a.values {
					got = append(got, strings.TrimSpace(a.label+" "+value), s.follow(t, a, value))
				}
			}
			if want := s.all("?", "-", "="); !slices.Equal(got, want) {
				t.Errorf("%s\ngot  %q\nwant %q", refusal, got, want)
			}
		})
	}
}
