// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package messagingd

import (
	"log/slog"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/realtime"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/node"
)

// setPriority applies the scheduling priority from corosync.conf to all threads, because the Totem protocol needs
// packets to be handled promptly. All threads need this priority, because any stalled thread of the Go runtime can
// delay a packet. New threads inherit the priority. If the kernel denies real-time scheduling, setPriority sets
// the nice value instead.
func setPriority(log *slog.Logger, u conf.Urgency) {
	if u.RealTime > 0 {
		err := realtime.EachThread(func(tid int) error {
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
