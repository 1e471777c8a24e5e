// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"context"
	"path/filepath"
	"time"
)

// A service holds the properties of a service unit that show whether the service can be stopped only by running
// its stop commands. The stop commands are those in ExecStop= and ExecStopPost=.
type service struct {
	activated      uint64 // ActiveEnterTimestampMonotonic, which identifies an activation
	script         string // the init script from which the unit was generated, or ""
	main           mainProcess
	oneshot        bool
	remains        bool // RemainAfterExit=yes
	hasStopCommand bool
	hasDaemon      bool // a daemon runs or has run; set only for an active service that can remain without one
	// hasYoungProcess is set if the service has processes but no main process, and became active less than
	// maxSetupTime ago. Those processes might be short-lived helpers.
	hasYoungProcess bool
	// hasExited is set if the service is active, but its daemon is known to have ended. hidesExit is set if the
	// service still has a process, but the exit of a daemon would go unnoticed, because it would look like the
	// normal end of a setup command.
	hasExited, hidesExit bool
	hasLostMain          bool // the main process has ended, but systemd has not noticed
	isHalfStarted        bool // the start is still in progress, or has failed
	ranOutOfMemory       bool // the service has failed because the out-of-memory killer chose one of its processes
	// stopUnproven is set if the service started successfully and is now in the failed state, and there is no
	// evidence that its stop commands succeeded.
	stopUnproven bool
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
	switch {
	case u.active == "failed":
		id, _ := properties["Id"].(string)
		proven := (len(commands) == 0 || c.stops.hasSucceeded(id, s.activated)) && haveSucceeded(postCommands)
		s.stopUnproven = !proven && !s.isHalfStarted
		s.ranOutOfMemory = p["Result"] == "oom-kill"
		// systemd does not know which process is the daemon of an init script, and does not kill that daemon. Any
		// remaining process might therefore be the daemon.
		if s.stopUnproven && s.remains && p["Type"] == "forking" && p["ExecMainPID"] == uint32(0) && len(u.survivors) > 0 {
			u.abandoned = true
		}
	case u.active == "active" && !s.oneshot && (s.remains || u.sub == "exited"):
		processes, err := c.processes(ctx, name)
		isYoung := len(processes) > 0 && p["MainPID"] == uint32(0) && timeSince(s.activated) < maxSetupTime
		s.hasYoungProcess, s.hasDaemon = isYoung, showsDaemon(p, len(processes) > 0 && !isYoung)
		if pidFile, _ := p["PIDFile"].(string); pidFile != "" {
			// A forking service fails to start if its PID file is wrong, so its PID file can be trusted. Other
			// types of service can start with a wrong PID file, so they count as exited only if no process
			// remains.
			s.hasExited = u.sub == "exited" && (len(processes) == 0 || p["Type"] == "forking") && !namesLiveProcess(pidFile)
		} else {
			s.hasExited = u.sub == "exited" && len(processes) == 0 && p["ExecMainCode"] == killed
			s.hidesExit = len(processes) > 0 && s.script == ""
		}
		return err
	}
	return nil
}

// haveSucceeded reports whether all commands in a property such as ExecStopPost have succeeded. A command has
// succeeded if it has exited with status 0 or is allowed to fail. A daemon reload erases the exit statuses, and a
// command that has no exit status does not count as having exited with status 0.
func haveSucceeded(commands [][]any) bool {
	const mayFail, code, status = 2, 8, 9 // positions in systemd's description of a command
	for _, c := range commands {
		if len(c) <= status || c[mayFail] != true && (c[code] != exited || c[status] != int32(0)) {
			return false
		}
	}
	return true
}

// hasStarted reports whether the last attempt to start a unit succeeded. The time of the last attempt is taken in
// part from the check of the unit's conditions, with which every attempt begins. That is necessary because an
// attempt can fail before the unit becomes "activating", for example if an EnvironmentFile= is missing.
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
	wasKilled := p["ExecMainCode"] == killed // A setup command would have exited by itself.
	return hasLastingProcess || wasKilled || ended > began+uint64(maxSetupTime/time.Microsecond)
}
