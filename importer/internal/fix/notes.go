package fix

import "fmt"

// subjectsMax bounds the subjects, some of which have a message type in their name.
const subjectsMax = 128

// aboutsMax bounds the notes of one subject.
const aboutsMax = 8

// Notes counts the decisions and the stored doubts of an import, for the user. The zero value is ready to use, and a
// nil pointer discards them.
type Notes struct{ all []note }

type note struct {
	subject string
	about   string // such as two sessions, if each needs its own remedy
	detail  string // of the first case
	count   int
}

// again counts a further case of a subject, if it has had one. That spares the caller the detail.
func (n *Notes) again(subject string) bool { return n.againFor(subject, "") }

// againFor is again for a subject that has a note for each thing that it is about.
// The last of aboutsMax notes counts the rest.
func (n *Notes) againFor(subject, about string) bool {
	if n == nil {
		return true
	}
	abouts := 0
	for i := range n.all {
		if n.all[i].subject != subject {
			continue
		}
		abouts++
		if n.all[i].about == about || abouts == aboutsMax {
			n.all[i].count++
			return true
		}
	}
	return false
}

func (n *Notes) add(subject, detail string) { n.addFor(subject, "", detail) }

func (n *Notes) addFor(subject, about, detail string) {
	if !n.againFor(subject, about) && len(n.all) < subjectsMax {
		n.all = append(n.all, note{subject, about, detail, 1})
	}
}

// Texts returns a line for each subject.
func (n *Notes) Texts() []string {
	var notes []string
	for _, each := range n.all {
		notes = append(notes, fmt.Sprintf("%s: %d; %s", each.subject, each.count, each.detail))
	}
	return notes
}
