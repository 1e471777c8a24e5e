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

// A Terminal is a program in a node with somebody typing at it.
type Terminal struct {
	keys *os.File
	stop func()

	mu     sync.Mutex
	unread []byte // guarded by mu
}

// controls are what moves the cursor or sets colours.
var controls = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]|[\r\a]")

// Terminal starts a program inside the node on a terminal of its own.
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
		_ = cmd.Wait() // it was killed, unless it had ended
		_ = keys.Close()
		reading.Wait()
	}
	return t, nil
}

// Type presses keys.
func (t *Terminal) Type(keys string) error {
	_, err := t.keys.WriteString(keys)
	return err
}

// Take returns what was printed since the last time that it succeeded, without control
// sequences, if that matches a pattern.
func (t *Terminal) Take(pattern string) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := controls.ReplaceAllString(string(t.unread), "")
	if ok, err := regexp.MatchString(pattern, text); !ok {
		return "", errors.Join(err, fmt.Errorf("no %q on the terminal:\n%s", pattern, text))
	}
	t.unread = nil
	return text, nil
}

// Close ends the program.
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
