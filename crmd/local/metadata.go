// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// An agent's metadata determines whether a parameter change needs a restart or only a reload. If a resource were
// reloaded when it needs a restart, the service would keep running with its old parameters, and a later stop with
// the new parameters would not find the service. Agents can be upgraded at any time, so the node reads the
// metadata again before each reload and checks that a reload is sufficient.

// metadataInterval limits how often starts and probes make the controller read an agent's metadata again. Without
// this minimum interval, a burst of starts or probes would run the meta-data action once for each operation.
const metadataInterval = 10 * time.Second

// requestMetadata requests the metadata of an operation's agent if it is unknown, or if the operation starts or probes
// a resource.
func (l *machine) requestMetadata(op lrmd.Op) {
	isDue := op.Action == "start" || op.Action == "migrate_from" || op.Action == "monitor" && op.Interval == 0
	if a := l.agent(op.Agent); a.text == "" || isDue && l.Now.Mono >= a.askedAt+metadataInterval {
		l.askForMetadata(op.Agent)
	}
}

func (l *machine) askForMetadata(name lrmd.Agent) {
	if a := l.agent(name); name.Class == "ocf" && !a.asked {
		a.asked, a.askedAt = true, l.Now.Mono
		l.Emit(step.Metadata{On: l.on, Agent: name})
	}
}

// needsRestart reports whether op is a reload that might not apply the parameter change. That is the case if the agent
// does not support reloads, or if a changed parameter requires a restart. The DC can order such a reload after an agent
// upgrade, while the CIB still reflects the metadata of the old agent.
func (l *machine) needsRestart(op lrmd.Op) bool {
	meta := l.agent(op.Agent).meta
	if !op.IsReload() || meta == nil {
		return false
	}
	running, known := l.history.Instance(op.Resource)
	params := lrmd.InstanceParams(op.Params)
	isChanged := func(name string) bool { return params[name] != running.Params[name] }
	return !meta.Reloads || known && slices.ContainsFunc(meta.Restart, isChanged)
}

// requestMetadataOfRestored is called after the history has been restored. It requests the agent metadata for each
// active resource. Results are recorded without waiting for the metadata, because [machine.completeDigests] can add the
// digests later.
func (l *machine) requestMetadataOfRestored() {
	requested := map[lrmd.Agent]bool{}
	for _, r := range l.history.Resources() {
		if a := r.StartedBy; a.Class == "ocf" && !a.IsConnection() && !requested[a] {
			requested[a] = true
			l.Emit(step.Metadata{On: l.on, Agent: a})
		}
	}
}

func (l *machine) agent(name lrmd.Agent) *agent {
	a := l.agents[name]
	if a == nil {
		a = &agent{}
		l.agents[name] = a
	}
	return a
}
