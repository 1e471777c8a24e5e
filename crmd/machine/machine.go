// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package machine

import (
	"time"

	"github.com/quorate/quorate/messaging"
)

// A Report describes one machine. Reports travel between nodes, so the names of the fields are part of the protocol.
type Report struct {
	Node string
	// Failure says why the machine gave no report. If it is set, only Node is valid.
	Failure string

	// Clock is the time on the machine's clock. Asked and Answered enclose that moment on the clock of the machine that
	// requested the report. They are zero in a report about that machine itself.
	Clock, Asked, Answered time.Time

	Silent       []string // the daemons that do not answer on their sockets
	Config       string   // the SHA-256 digest of corosync.conf, in hexadecimal, or "" if the file is unreadable
	Disks        []Disk
	Certificates []Certificate
	// MissingAgents lists the agents that the configuration names and the machine lacks, such as ocf:heartbeat:nginx.
	MissingAgents []string
	Ring          *Ring // nil if messagingd does not answer
	// ReliedOnBy lists the absent nodes that rely on this machine to reset itself, by its watchdog or through SBD.
	ReliedOnBy []string

	AbandonedLockspaces []string // the DLM lockspaces that the kernel has although dlm_controld is not running
	DLMCannotFence      bool     // dlm_controld is running, and lacks the library through which it requests fencing
}

// A Disk is a file system that holds files of the cluster.
type Disk struct {
	Path               string // a directory on the file system
	Size, Free         uint64 // in bytes; Free is the space that an unprivileged daemon may use
	Inodes, FreeInodes uint64 // both are 0 if the file system has no limit
}

// A Certificate is a file with a TLS certificate.
type Certificate struct {
	Path    string
	Expires time.Time
}

// Ring is the state of a machine's messaging daemon.
type Ring struct {
	messaging.Status
	Ports map[int]int       // the UDP port of each link
	Keys  map[string]string // the cmap keys that describe faults, delays and the quorum device
}
