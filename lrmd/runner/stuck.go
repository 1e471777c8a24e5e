// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/lrmd"
)

// stuckPoll is how often the executor checks whether unkillable agents have ended.
const stuckPoll = time.Second

// An agentProcess is the process group of an agent.
type agentProcess struct {
	process agents.Process // zero if unknown; the agent is then assumed to be still running
	changes []string       // the resources that are blocked if the agent survives SIGKILL
}

// changedBy returns the resources that an operation might change. The result must match the resources that
// [queue.Core.Abandon] blocks when the operation's agent cannot be killed.
func changedBy(op lrmd.Op) []string {
	if op.Action == "monitor" {
		return nil
	}
	return []string{op.Resource}
}

// blockLeftOver handles an unkillable agent left by the previous executor. It blocks the
// resources that the agent may still change.
func (e *Executor) blockLeftOver(p agents.Process, resources []string) {
	e.cfg.Log.Error("cannot kill an agent that the previous executor left running; "+
		"blocking operations on the resources that the agent may still change",
		"pid", p.PID, "blocks", resources)
	e.block(p, resources)
}

// The block method prevents operations on the given resources from starting until a process group has exited.
func (e *Executor) block(p agents.Process, resources []string) {
	e.stuck = append(e.stuck, agentProcess{process: p, changes: resources})
	for _, name := range resources {
		e.core.Block(e.cfg.Clock.Now(), name)
	}
}

// reapStuck unblocks the resources whose unkillable agents have finally exited.
func (e *Executor) reapStuck() {
	if len(e.stuck) == 0 {
		return
	}
	surviving := exec.SurvivingGroups()
	var left []agentProcess
	var free []string
	for _, s := range e.stuck {
		if s.process.PID == 0 || surviving[s.process.PID] {
			left = append(left, s)
		} else {
			free = append(free, s.changes...)
		}
	}
	e.stuck = left
	for _, name := range free {
		e.apply(e.core.Unblock(e.cfg.Clock.Now(), name))
	}
	if len(free) > 0 {
		e.rewrite() // Rewrite the journal, because it has no record type for unblocking a resource.
	}
}
