// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ssh

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// defaultTimeout limits a command whose context has no deadline.
	defaultTimeout = 2 * time.Minute
	// maxOutput bounds the output that is held in memory, in bytes.
	maxOutput = 64 << 20
	// maxParallel limits how many nodes run a command at the same time.
	maxParallel = 32

	exitNoFile      = 66
	exitUnreachable = 255 // the exit code when ssh itself fails
)

// A Fleet runs commands and accesses files on any node. It uses ssh for all nodes except the local
// one. File paths are relative to each node's QUORATE_ROOT.
type Fleet struct {
	Shell Shell
	Self  string // this node's name
	Root  string // this node's QUORATE_ROOT
}

// Run runs a command on a node.
func (f Fleet) Run(ctx context.Context, node string, in io.Reader, out io.Writer, argv ...string) error {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultTimeout)
		defer cancel()
	}
	var err error
	if node == f.Self {
		cmd := exec.CommandContext(ctx, argv[0], argv[1:]...) //nolint:gosec // runs the command that the administrator requested
		// Clear CIB_shadow, so that a local command works on the live cluster just as a command run through ssh does.
		cmd.Env = append(os.Environ(), "QUORATE_ROOT="+f.Root, "CIB_shadow=")
		err = f.Shell.runCommand(cmd, node, in, out)
	} else if err = f.Shell.Run(ctx, node, in, out, argv...); exitCode(err) == exitUnreachable {
		return fmt.Errorf("%w; \"ssh %s\" must work without prompting; see ssh-copy-id(1)", err, node)
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%s: %s: %w", node, argv[0], ctx.Err())
	}
	return err
}

// Output runs a command on a node and returns its standard output, even if the command fails.
func (f Fleet) Output(ctx context.Context, node string, argv ...string) (string, error) {
	var out boundedBuffer
	err := f.Run(ctx, node, nil, &out, argv...)
	if out.full {
		err = fmt.Errorf("%s: the command printed more than %d MiB of output", node, maxOutput>>20)
	}
	return out.text.String(), err
}

// Script returns the command line that runs a shell script. The arguments become $1, $2 and so on,
// and are never interpreted as code.
func Script(text string, args ...string) []string {
	return append([]string{"sh", "-ec", text, "sh"}, args...)
}

// ReadFile returns the content of a file on a node. If the file does not exist, the error wraps
// [fs.ErrNotExist].
func (f Fleet) ReadFile(ctx context.Context, node, path string) (string, error) {
	text, err := f.Output(ctx, node, Script(`f=$QUORATE_ROOT$1; [ -e "$f" ] || exit "$2"; cat "$f"`, path, fmt.Sprint(exitNoFile))...)
	if exitCode(err) == exitNoFile {
		return "", fmt.Errorf("%s: %s: %w", node, path, fs.ErrNotExist)
	}
	return text, err
}

// writeScript is a shell script that writes its standard input to a file. It verifies that the
// expected number of bytes arrived, because a lost connection looks like a normal end of input.
const writeScript = `f=$(realpath -m "$QUORATE_ROOT$1")
mkdir -p "${f%/*}/"
t=$(mktemp "$f.XXXXXX")
trap 'rm -f "$t"' EXIT
cat >"$t"
[ "$(wc -c <"$t")" -eq "$3" ] || { echo "$1 arrived incomplete" >&2; exit 1; }
[ ! -e "$f" ] || chown --reference="$f" "$t"
chmod "$2" "$t"
sync "$t"
mv -fT "$t" "$f"`

// WriteFile atomically replaces a file on a node. An existing file keeps its owner.
func (f Fleet) WriteFile(ctx context.Context, node, path, text string, mode fs.FileMode) error {
	return f.Run(ctx, node, strings.NewReader(text), nil,
		Script(writeScript, path, fmt.Sprintf("%o", mode.Perm()), fmt.Sprint(len(text)))...)
}

// Each calls the given function for all nodes concurrently, and returns the errors in the
// order of the nodes.
func Each(nodes []string, do func(i int, node string) error) error {
	var g errgroup.Group
	g.SetLimit(maxParallel)
	errs := make([]error, len(nodes))
	for i, node := range nodes {
		g.Go(func() error {
			errs[i] = do(i, node)
			return nil
		})
	}
	_ = g.Wait() // Each goroutine stores its error in errs instead of returning it.
	return errors.Join(errs...)
}

func exitCode(err error) int {
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		return e.ExitCode()
	}
	return 0
}

// boundedBuffer is a buffer that holds at most maxOutput bytes.
type boundedBuffer struct {
	text bytes.Buffer
	full bool
}

func (b *boundedBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxOutput {
		b.full = true
		return 0, bytes.ErrTooLarge
	}
	return b.text.Write(p)
}
