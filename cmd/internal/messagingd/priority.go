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

// setPriority sets all threads to the priority that corosync.conf requests, because the
// Totem protocol depends on timely packets. Every thread needs the priority, since any stalled
// thread of the Go runtime can delay a packet. New threads inherit it. If real-time scheduling
// is denied, setPriority sets the nice value instead.
func setPriority(log *slog.Logger, u conf.Urgency) {
	if u.RealTime > 0 {
		err := eachThread(func(tid int) error {
			return unix.SchedSetAttr(tid, &unix.SchedAttr{
				Size:     unix.SizeofSchedAttr,
				Policy:   unix.SCHED_RR,
				Priority: uint32(u.RealTime),
			}, 0)
		})
		if err == nil {
			log.Info("threads have real-time priority", "priority", u.RealTime)
			return
		}
		log.Warn("cannot enable real-time scheduling; cluster messages may be delayed if the machine is busy", "error", err,
			"remedy", "start the daemon through its systemd unit, or set system.sched_rr: no")
	}
	node.RaisePriority(log, u.Nice)
}

// maxPasses limits the number of scans of the thread list. One scan is not enough, because new
// threads can be created during a scan.
const maxPasses = 8

// eachThread calls f for every thread, rescanning until it finds no new ones.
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
