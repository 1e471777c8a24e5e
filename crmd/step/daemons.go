// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package step

// A Daemon names one of the local daemons that the controller depends on. There is no Daemon value for the
// messaging daemon, because the other nodes detect a failure of that daemon without the controller's help.
type Daemon string

// The daemons, by the names of their programs.
const (
	CIBDaemon        Daemon = "cibd"
	ExecutorDaemon   Daemon = "lrmd"
	SchedulerDaemon  Daemon = "pengined"
	TransitionDaemon Daemon = "transitiond"
)

// Daemons returns all daemons in alphabetical order.
func Daemons() []Daemon {
	return []Daemon{CIBDaemon, ExecutorDaemon, SchedulerDaemon, TransitionDaemon}
}

// DaemonLost reports that a daemon did not answer a ping. It is dead or hung.
type DaemonLost struct{ Daemon Daemon }

// DaemonBack reports that a daemon answers pings again after a [DaemonLost].
type DaemonBack struct{ Daemon Daemon }

func (DaemonLost) event() {}
func (DaemonBack) event() {}
