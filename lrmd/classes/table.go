// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
)

// A Class runs the agents of one standard, such as OCF or systemd.
type Class interface {
	Run(ctx context.Context, req agents.Request) agents.Result
	Metadata(ctx context.Context, provider, typ string) (string, error)
	List(ctx context.Context, provider string) ([]string, error)
}

// A Row pairs a class with the name that the CIB uses for it.
type Row struct {
	Name  string
	Class Class
}

// A Table holds the classes that a node supports, in display order.
type Table struct {
	rows     []Row
	wrappers []Wrapper // from the innermost to the outermost
}

// Of returns a table with the given rows.
func Of(rows ...Row) *Table { return &Table{rows: rows} }

// A Wrapper is a function that is called in place of an agent and returns the result of the request. The Wrapper's last
// argument is a function that runs the real agent.
type Wrapper func(ctx context.Context, req agents.Request, run func() agents.Result) agents.Result

// Wrapped returns a copy of the table that runs all agents through a wrapper.
func (t *Table) Wrapped(wrapper Wrapper) *Table {
	return &Table{rows: t.rows, wrappers: append(slices.Clip(t.wrappers), wrapper)}
}

type wrapped struct {
	Class
	wrapper Wrapper
}

func (w wrapped) Run(ctx context.Context, req agents.Request) agents.Result {
	return w.wrapper(ctx, req, func() agents.Result { return w.Class.Run(ctx, req) })
}

// Class returns the class with the given name.
func (t *Table) Class(name string) (Class, error) {
	i := slices.IndexFunc(t.rows, func(r Row) bool { return r.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("%w: unknown agent class %q", lrmd.ErrNoAgent, name)
	}
	class := t.rows[i].Class
	for _, w := range t.wrappers {
		class = wrapped{class, w}
	}
	return class, nil
}

// Names returns the names of the agent classes that are available on this machine.
func (t *Table) Names(ctx context.Context) []string {
	type available interface {
		Available(ctx context.Context) bool
	}
	var names []string
	for _, r := range t.rows {
		if a, ok := r.Class.(available); !ok || a.Available(ctx) {
			names = append(names, r.Name)
		}
	}
	return names
}

// Providers returns the OCF providers of an agent type, or all providers if typ is "".
func (t *Table) Providers(ctx context.Context, typ string) ([]string, error) {
	type provider interface {
		Providers(ctx context.Context, typ string) ([]string, error)
	}
	for _, r := range t.rows {
		if p, ok := r.Class.(provider); ok {
			return p.Providers(ctx, typ)
		}
	}
	return nil, nil
}

// Agents returns the agent types of a class. For OCF, a non-empty provider restricts the
// list to that provider.
func (t *Table) Agents(ctx context.Context, class, provider string) ([]string, error) {
	c, err := t.Class(class)
	if err != nil {
		return nil, err
	}
	return c.List(ctx, provider)
}

// Metadata returns an agent's metadata as XML.
func (t *Table) Metadata(ctx context.Context, a lrmd.Agent) (string, error) {
	c, err := t.Class(a.Class)
	if err != nil {
		return "", err
	}
	text, err := c.Metadata(ctx, a.Provider, a.Type)
	if err != nil {
		return "", fmt.Errorf("%w: %w", lrmd.ErrNoAgent, err)
	}
	return text, nil
}
