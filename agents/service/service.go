// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package service

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/agents"
)

// A Manager is an agent class to which the service class delegates.
type Manager interface {
	Run(ctx context.Context, req agents.Request) agents.Result
	Metadata(ctx context.Context, provider, name string) (string, error)
	List(ctx context.Context, provider string) ([]string, error)
}

// Scripts is the class of init scripts.
type Scripts interface {
	Manager
	// Has reports whether the named script exists.
	Has(name string) bool
}

// A Class runs services. It is safe for concurrent use.
type Class struct {
	lsb     Scripts
	systemd Manager
	state   string // see WithState
}

// New returns a Class that delegates to lsb and systemd.
func New(lsb Scripts, systemd Manager) *Class { return &Class{lsb: lsb, systemd: systemd} }

// WithState returns a copy of the class that keeps state files in the directory dir. The files record which services
// are running under an init script. If the init script of a running service is removed, the state file makes a stop of
// the service fail. Without the state file, the class would ask systemd to stop the service. systemd does not know the
// service's processes, so it would wrongly report success.
func (c *Class) WithState(dir string) *Class {
	return &Class{lsb: c.lsb, systemd: c.systemd, state: dir}
}

func (c *Class) classFor(name string) Manager {
	if c.lsb.Has(name) {
		return c.lsb
	}
	return c.systemd
}

// Run runs an action of a service.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	byScript := c.lsb.Has(req.Type) || req.Action == "stop" && c.needsScript(ctx, req)
	manager := c.systemd
	if byScript {
		manager = c.lsb
	}
	if req.Action == "start" {
		c.record(req.Type, byScript)
	}
	res := manager.Run(ctx, req)
	if res.Status == agents.StatusDone && res.Exit == agents.OK {
		c.record(req.Type, byScript && req.Action != "stop")
	}
	return res
}

// needsScript reports whether a service can be stopped only by its init script. That is the
// case if a state file says that the service is running under the script, and systemd does not
// report the service as active.
func (c *Class) needsScript(ctx context.Context, req agents.Request) bool {
	if _, err := os.Stat(c.recordPath(req.Type)); err != nil {
		return false
	}
	req.Action = "monitor"
	return c.systemd.Run(ctx, req).Exit != agents.OK
}

// record creates a service's state file if the service may be running under its init script, and removes the file
// otherwise. Errors are ignored, because a full disk must not make an action fail.
func (c *Class) record(name string, byScript bool) {
	switch path := c.recordPath(name); {
	case path == "":
	case byScript:
		_ = os.MkdirAll(c.state, 0o700)
		_ = os.WriteFile(path, nil, 0o600)
	default:
		_ = os.Remove(path)
	}
}

// recordPath returns the path of a service's state file. It returns "" if the class has no state directory or the
// name is not a valid file name.
func (c *Class) recordPath(name string) string {
	if c.state == "" || !agents.ValidName(name) {
		return ""
	}
	return filepath.Join(c.state, name)
}

// Metadata returns the metadata of a service.
func (c *Class) Metadata(ctx context.Context, provider, name string) (string, error) {
	return c.classFor(name).Metadata(ctx, provider, name)
}

// List returns the names of the init scripts, followed by those of the systemd units.
func (c *Class) List(ctx context.Context, _ string) ([]string, error) {
	names, err := c.lsb.List(ctx, "")
	if err != nil {
		return nil, err
	}
	units, err := c.systemd.List(ctx, "")
	if err != nil {
		return names, nil //nolint:nilerr // without systemd, list only the scripts
	}
	for _, u := range units {
		if !slices.Contains(names, u) {
			names = append(names, u)
		}
	}
	return names, nil
}
