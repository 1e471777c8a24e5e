// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"sync"
	"syscall"

	"github.com/creack/pty"
)

// A Terminal is a pseudo-terminal that runs an interactive program on a node.
type Terminal struct {
	keys *os.File
	stop func()

	mu     sync.Mutex
	unread []byte // guarded by mu
}

// controlSequences matches the control sequences that move the cursor or set colors.
var controlSequences = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]|[\r\a]")

// Terminal starts a program on the node in a new pseudo-terminal.
func (n *Node) Terminal(ctx context.Context, argv ...string) (*Terminal, error) {
	ctx, cancel := context.WithCancel(ctx)
	cmd := n.command(ctx, n.pid(), append([]string{"env", "TERM=xterm"}, argv...))
	keys, err := pty.StartWithAttrs(cmd, &pty.Winsize{Rows: 50, Cols: 400}, &syscall.SysProcAttr{Setsid: true, Setctty: true})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("lab: start %s on a terminal: %w", argv[0], err)
	}
	t := &Terminal{keys: keys}
	var reading sync.WaitGroup
	reading.Go(t.read)
	t.stop = func() {
		cancel()
		_ = cmd.Wait() // an error is expected, because the program was just killed
		_ = keys.Close()
		reading.Wait()
	}
	return t, nil
}

// Type sends keystrokes to the program.
func (t *Terminal) Type(keys string) error {
	_, err := t.keys.WriteString(keys)
	return err
}

// Take checks the unread terminal output against a pattern, ignoring control sequences. On a match,
// it consumes and returns the output. Otherwise it returns an error and consumes nothing.
func (t *Terminal) Take(pattern string) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := controlSequences.ReplaceAllString(string(t.unread), "")
	if ok, err := regexp.MatchString(pattern, text); !ok {
		return "", errors.Join(err, fmt.Errorf("the terminal output does not match %q:\n%s", pattern, text))
	}
	t.unread = nil
	return text, nil
}

// Close kills the program.
func (t *Terminal) Close() { t.stop() }

func (t *Terminal) read() {
	b := make([]byte, 4096)
	for {
		n, err := t.keys.Read(b)
		t.mu.Lock()
		t.unread = append(t.unread, b[:n]...)
		t.mu.Unlock()
		if err != nil {
			return
		}
	}
}
