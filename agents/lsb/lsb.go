// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lsb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/internal/value"
)

// ErrNotFound means that the init script does not exist.
var ErrNotFound = errors.New("lsb: no such init script")

// maxScript is the maximum number of bytes read from a script to generate its metadata.
const maxScript = 256 << 10

// Config specifies where init scripts are installed and how they are run.
type Config struct {
	Dir  string // defaults to /etc/init.d
	Env  []string
	Exec exec.Runner
}

// A Class runs init scripts. It is safe for concurrent use.
type Class struct{ cfg Config }

// New returns a Class with the given configuration.
func New(cfg Config) *Class {
	if cfg.Dir == "" {
		cfg.Dir = "/etc/init.d"
	}
	return &Class{cfg: cfg}
}

// Has reports whether the named script exists. Has also returns true if an I/O error prevents the
// check. The caller then goes on to [Class.Run], and Run reports the error.
func (c *Class) Has(name string) bool {
	_, err := c.find(name)
	return err == nil || !errors.Is(err, ErrNotFound) && !exec.Absent(err)
}

func (c *Class) find(name string) (string, error) {
	if !agents.ValidName(name) {
		return "", ErrNotFound
	}
	return exec.Find([]string{c.cfg.Dir}, name)
}

// Run runs an action of a script. A monitor runs the script's status action.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	path, err := c.find(req.Type)
	switch {
	case errors.Is(err, ErrNotFound):
		return agents.NoSuchName(req.Action, "%v: %q", err, req.Type)
	case err != nil:
		return exec.Missing(filepath.Join(c.cfg.Dir, req.Type), err)
	}
	action, code := req.Action, translateExitCode
	switch req.Action {
	case "monitor", "status":
		action, code = "status", StatusCode
	case "start", "stop", "restart", "reload", "force-reload":
	default:
		return agents.Failed(agents.Unimplemented, agents.StatusDone, "init scripts do not support the action %q", req.Action)
	}
	o := c.cfg.Exec.Run(ctx, exec.Command{
		Path: path, Args: []string{action}, Dir: "/", Env: append(slices.Clone(c.cfg.Env), req.Env...),
		Timeout: req.Timeout, Started: req.Started, Subreaper: req.Subreaper,
	})
	return o.Result("Resource agent", path, req.Timeout, code)
}

// translateExitCode translates the exit code of an action other than status. Codes 0 to 7 have
// the same meaning as in OCF.
func translateExitCode(code int) agents.ExitCode {
	if code < 0 || code > 7 {
		return agents.GenericError
	}
	return agents.ExitCode(code)
}

// StatusCode translates the exit code of the status action to an OCF code.
func StatusCode(code int) agents.ExitCode {
	switch code {
	case 0:
		return agents.OK
	case 1, 2, 3: // dead with a pid file, dead with a lock file, not running
		return agents.NotRunning
	case 150:
		return agents.NotInstalled
	case 151:
		return agents.InsufficientPriv
	}
	return agents.GenericError
}

// Metadata generates metadata from the script's INIT INFO comment block.
func (c *Class) Metadata(_ context.Context, _, name string) (string, error) {
	if !c.Has(name) {
		return "", fmt.Errorf("%w: %s", ErrNotFound, name)
	}
	f, err := os.Open(filepath.Join(c.cfg.Dir, name))
	if err != nil {
		return "", fmt.Errorf("lsb: cannot get the metadata of %s: %w", name, err)
	}
	defer func() { _ = f.Close() }()
	b, err := io.ReadAll(io.LimitReader(f, maxScript))
	if err != nil {
		return "", fmt.Errorf("lsb: cannot get the metadata of %s: %w", name, err)
	}
	return metadata.LSB(name, b), nil
}

// List returns the names of the scripts, sorted.
func (c *Class) List(context.Context, string) ([]string, error) {
	entries, err := os.ReadDir(c.cfg.Dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("lsb: %w", err)
	}
	var names []string
	for _, e := range entries {
		st, err := os.Stat(filepath.Join(c.cfg.Dir, e.Name()))
		if err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0 && value.PlainName(e.Name()) {
			names = append(names, e.Name())
		}
	}
	slices.Sort(names)
	return names, nil
}
