// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"errors"
	"log/slog"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/node"
)

// prioritize asks for the urgency that the file wants, for all threads: a ring
// is kept alive by being on time, and the runtime's own threads hold it up as
// well as those that carry packets. Threads to come inherit it. Where
// real-time scheduling is refused the greatest priority without has to do.
func prioritize(log *slog.Logger, u conf.Urgency) {
	if u.RealTime > 0 {
		err := eachThread(func(tid int) error {
			return unix.SchedSetAttr(tid, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: uint32(u.RealTime)}, 0)
		})
		if err == nil {
			log.Info("threads have real-time priority", "priority", u.RealTime)
			return
		}
		log.Warn("no real-time scheduling: a busy machine may delay the ring", "error", err,
			"remedy", "start the daemon by its unit, or set system.sched_rr: no")
	}
	node.RaisePriority(log, u.Nice)
}

// maxPasses bounds how often the threads are gone through: some may be made by
// threads whose turn is yet to come.
const maxPasses = 8

// eachThread calls f for all threads, until there are none that it was not
// called for.
func eachThread(f func(tid int) error) error {
	done := map[string]bool{}
	for range maxPasses {
		tasks, err := os.ReadDir("/proc/self/task")
		if err != nil {
			return err
		}
		before := len(done)
		for _, t := range tasks {
			tid, err := strconv.Atoi(t.Name())
			if err != nil || done[t.Name()] {
				continue
			}
			if err := f(tid); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
			done[t.Name()] = true
		}
		if len(done) == before {
			return nil
		}
	}
	return nil
}
