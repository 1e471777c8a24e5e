// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remote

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

// Default is the command where the user names none. It asks for no password: nobody
// could tell which of several nodes wants it.
const Default = "ssh -T -o BatchMode=yes -o ConnectTimeout=10"

// A Shell runs commands on other machines.
type Shell struct {
	Command string // with options, parted by blanks; "" is Default
	User    string // "" is the caller's
	// Stderr also gets what commands write to their standard error; it may be nil.
	Stderr io.Writer
}

// maxComplaint bounds what is kept of a command's complaints.
const maxComplaint = 4 << 10

// Run carries out a command on a node. The error has the last line that it complained with.
func (s Shell) Run(ctx context.Context, node string, in io.Reader, out io.Writer, argv ...string) error {
	if node == "" || strings.HasPrefix(node, "-") {
		return fmt.Errorf("remote: %q is no name of a node", node)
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
	cmd := exec.CommandContext(ctx, command[0], append(command[1:], node, "--", strings.Join(words, " "))...) //nolint:gosec // the user's own command
	return s.finish(cmd, node, in, out)
}

// finish runs a prepared command on behalf of a node.
func (s Shell) finish(cmd *exec.Cmd, node string, in io.Reader, out io.Writer) error {
	cmd.WaitDelay = time.Second
	var complaint tail
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &complaint
	if s.Stderr != nil {
		cmd.Stderr = io.MultiWriter(&complaint, s.Stderr)
	}
	err := cmd.Run()
	if err == nil {
		return nil
	}
	if said := complaint.err(); said != nil {
		return fmt.Errorf("%s: %w (%w)", node, said, err)
	}
	return fmt.Errorf("%s: %w", node, err)
}

// tail keeps the end of what is written to it.
type tail struct{ b []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.b = append(t.b, p...)
	t.b = t.b[max(0, len(t.b)-maxComplaint):]
	return len(p), nil
}

func (t *tail) err() error {
	lines := bytes.Split(bytes.TrimSpace(t.b), []byte("\n"))
	if last := lines[len(lines)-1]; len(last) > 0 {
		return errors.New(quote.Line(string(last)))
	}
	return nil
}
