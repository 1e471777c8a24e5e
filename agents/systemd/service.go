// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"slices"
	"time"
)

// A service holds selected properties of a systemd service unit. The properties show whether the stop commands
// (ExecStop= and ExecStopPost=) are the only way to stop the service.
type service struct {
	activated      uint64 // ActiveEnterTimestampMonotonic, which identifies an activation
	script         string // the init script from which the unit was generated, or ""
	main           mainProcess
	oneshot        bool
	remains        bool // RemainAfterExit=yes
	hasStopCommand bool
	// hasDaemon is set if the service has or had a daemon. The field is computed only for an active service that can
	// stay active without a daemon.
	hasDaemon bool
	// hasProcess is set if the service is active, and its main process is running. If systemd knows no main process, any
	// process counts.
	hasProcess bool
	// hasExited is set if systemd reports the service as active although the service's daemon
	// is known to have ended.
	//
	// hidesExit is set if the service still has a process, but systemd would not report it if the daemon died. systemd
	// would mistake the daemon's exit for the normal end of a setup command.
	hasExited, hidesExit bool
	hasLostMain          bool // the main process has ended, but systemd has not noticed
	isHalfStarted        bool // the start is still in progress, or has failed
	ranOutOfMemory       bool // the service has failed because the out-of-memory killer chose one of its processes
	// stopUnproven is set if it is uncertain whether the service has really stopped. The field is set if the service
	// entered the state "failed" after a successful start, and there is no evidence that its stop commands succeeded.
	stopUnproven bool
	// stopFailed is set if the service is in the state "failed" and its stop commands are known to have failed during
	// the latest stop. That knowledge comes from systemd's signals. Unlike stopUnproven, the field stays set if a later
	// start fails or the unit file is lost.
	stopFailed bool
	// execStopFailed is like stopFailed, but is not set if only the daemon has exited with an error while ExecStop= ran.
	execStopFailed bool
}

// maxSetupTime is how long a process can run and still count as a setup command rather than a daemon.
const maxSetupTime = time.Minute

// These codes say how a process has ended. They are CLD_EXITED and CLD_KILLED.
const exited, killed int32 = 1, 2

// readService fills in u.service. The argument properties holds the properties of the named unit.
func (c *connection) readService(ctx context.Context, name string, properties map[string]any, u *unit) error {
	s := &u.service
	if source, _ := properties["SourcePath"].(string); filepath.Base(filepath.Dir(source)) == "init.d" {
		s.script = source
	}
	s.isHalfStarted = u.active == "activating" || u.active == "failed" && !hasStarted(properties)
	if filepath.Ext(name) != ".service" || !isActive(*u) && u.active != "failed" {
		return nil
	}
	p, err := c.GetUnitTypePropertiesContext(ctx, name, "Service")
	if err != nil {
		return err
	}
	commands, _ := p["ExecStop"].([][]any)
	postCommands, _ := p["ExecStopPost"].([][]any)
	s.activated, _ = properties["ActiveEnterTimestampMonotonic"].(uint64)
	s.remains, _ = p["RemainAfterExit"].(bool)
	if s.main = mainProcessOf(p); u.sub == "running" {
		s.main, s.hasLostMain = currentMainProcess(p), hasLostMainProcess(p)
	}
	s.oneshot, s.hasStopCommand = p["Type"] == "oneshot", len(commands)+len(postCommands) > 0
	s.hasProcess = isActive(*u) && s.main.isRunning()
	switch {
	case u.active == "failed":
		id, _ := properties["Id"].(string)
		proven := (len(commands) == 0 || c.stops.hasSucceeded(id, s.activated)) && haveSucceeded(postCommands)
		s.stopUnproven, s.stopFailed = !proven && !s.isHalfStarted, c.stops.hasFailed(id, s.activated)
		s.execStopFailed = anyHasFailed(commands) || s.stopFailed && c.stops.progressOf(id).blamesCommand
		s.ranOutOfMemory = p["Result"] == "oom-kill"
		// If the service is run by an init script, systemd does not know which process is the daemon and does not
		// kill the daemon. Any remaining process might therefore be the daemon.
		if s.stopUnproven && s.remains && p["Type"] == "forking" && p["ExecMainPID"] == uint32(0) && len(u.survivors) > 0 {
			u.abandoned = true
		}
	case u.active == "active" && !s.oneshot && (s.remains || u.sub == "exited"):
		processes, err := c.processes(ctx, name)
		isYoung := len(processes) > 0 && p["MainPID"] == uint32(0) && timeSince(s.activated) < maxSetupTime
		s.hasDaemon = showsDaemon(p, len(processes) > 0 && !isYoung)
		s.hasProcess = s.hasProcess || len(processes) > 0 && s.main.pid == 0
		if pidFile, _ := p["PIDFile"].(string); pidFile != "" {
			// The PID file of a service with Type=forking is reliable, because a wrong PID file makes the start
			// fail. A service of another type can start despite a wrong PID file. For those types, also require
			// that no process remains before treating the daemon as exited.
			s.hasExited = u.sub == "exited" && (len(processes) == 0 || p["Type"] == "forking") && !namesLiveProcess(pidFile)
		} else {
			s.hasExited = u.sub == "exited" && len(processes) == 0 && p["ExecMainCode"] == killed
			s.hidesExit = len(processes) > 0 && s.script == ""
		}
		return err
	case u.sub == "running" && s.main.pid == 0:
		s.hasProcess = true // systemd ends this state when the last process exits.
	}
	return nil
}

// These are positions in systemd's description of a command.
const commandMayFail, commandCode, commandStatus = 2, 8, 9

// anyHasFailed reports whether systemd has recorded the failure of one of the given commands; see [haveSucceeded].
func anyHasFailed(commands [][]any) bool {
	return slices.ContainsFunc(commands, func(c []any) bool {
		return len(c) > commandStatus && c[commandCode] != int32(0) && !haveSucceeded([][]any{c})
	})
}

// haveSucceeded reports whether all the given commands have succeeded. The commands come from a property such as
// ExecStopPost. A command that is allowed to fail always counts as successful. Any other command must have a
// recorded exit status of 0. "systemctl daemon-reload" erases the recorded exit statuses, so the result can be
// false after a reload.
func haveSucceeded(commands [][]any) bool {
	for _, c := range commands {
		if len(c) <= commandStatus || c[commandMayFail] != true && (c[commandCode] != exited || c[commandStatus] != int32(0)) {
			return false
		}
	}
	return true
}

// hasStarted reports whether the last attempt to start a unit succeeded. An attempt can fail before the unit
// enters the state "activating", for example if an EnvironmentFile= is missing. To notice such an attempt,
// hasStarted also looks at the time when systemd last checked the unit's conditions. Every attempt begins with
// that check.
func hasStarted(properties map[string]any) bool {
	attempted, _ := properties["ConditionTimestampMonotonic"].(uint64)
	began, _ := properties["InactiveExitTimestampMonotonic"].(uint64)
	started, _ := properties["ActiveEnterTimestampMonotonic"].(uint64)
	return started >= max(attempted, began)
}

// showsDaemon reports whether an active service has or had a daemon, given its properties.
func showsDaemon(p map[string]any, hasLastingProcess bool) bool {
	if pid, _ := p["MainPID"].(uint32); pid != 0 {
		// A service of type simple, exec or idle is active as soon as its main process starts. That process might
		// be only a setup command, so it does not prove that there is a daemon.
		return p["Type"] != "simple" && p["Type"] != "exec" && p["Type"] != "idle"
	}
	began, _ := p["ExecMainStartTimestampMonotonic"].(uint64)
	ended, _ := p["ExecMainExitTimestampMonotonic"].(uint64)
	// A process that was killed counts as a daemon, because a setup command exits by itself.
	wasKilled := p["ExecMainCode"] == killed
	return hasLastingProcess || wasKilled || ended > began+uint64(maxSetupTime/time.Microsecond)
}
