// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/journal"
	"github.com/quorate/quorate/lrmd/queue"
)

// kernelBoot returns the kernel's boot ID.
func kernelBoot() string {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(b))
}

// envMark returns the environment entry that tags an executor's child processes.
// The argument identifies the executor process (see Boot in [lrmd.Snapshot]).
func (e *Executor) envMark(boot string) string { return "QUORATE_EXECUTOR=" + boot }

// killLeftOvers kills the agents that a crashed executor left running, including agents
// that had been started but not yet recorded in the journal. It does not kill services
// that the agents started.
func (e *Executor) killLeftOvers(old journal.State) {
	if old.Boot == "" {
		return
	}
	left := slices.Concat(old.Running, exec.FindMarked(e.envMark(old.Boot), func(args, env []string) bool {
		return isFencing(args, env) || isAgentOfAny(slices.Concat(old.Once, old.Recurring, old.Unfinished), args, env)
	}))
	slices.SortFunc(left, func(a, b agents.Process) int { return cmp.Compare(a.PID, b.PID) })
	for _, p := range slices.Compact(left) {
		if exec.KillLeftOver(p) {
			e.cfg.Log.Warn("killed an agent that the previous executor left running", "pid", p.PID)
		}
		if exec.GroupSurvives(p) {
			e.blockLeftOver(p, old.Unsettled())
		}
	}
	if n := len(old.Once); n > 0 {
		e.cfg.Log.Warn("operations were lost when the previous executor stopped", "count", n)
	}
}

// isAgentOfAny reports whether a process with the given arguments and environment is
// running the agent for any of the operations.
func isAgentOfAny(ops []queue.Pending, args, env []string) bool {
	return slices.ContainsFunc(ops, func(p queue.Pending) bool { return isAgentOf(p.Op, args, env) })
}

// isAgentOf reports whether a process is running the agent for op. The program name must
// be the agent type, and the last argument must be the action. An interpreter or the
// quorate command may precede the program name.
//
// An agent may start its own executable as a daemon. That daemon has different arguments,
// so it does not match.
func isAgentOf(op lrmd.Op, args, env []string) bool {
	const maxBefore = 3 // as in "/bin/sh -e AGENT" or "quorate ocf AGENT"
	named := slices.ContainsFunc(args[:min(len(args), maxBefore)], func(a string) bool { return filepath.Base(a) == op.Agent.Type })
	if !named {
		return false
	}
	last := args[len(args)-1]
	switch op.Agent.Class {
	case "stonith":
		return true
	case "ocf":
		return last == op.Action && slices.Contains(env, "OCF_RESOURCE_INSTANCE="+op.Resource)
	}
	return last == op.Action || op.Action == "monitor" && last == "status"
}
