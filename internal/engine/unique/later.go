package unique

import (
	"fmt"
	"strconv"
	"strings"
)

// An error of the wire has a number for the first repeat, and no place for a list. So its text ends with the others, as
// in "; also 3-7 9-9". Every release can show that.
const laterMark = "; also"

// recordsMax is above the size of any batch on the wire. It bounds the memory for a server's list.
const recordsMax = 1 << 20

// AppendLater adds a Refusal's Later to an error's text, as far as the result stays within a size.
func AppendLater(text string, later []int, size int) string {
	mark := laterMark
	for len(later) > 0 {
		n := 1
		for n < len(later) && later[n] == later[0]+n {
			n++
		}
		run := fmt.Sprintf("%s %d-%d", mark, later[0], later[n-1])
		if len(text)+len(run) > size {
			break
		}
		text, later, mark = text+run, later[n:], ""
	}
	return text
}

// ParseLater is the inverse of AppendLater. It stops at anything that is not an ascending range.
func ParseLater(text string) (later []int) {
	_, runs, _ := strings.Cut(text, laterMark)
	previous := 0
	for run := range strings.FieldsSeq(runs) {
		from, to, _ := strings.Cut(run, "-")
		first, _ := strconv.Atoi(from) // an error gives 0 or a huge number, and so ends the list
		last, _ := strconv.Atoi(to)
		if first <= previous || last < first || last > recordsMax {
			break
		}
		for record := first; record <= last; record++ {
			later = append(later, record)
		}
		previous = last
	}
	return later
}
