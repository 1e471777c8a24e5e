// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package runner

import (
	"slices"

	"github.com/quorate/quorate/agents/exec"
)

// fencingMark is an environment entry that marks a fence agent as running on the controller's request. The entry is not
// set when a fence agent runs as a resource operation, such as a monitor.
const fencingMark = "QUORATE_FENCING=1"

// FenceEnv returns the environment entries for a fence agent that runs on behalf of the controller. The entries
// make it possible to find and kill the agent when this executor exits.
func (e *Executor) FenceEnv() []string { return []string{e.envMark(e.boot), e.nodeMark, fencingMark} }

// EndFencing kills the fence agents that are running for the controller. The controller
// then retries the fencing with the next executor. If an agent were left running, it could
// power off a node that has already rejoined. The agents of an earlier executor are killed
// too, even if the journal has been lost.
func (e *Executor) EndFencing() {
	for _, p := range exec.FindMarked(e.nodeMark, isFencing) {
		if exec.IsOwn(p) {
			exec.KillLeftOver(p)
		}
	}
}

func isFencing(_, env []string) bool { return slices.Contains(env, fencingMark) }
