package evidence

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// A CommandAnchor is a program and its first arguments. No shell is involved. It is run in two ways,
// and reports failure with its exit code:
//
//	put ID NAME   stores the checkpoint on standard input; NAME is its AnchorName
//	latest ID     prints the stream's newest checkpoint, or nothing if it has none
type CommandAnchor []string

// Put implements Anchor.
func (a CommandAnchor) Put(ctx context.Context, c Checkpoint) error {
	_, err := a.run(ctx, c.note, "put", fmt.Sprintf("%x", c.Stream), AnchorName(c))
	return err
}

// Latest implements Anchor.
func (a CommandAnchor) Latest(ctx context.Context, stream [16]byte) (Checkpoint, error) {
	out, err := a.run(ctx, "", "latest", fmt.Sprintf("%x", stream))
	if err != nil || len(bytes.TrimSpace(out)) == 0 {
		return Checkpoint{}, err
	}
	c, err := ParseCheckpoint(out)
	if err != nil {
		return Checkpoint{}, fmt.Errorf("the output of %s latest: %w", a[0], err)
	}
	return c, nil
}

func (a CommandAnchor) run(ctx context.Context, input string, args ...string) ([]byte, error) {
	if len(a) == 0 {
		return nil, errors.New("the anchor command is empty")
	}
	out, errs := &head{limit: InputMax + 1}, &head{limit: 1024}
	cmd := exec.CommandContext(ctx, a[0], slices.Concat(a[1:], args)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = strings.NewReader(input), out, errs, time.Second
	if err := cmd.Run(); err != nil {
		if said := bytes.TrimSpace(errs.b); len(said) > 0 {
			err = fmt.Errorf("%w: %q", err, said)
		}
		return nil, fmt.Errorf("%s %s: %w", a[0], args[0], errors.Join(ctx.Err(), err))
	}
	return out.b, nil
}

// A head keeps the first bytes that are written to it.
type head struct {
	b     []byte
	limit int
}

func (h *head) Write(p []byte) (int, error) {
	h.b = append(h.b, p[:min(len(p), h.limit-len(h.b))]...)
	return len(p), nil
}
