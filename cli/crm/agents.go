// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// agentTime is how long an agent may take to describe itself.
const agentTime = 20 * time.Second

// An agentBook knows what the agents on this machine say of themselves. Agents are asked
// when something depends on it, each once.
type agentBook struct {
	paths paths.Tree
	table *classes.Table
	known map[lrmd.Agent]*metadata.Agent
}

func (sh *shell) book() *agentBook {
	if sh.agents == nil {
		sh.agents = &agentBook{paths: sh.io.Paths}
	}
	return sh.agents
}

func (b *agentBook) classes() *classes.Table {
	if b.table == nil {
		b.table = classes.Local(b.paths)
	}
	return b.table
}

// provider finds the provider of an OCF agent that is named by its type alone.
func (b *agentBook) provider(ctx context.Context, typ string) string {
	found, _ := b.classes().Providers(ctx, typ) //nolint:errcheck // without agents all are heartbeat's
	for _, p := range []string{"heartbeat", "pacemaker"} {
		if slices.Contains(found, p) {
			return p
		}
	}
	if len(found) > 0 {
		return found[0]
	}
	return "heartbeat"
}

// about returns what an agent says of itself, nil where it cannot be asked here.
func (b *agentBook) about(ctx context.Context, a lrmd.Agent) *metadata.Agent {
	if m, ok := b.known[a]; ok {
		return m
	}
	ctx, cancel := context.WithTimeout(ctx, agentTime)
	defer cancel()
	if b.known == nil {
		b.known = map[lrmd.Agent]*metadata.Agent{}
	}
	b.known[a] = nil
	text, err := b.classes().Metadata(ctx, a)
	if err != nil {
		return nil
	}
	if m, err := metadata.Parse([]byte(text)); err == nil {
		b.known[a] = &m
	}
	return b.known[a]
}

// agentOf returns the agent of a primitive or a template.
func agentOf(conf *config.Config, e *etree.Element) (lrmd.Agent, bool) {
	if t := document.Get(e, "template"); t != "" {
		o, ok := conf.Find(t)
		if !ok {
			return lrmd.Agent{}, false
		}
		e = o.Element
	}
	a := lrmd.Agent{Class: document.Get(e, "class"), Provider: document.Get(e, "provider"), Type: document.Get(e, "type")}
	return a, a.Type != ""
}

func agentName(a lrmd.Agent) string {
	if a.Provider == "" {
		return a.Class + ":" + a.Type
	}
	return a.Class + ":" + a.Provider + ":" + a.Type
}

// likely is a hint at the agent that was meant.
func (sh *shell) likely(ctx context.Context, a lrmd.Agent) string {
	known, err := sh.book().classes().Agents(ctx, a.Class, a.Provider)
	if err != nil {
		return ""
	}
	w := nearest.Word(a.Type, known)
	if w == "" {
		return ""
	}
	a.Type = w
	return " Did you mean " + agentName(a) + "?"
}
