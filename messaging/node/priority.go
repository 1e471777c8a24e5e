// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"log/slog"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// autogroup is the file that sets the scheduling priority of a process's session.
const autogroup = "/proc/self/autogroup"

// RaisePriority sets the nice value of all threads of the daemon. New threads inherit the
// value. The daemon needs a high priority, because the token times out if any member is
// not scheduled in time.
//
// If the daemon runs in its own session, RaisePriority also raises the priority of that session. This step is
// needed with autogroup scheduling, where the kernel compares nice values only within a session. Without the step,
// a busy loop in another session would get as much CPU time as the daemon.
func RaisePriority(log *slog.Logger, niceness int) {
	tasks, err := os.ReadDir("/proc/self/task")
	if err != nil {
		return
	}
	for _, t := range tasks {
		id, err := strconv.Atoi(t.Name())
		if err != nil {
			continue
		}
		if err := unix.Setpriority(unix.PRIO_PROCESS, id, niceness); err != nil {
			log.Debug("cannot raise the scheduling priority of the daemon", "error", err)
			return
		}
	}
	if sid, err := unix.Getsid(0); err != nil || sid != os.Getpid() {
		return // the session is shared, for example with an administrator's shell
	}
	if err := os.WriteFile(autogroup, []byte(strconv.Itoa(niceness)), 0); err != nil && !os.IsNotExist(err) {
		log.Debug("cannot raise the scheduling priority of the daemon's session", "error", err)
	}
}
