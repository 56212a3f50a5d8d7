package jsonio

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// A path names a value within a JSON value, by the members and the elements on the
// way there: data.p, bids[0][1], data[].p, "a.b".c
type path []pathStep

// A pathStep is a member's name, an element's number, or each element in turn.
type pathStep struct {
	name  string
	index int // −1 where name counts
	each  bool
}

func parsePath(s string) (path, error) {
	var p path
	bad := func() (path, error) {
		return nil, fmt.Errorf("%q is not a path to a value, as in data.price or bids[0][1]", s)
	}
	for rest := s; rest != ""; {
		if inner, ok := strings.CutPrefix(rest, "["); ok {
			number, after, ok := strings.Cut(inner, "]")
			n, err := strconv.ParseUint(number, 10, 16)
			if errors.Is(err, strconv.ErrRange) {
				return nil, fmt.Errorf("%q has an index above the limit of %d", s, math.MaxUint16)
			}
			if !ok || number != "" && err != nil {
				return bad()
			}
			p = append(p, pathStep{index: int(n), each: number == ""})
			rest = after
			continue
		}
		if len(p) > 0 {
			if rest[0] != '.' {
				return bad()
			}
			rest = rest[1:]
		}
		var name string
		if strings.HasPrefix(rest, `"`) {
			quoted, err := strconv.QuotedPrefix(rest)
			if err != nil {
				return bad()
			}
			name, _ = strconv.Unquote(quoted)
			rest = rest[len(quoted):]
		} else {
			n := strings.IndexAny(rest, ".[")
			if n < 0 {
				n = len(rest)
			}
			name, rest = rest[:n], rest[n:]
		}
		if name == "" {
			return bad()
		}
		p = append(p, pathStep{name: name, index: -1})
	}
	if len(p) == 0 {
		return bad()
	}
	return p, nil
}

// A branch has what is wanted of a JSON value: the value itself, or some in it.
type branch struct {
	cell    int // that takes the value; −1 for none
	each    bool
	members map[string]*branch
	list    []*branch // by an element's number; nil where none is wanted
}

func newBranch() *branch { return &branch{cell: -1} }

// grow returns the branch that a step leads to.
func (b *branch) grow(s pathStep) *branch {
	if s.index < 0 {
		if b.members == nil {
			b.members = map[string]*branch{}
		}
		if b.members[s.name] == nil {
			b.members[s.name] = newBranch()
		}
		return b.members[s.name]
	}
	for len(b.list) <= s.index {
		b.list = append(b.list, nil)
	}
	if b.list[s.index] == nil {
		b.list[s.index] = newBranch()
	}
	return b.list[s.index]
}

// split cuts a path at the step that means each element. There may be none.
func (p path) split() (before, after path, each bool, err error) {
	i := slices.IndexFunc(p, func(s pathStep) bool { return s.each })
	if i < 0 {
		return p, nil, false, nil
	}
	if slices.ContainsFunc(p[i+1:], func(s pathStep) bool { return s.each }) {
		return nil, nil, false, fmt.Errorf("a path has [] once at most")
	}
	return p[:i], p[i+1:], true, nil
}
