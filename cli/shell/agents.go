// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
)

// An agentCache holds the metadata of the agents on this machine. Each agent is queried at most
// once, when its metadata is first needed.
type agentCache struct {
	paths paths.Tree
	table *classes.Table
	known map[lrmd.Agent]*metadata.Agent
}

func (sh *shell) cachedAgents() *agentCache {
	if sh.agents == nil {
		sh.agents = &agentCache{paths: sh.io.Paths}
	}
	return sh.agents
}

func (b *agentCache) classes() *classes.Table {
	if b.table == nil {
		b.table = classes.Local(b.paths)
	}
	return b.table
}

// provider returns the provider of an OCF agent for which the user gave only the type.
func (b *agentCache) provider(ctx context.Context, typ string) string {
	found, _ := b.classes().Providers(ctx, typ) //nolint:errcheck // if no agent is found, the provider is heartbeat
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

// metadataOf returns an agent's metadata, or nil if it is not available on this machine.
func (b *agentCache) metadataOf(ctx context.Context, a lrmd.Agent) *metadata.Agent {
	if m, ok := b.known[a]; ok {
		return m
	}
	if b.known == nil {
		b.known = map[lrmd.Agent]*metadata.Agent{}
	}
	b.known[a] = check.NewMachine(ctx, b.classes(), nil).Describe(a)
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
