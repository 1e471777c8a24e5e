// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// stuckPoll is how often the executor checks whether unkillable agents have ended.
const stuckPoll = time.Second

// A stuckAgent is a process group that survived SIGKILL.
type stuckAgent struct {
	process agents.Process // zero if unknown; the agent then never counts as exited
	blocks  []string       // names of the blocked resources
}

// abandon ends a run whose agent could not be killed. That agent must be the last element
// of e.stuck.
func (e *Executor) abandon(s queue.Start, res lrmd.Result) []queue.Output {
	blocked, out := e.core.Abandon(e.cfg.Clock.Now(), s.Run, res)
	if blocked {
		e.stuck[len(e.stuck)-1].blocks = []string{s.Op.Resource}
	}
	return out
}

// blockLeftOver handles an unkillable agent left by the previous executor. It blocks the
// resources that the agent may still change.
func (e *Executor) blockLeftOver(p agents.Process, resources []string) {
	e.cfg.Log.Error("an agent of the previous executor cannot be killed", "pid", p.PID, "blocks", resources)
	e.stuck = append(e.stuck, stuckAgent{process: p, blocks: resources})
	for _, name := range resources {
		e.core.Block(e.cfg.Clock.Now(), name)
	}
}

// reapStuck unblocks the resources whose unkillable agents have finally exited.
func (e *Executor) reapStuck() {
	var left []stuckAgent
	var free []string
	for _, s := range e.stuck {
		if s.process.PID == 0 || exec.GroupSurvives(s.process) {
			left = append(left, s)
		} else {
			free = append(free, s.blocks...)
		}
	}
	e.stuck = left
	for _, name := range free {
		e.apply(e.core.Unblock(e.cfg.Clock.Now(), name))
	}
	if len(free) > 0 {
		e.rewrite() // the journal has no record for the end of a block
	}
}

func (e *Executor) stuckProcesses() []agents.Process {
	var list []agents.Process
	for _, s := range e.stuck {
		list = append(list, s.process)
	}
	return list
}
