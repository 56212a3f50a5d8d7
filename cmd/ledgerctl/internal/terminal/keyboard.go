package terminal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/term"
)

// ErrAbsent means that nobody has pressed a key. The Keyboard must not be used again.
var ErrAbsent = errors.New("nobody has answered")

// A Keyboard reads lines from a person who may not be there. It sees single keys, so that its patience does not end in
// the middle of an answer. After the first key it waits without a limit.
type Keyboard struct {
	keys     *keys
	lines    *term.Terminal
	patience time.Duration
}

// NewKeyboard returns a Keyboard that echoes to out.
func NewKeyboard(in *os.File, out io.Writer, patience time.Duration) *Keyboard {
	k := &keys{in: in, Writer: Direct(out)}
	return &Keyboard{keys: k, lines: term.NewTerminal(k, ""), patience: patience}
}

type keys struct {
	io.Writer
	in                   *os.File
	pressed, interrupted atomic.Bool
	typed                atomic.Bool // a key other than Enter, since the prompt
}

// Read takes one byte, so that keys after the end of an answer stay in the terminal, where Line discards them.
func (k *keys) Read(p []byte) (int, error) {
	const interrupt = 3
	n, err := k.in.Read(p[:min(len(p), 1)])
	if len(bytes.Trim(p[:n], "\x00")) > 0 { // an end of input from before raw mode arrives as 0
		k.pressed.Store(true)
	}
	if len(bytes.Trim(p[:n], "\x00\r\n ")) > 0 {
		k.typed.Store(true)
	}
	if bytes.IndexByte(p[:n], interrupt) >= 0 {
		k.interrupted.Store(true)
		interruptJob(k.in)
	}
	return n, err
}

// IsInterrupted reports whether the user has pressed Ctrl-C at a prompt.
func (k *Keyboard) IsInterrupted() bool { return k.keys.interrupted.Load() }

// Line returns an answer without blanks around it. Keys that were typed before the prompt do not count. Ctrl-C, Ctrl-D
// and a terminal that is closed give context.Canceled.
func (k *Keyboard) Line(ctx context.Context, prompt string) (string, error) {
	for {
		k.keys.typed.Store(false)
		line, err := k.readLine(ctx, prompt)
		// Esc swallows the next letter, such as the q that was to stop. Only Enter alone is an empty answer.
		if err != nil || line != "" || !k.keys.typed.Load() {
			return line, err
		}
	}
}

func (k *Keyboard) readLine(ctx context.Context, prompt string) (string, error) {
	fd := int(k.keys.in.Fd())
	if before, err := term.MakeRaw(fd); err == nil {
		defer func() { _ = term.Restore(fd, before) }() // it fails only if the terminal is gone
		discardInput(k.keys.in)
	}
	k.lines.SetPrompt(prompt)
	var line string
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = k.lines.ReadLine()
		done <- err
	}()
	timeout := time.After(k.patience)
	for {
		isSilent := false
		select {
		case err := <-done:
			if err == nil {
				return strings.TrimSpace(line), nil
			}
		case <-ctx.Done():
		case <-timeout:
			if k.keys.pressed.Load() {
				continue
			}
			isSilent = true
		}
		_, _ = fmt.Fprint(k.keys, "\r\n")
		if ctx.Err() != nil || !isSilent {
			return "", context.Canceled
		}
		return "", ErrAbsent
	}
}
