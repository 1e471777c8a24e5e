// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package service

import (
	"context"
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
}

// New returns a Class that delegates to lsb and systemd.
func New(lsb Scripts, systemd Manager) *Class { return &Class{lsb: lsb, systemd: systemd} }

func (c *Class) classFor(name string) Manager {
	if c.lsb.Has(name) {
		return c.lsb
	}
	return c.systemd
}

// Run runs an action of a service.
func (c *Class) Run(ctx context.Context, req agents.Request) agents.Result {
	return c.classFor(req.Type).Run(ctx, req)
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
