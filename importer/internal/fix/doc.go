// Package fix turns the reports of orders and trades in FIX 4.0 to 5.0 into records of the shape execution.
//
// The work has two halves. The first gives the same records each time, because an import may read a file twice:
//
//   - a Scanner finds the messages in a log and checks their length and checksum, in another goroutine if it is
//     behind an Ahead;
//   - a Mapper splits a message into plain execution reports, and makes a record of each. It follows the Rules of
//     the sender, and the Memory of the stream.
//
// The second remembers what came before, also in other files and in the stream:
//
//   - a History admits each execution once (repeats.go), and makes memos of copies (copies.go). It drops a fill only
//     on proof. It stores each doubt (doubts.go), and amends a fill that a later rule settles (settle.go);
//   - Sequences finds the messages that the logs lack.
//
// The package knows no data dictionary. It finds the entries of a repeating group by their first tag.
// No type is safe for concurrent use.
package fix

import "fmt"

// An Error says what is wrong with one message. The messages after it can be read.
type Error struct {
	Tag  int    // 0 if it is the message as a whole
	Text string // the tag's value
	Err  error
}

func (e *Error) Error() string {
	if e.Tag == 0 {
		return e.Err.Error()
	}
	return fmt.Sprintf("tag %d: %v", e.Tag, e.Err)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }
