// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
)

// A sensor is an agent that manages no service. As long as the resource is running, each monitor action takes a
// measurement and stores it in node attributes.
type sensor struct {
	// state returns the path of the file that records that the resource is started.
	state func(*Call) string
	// dampen is the default for the agent's "dampen" parameter, which delays attribute updates.
	dampen string
	// prepare validates the parameters and returns the function that takes the
	// measurement.
	prepare func(*Call) (measurement, error)
	// attributeToDelete returns the name of the node attribute to delete when the resource
	// stops. If the function is nil, the attributes keep their last values.
	attributeToDelete func(*Call) string
}

type measurement func(context.Context) (attributes map[string]string, err error)

func (s sensor) actions() map[string]action {
	return map[string]action{"start": s.start, "stop": s.stop, "monitor": s.monitor, "reload-agent": s.update, "validate-all": s.validate}
}

func (s sensor) validate(_ context.Context, c *Call) agents.ExitCode {
	if _, err := s.prepare(c); err != nil {
		return c.fail(agents.NotConfigured, "%v", err)
	}
	return agents.OK
}

func (s sensor) start(ctx context.Context, c *Call) agents.ExitCode {
	if rc := s.update(ctx, c); rc != agents.OK {
		return rc
	}
	if err := writeFile(s.state(c), []byte("0\n")); err != nil {
		return c.fail(agents.GenericError, "cannot write the state file: %v", err)
	}
	return agents.OK
}

func (s sensor) stop(ctx context.Context, c *Call) agents.ExitCode {
	if s.attributeToDelete != nil {
		c.tryUpdateAttribute(ctx, "-D", "-n", s.attributeToDelete(c))
	}
	return c.removeStateFile(s.state(c))
}

func (s sensor) monitor(ctx context.Context, c *Call) agents.ExitCode {
	if there, rc := c.stateFileExists(s.state(c)); !there {
		return cmp.Or(rc, agents.NotRunning)
	}
	return s.update(ctx, c)
}

func (s sensor) update(ctx context.Context, c *Call) agents.ExitCode {
	measure, err := s.prepare(c)
	if err != nil {
		return c.fail(agents.NotConfigured, "%v", err)
	}
	values, err := measure(ctx)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, osexec.ErrNotFound) {
		return c.fail(agents.NotInstalled, "%v", err)
	} else if err != nil {
		return c.fail(agents.GenericError, "%v", err)
	}
	set := "-B" // also set the dampening, which may have changed
	if c.action == "monitor" {
		set = "-U"
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		dampen := c.param("dampen", c.param("delay", s.dampen))
		if _, err := c.attrdUpdater(ctx, "-n", name, set, values[name], "-d", dampen); err != nil {
			return c.fail(agents.GenericError, "%s: %v", name, err)
		}
	}
	return agents.OK
}

const (
	// exitDisconnected is the exit code of attrd_updater if it cannot reach the CIB daemon.
	exitDisconnected = 102
	reconnectEvery   = 250 * time.Millisecond
)

// attrdUpdater runs attrd_updater and returns its output. If the CIB daemon is unreachable, it retries for
// up to half of the action's timeout, so that a restart of that daemon does not make the resource fail.
func (c *Call) attrdUpdater(ctx context.Context, args ...string) (string, error) {
	ms, _ := c.intParam("CRM_meta_timeout", 0)
	for began := time.Now(); ; {
		out, err := runAttrdUpdater(ctx, args...)
		exit, ok := errors.AsType[*osexec.ExitError](err)
		if !ok || exit.ExitCode() != exitDisconnected || time.Since(began) >= time.Duration(ms)*time.Millisecond/2 {
			return out, err
		}
		select {
		case <-time.After(reconnectEvery):
		case <-ctx.Done():
			return out, err
		}
	}
}

func runAttrdUpdater(ctx context.Context, args ...string) (string, error) {
	out, err := runCommand(ctx, "attrd_updater", args...)
	if err != nil {
		return "", fmt.Errorf("attrd_updater: %w: %s", err, out)
	}
	return out, nil
}

// stateFileFunc returns a function that reads the state file's path from the given parameter.
// The default path is the same as in Pacemaker, so that a resource started under Pacemaker
// is still recognized as running.
func stateFileFunc(param, format string) func(*Call) string {
	return func(c *Call) string {
		name := fmt.Sprintf(format, c.instance())
		return c.param(param, filepath.Join(cmp.Or(c.Getenv("HA_RSCTMP"), "/run"), name))
	}
}
