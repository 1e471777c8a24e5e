// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/agents"
)

// The code in this file lets a program keep running after the process that called [Runner.Run] has exited. See the
// Handover field of [agents.Subreaper].

// ErrCallerExits is a context cancellation cause. A process that is about to exit uses this cause to cancel its
// [Runner.Run] calls. For a command with a handover file, Run then reports a cancellation but leaves the program
// running. A command without a handover file is canceled as usual.
var ErrCallerExits = errors.New("the caller is exiting")

// A savedOutcome is the content of a handover file.
type savedOutcome struct {
	Path    string
	Args    []string
	Program agents.Process
	Outcome Outcome
}

// saveOutcome writes a handover file, unless the program was canceled or never started. If the file cannot be written,
// the outcome stays unknown and the next caller runs the program again.
func saveOutcome(file string, c Command, program agents.Process, out Outcome) {
	if out.Cancelled || out.Err != nil {
		return
	}
	b, err := json.Marshal(savedOutcome{Path: c.Path, Args: c.Args, Program: program, Outcome: out})
	if err != nil || os.WriteFile(file, b, 0o600) != nil {
		_ = os.Remove(file)
	}
}

// takeSavedOutcome reads and removes the handover file of c. It returns the saved outcome only if the path and the
// arguments in the file match those of c.
func takeSavedOutcome(c Command) (Outcome, bool) {
	b, err := os.ReadFile(c.Subreaper.Handover)
	if err != nil || os.Remove(c.Subreaper.Handover) != nil {
		return Outcome{}, false
	}
	var saved savedOutcome
	if json.Unmarshal(b, &saved) != nil || saved.Path != c.Path || !slices.Equal(saved.Args, c.Args) {
		return Outcome{}, false
	}
	if saved.Outcome.Stuck && c.Started != nil {
		c.Started(saved.Program) // The caller must wait for the stuck process to exit.
	}
	return saved.Outcome, true
}

// IsSupervising reports whether the given subreaper is alive and its program is still running. Once IsSupervising
// has returned false, the subreaper will not write to its handover file.
func IsSupervising(subreaper agents.Process) bool {
	name, _ := os.ReadFile("/proc/" + strconv.Itoa(subreaper.PID) + "/comm")
	return strings.TrimSpace(string(name)) != idleName && IsAlive(subreaper)
}

// CancelRun makes a subreaper kill the program that it is running.
func CancelRun(subreaper agents.Process) { sendSignal(subreaper, cancelSignal) }
