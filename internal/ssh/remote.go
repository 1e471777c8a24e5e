// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ssh

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/quote"
)

// Default is the default remote shell command. It never prompts for a password, because the user
// could not tell which of several nodes is asking.
const Default = "ssh -T -o BatchMode=yes -o ConnectTimeout=10"

// A Shell runs commands on other machines.
type Shell struct {
	Command string // the command and its options, separated by spaces; "" means Default
	User    string // the remote user; "" means the current user
	// Stderr, if not nil, receives a copy of the commands' standard error.
	Stderr io.Writer
}

// maxStderr limits how much of a command's standard error is kept.
const maxStderr = 4 << 10

// Run runs a command on a node. If the command fails, the error includes the last line of its
// standard error.
func (s Shell) Run(ctx context.Context, node string, in io.Reader, out io.Writer, argv ...string) error {
	if node == "" || strings.HasPrefix(node, "-") {
		return fmt.Errorf("remote: %q is not a valid node name", node)
	}
	command := strings.Fields(s.Command)
	if len(command) == 0 {
		command = strings.Fields(Default)
	}
	if s.User != "" {
		command = append(command, "-l", s.User)
	}
	words := make([]string, len(argv))
	for i, a := range argv {
		words[i] = quote.Shell(a)
	}
	//nolint:gosec // runs the remote shell that the user chose
	cmd := exec.CommandContext(ctx, command[0], append(command[1:], node, "--", strings.Join(words, " "))...)
	return s.runCommand(cmd, node, in, out)
}

// runCommand runs a prepared command and prefixes any error with the node's name.
func (s Shell) runCommand(cmd *exec.Cmd, node string, in io.Reader, out io.Writer) error {
	cmd.WaitDelay = time.Second
	var stderr tail
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &stderr
	if s.Stderr != nil {
		cmd.Stderr = io.MultiWriter(&stderr, s.Stderr)
	}
	err := cmd.Run()
	if err == nil {
		return nil
	}
	if lastLine := stderr.err(); lastLine != nil {
		return fmt.Errorf("%s: %w (%w)", node, lastLine, err)
	}
	return fmt.Errorf("%s: %w", node, err)
}

// A tail is a writer that keeps only the last bytes written to it.
type tail struct{ b []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.b = append(t.b, p...)
	t.b = t.b[max(0, len(t.b)-maxStderr):]
	return len(p), nil
}

func (t *tail) err() error {
	lines := bytes.Split(bytes.TrimSpace(t.b), []byte("\n"))
	if last := lines[len(lines)-1]; len(last) > 0 {
		return errors.New(quote.Line(string(last)))
	}
	return nil
}
