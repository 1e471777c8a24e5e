// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package paths

import (
	"os"
	"path/filepath"
)

// A Tree tells where the files of a node are. Root relocates all of them, so
// that several nodes can run on one machine; "" is the machine itself.
type Tree struct {
	Root string
}

// RootVariable is the environment variable that sets Root where no flag does.
const RootVariable = "QUORATE_ROOT"

// Abs puts an absolute path of the machine under the node's root.
func (p Tree) Abs(path string) string {
	if p.Root == "" {
		return path
	}
	return filepath.Join(p.Root, path)
}

// CorosyncConf is the configuration of the messaging layer.
func (p Tree) CorosyncConf() string { return p.Abs("/etc/corosync/corosync.conf") }

// Authkey is the secret of the ring.
func (p Tree) Authkey() string { return p.Abs("/etc/corosync/authkey") }

// StateDir holds what messaging must remember: ring ids, boot counters.
func (p Tree) StateDir() string { return p.Abs("/var/lib/corosync") }

// PacemakerDir is the home of the resource manager's state.
func (p Tree) PacemakerDir() string { return p.Abs("/var/lib/pacemaker") }

// CIBDir holds the CIB and its older versions.
func (p Tree) CIBDir() string { return p.Abs("/var/lib/pacemaker/cib") }

// PengineDir holds the inputs of the policy engine.
func (p Tree) PengineDir() string { return p.Abs("/var/lib/pacemaker/pengine") }

// LogDir holds the log files that the configuration asks for.
func (p Tree) LogDir() string { return p.Abs("/var/log/pacemaker") }

// RunDir holds the sockets.
func (p Tree) RunDir() string { return p.Abs("/run/quorate") }

// Socket is the socket of a daemon.
func (p Tree) Socket(name string) string { return filepath.Join(p.RunDir(), name+".sock") }

// RemoteHold is where a remote machine notes its name in the cluster, in the first line,
// and the node that holds its connection.
func (p Tree) RemoteHold() string { return filepath.Join(p.RunDir(), "remote.hold") }

// QnetdSocket is where the arbitration server answers its tool. The server may
// run beside a node of another cluster and has a folder of its own.
func (p Tree) QnetdSocket() string { return p.Abs("/run/quorate-qnetd/qnetd.sock") }

// OCFRoot is the root of the OCF agents: the tree under the node's root if
// there is one, else the machine's, which relocated nodes share.
func (p Tree) OCFRoot() string {
	const machine = "/usr/lib/ocf"
	own := p.Abs(machine)
	if _, err := os.Stat(own); err != nil {
		return machine
	}
	return own
}
