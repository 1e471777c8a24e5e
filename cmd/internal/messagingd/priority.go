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

// setPriority sets all threads to the priority that corosync.conf requests, because the
// Totem protocol depends on timely packets. Every thread needs the priority, since any stalled
// thread of the Go runtime can delay a packet. New threads inherit it. If real-time scheduling
// is denied, setPriority sets the nice value instead.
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
