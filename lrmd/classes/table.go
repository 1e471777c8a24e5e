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

// A Class runs the agents of one standard.
type Class interface {
	Run(ctx context.Context, req agents.Request) agents.Result
	Metadata(ctx context.Context, provider, typ string) (string, error)
	List(ctx context.Context, provider string) ([]string, error)
}

// A Row is a class with its name in the CIB.
type Row struct {
	Name  string
	Class Class
}

// A Table is the classes that a node has, in the order in which they are shown.
type Table struct{ rows []Row }

// Of returns a table of these rows.
func Of(rows ...Row) *Table { return &Table{rows} }

// Gated returns a table whose classes call gate before each run; an error cancels the run.
// It is for running agents only.
func (t *Table) Gated(gate func(context.Context, agents.Request) error) *Table {
	rows := slices.Clone(t.rows)
	for i, r := range rows {
		rows[i].Class = gated{r.Class, gate}
	}
	return Of(rows...)
}

type gated struct {
	Class
	gate func(context.Context, agents.Request) error
}

func (g gated) Run(ctx context.Context, req agents.Request) agents.Result {
	if err := g.gate(ctx, req); err != nil {
		return agents.Failed(agents.GenericError, agents.StatusCancelled, "%v", err)
	}
	return g.Class.Run(ctx, req)
}

// Class returns the class of that name.
func (t *Table) Class(name string) (Class, error) {
	i := slices.IndexFunc(t.rows, func(r Row) bool { return r.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("%w: no class is called %q", lrmd.ErrNoAgent, name)
	}
	return t.rows[i].Class, nil
}

// Names lists the classes that work on this machine. One that can tell that it does
// not is left out.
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

// Providers lists the OCF providers of a type of agent, or all if it is "".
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

// Agents lists the types of agents of a class and, for OCF, a provider; "" is all.
func (t *Table) Agents(ctx context.Context, class, provider string) ([]string, error) {
	c, err := t.Class(class)
	if err != nil {
		return nil, err
	}
	return c.List(ctx, provider)
}

// Metadata returns an agent's metadata, XML text.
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
