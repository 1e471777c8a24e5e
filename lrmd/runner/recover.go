// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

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

// markOfNode returns an environment entry that is derived from the journal directory dir. Every executor that uses this
// directory sets the entry for its child processes. The entry makes it possible to find those processes even if the
// journal is empty because the file system was full. The path alone does not identify the directory, because an
// executor in a container might use the same path for a different directory. The entry therefore also has the
// directory's device and inode numbers.
func markOfNode(dir string) string {
	var st syscall.Stat_t
	_ = syscall.Stat(dir, &st) // This should not fail, because the journal has just been opened in this directory.
	return fmt.Sprintf("QUORATE_JOURNAL=%d:%d:%s", st.Dev, st.Ino, dir)
}

// killLeftOvers kills the agents that a crashed executor left running, including agents that had been started but not
// yet recorded in the journal. It does not kill services that the agents started. It also spares an agent if this
// executor takes over the agent's stop, promotion or demotion; see [Executor.isHandedOver].
//
// The agents are killed in parallel, so that the waits for several unkillable agents do not add up. Startup must be
// quick, because the controller cannot feed the watchdog until the executor has started.
func (e *Executor) killLeftOvers(old journal.State) {
	if old.Boot == "" {
		return
	}
	mark := e.envMark(old.Boot)
	origins := findAgents(old, mark)
	maps.Copy(origins, old.Origins)
	left := slices.AppendSeq(slices.Clone(old.Running), maps.Keys(origins))
	slices.SortFunc(left, func(a, b agents.Process) int { return cmp.Compare(a.PID, b.PID) })
	left = slices.Compact(left)
	var kills sync.WaitGroup
	for _, p := range left {
		origin, known := origins[p]
		if !known {
			origin.Changes = old.Unsettled()
			origins[p] = origin
		}
		if known && slices.ContainsFunc(origin.Changes, e.isHandedOver) {
			continue
		}
		// An agent usually dies of SIGPIPE when the executor crashes, but the agent's children could still complete the
		// operation. Kill the children only if the journal shows that the operation is unfinished, because the children
		// of a finished start might be the service itself. If the journal has lost a record, an operation can wrongly
		// appear unfinished, so no children are killed.
		interrupted := origin.Run != 0 && len(origin.Changes) > 0 && !old.Gap
		kills.Go(func() {
			if exec.KillLeftOver(p) || interrupted && exec.KillOrphans(p, mark) {
				e.cfg.Log.Warn("killed an agent that the previous executor left running", "pid", p.PID)
			}
		})
	}
	kills.Wait()
	for _, p := range left {
		if exec.GroupSurvives(p) {
			e.blockLeftOver(p, origins[p].Changes)
		}
	}
	if n := len(old.Once); n > 0 {
		e.cfg.Log.Warn("operations were lost when the previous executor stopped", "count", n)
	}
}

// findAgents searches the process table for the agents of the previous executor. The search is needed
// because the journal does not record agents that are fencing a node, and may have missed agents that were
// started just before the crash.
func findAgents(old journal.State, mark string) map[agents.Process]journal.Origin {
	ops := slices.Concat(old.Once, old.Recurring, old.Unfinished)
	var accepted []journal.Origin
	found := exec.FindMarked(mark, func(args, env []string) bool {
		origin, ok := originOf(ops, args, env)
		if ok {
			accepted = append(accepted, origin)
		}
		return ok
	})
	origins := map[agents.Process]journal.Origin{}
	for i, p := range found {
		origins[p] = accepted[i]
	}
	return origins
}

// originOf uses a process's arguments and environment to determine which resources the process might change. The
// boolean result is true in two cases: the process is a fence agent that is fencing a node, or the process is the agent
// of one of the given operations.
func originOf(ops []queue.Pending, args, env []string) (origin journal.Origin, ok bool) {
	if isFencing(args, env) {
		return origin, true
	}
	for _, p := range ops {
		if isAgentOf(p.Op, args, env) {
			origin.Changes, ok = append(origin.Changes, changedBy(p.Op)...), true
		}
	}
	return origin, ok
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
