// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package paths

import (
	"os"
	"path/filepath"
)

// A Tree locates the files of a node. All paths are under Root, so that several nodes can
// run on one machine. An empty Root means the standard locations.
type Tree struct {
	Root string
}

// RootVariable is the environment variable that sets Root if the root is not given as a
// flag.
const RootVariable = "QUORATE_ROOT"

// RepeatsMonitorsVariable is set in the environment of agents by a remote daemon that repeats a monitor which has failed
// without a connection to the cluster. The daemon of an older release can keep running under upgraded tools, and does not set it.
const RepeatsMonitorsVariable = "QUORATE_REPEATS_MONITORS"

// Abs returns the given absolute path prefixed with the node's root.
func (p Tree) Abs(path string) string {
	if p.Root == "" {
		return path
	}
	return filepath.Join(p.Root, path)
}

// CorosyncConf returns the path of the messaging layer's configuration file.
func (p Tree) CorosyncConf() string { return p.Abs("/etc/corosync/corosync.conf") }

// Authkey returns the path of the secret key for cluster communication.
func (p Tree) Authkey() string { return p.Abs("/etc/corosync/authkey") }

// StateDir returns the directory for the messaging layer's persistent state, such as ring
// IDs and boot counters.
func (p Tree) StateDir() string { return p.Abs("/var/lib/corosync") }

// PacemakerDir returns the directory for the resource manager's persistent state.
func (p Tree) PacemakerDir() string { return p.Abs("/var/lib/pacemaker") }

// CIBDir returns the directory that holds the CIB and its backups.
func (p Tree) CIBDir() string { return p.Abs("/var/lib/pacemaker/cib") }

// PengineDir returns the directory that holds the scheduler's saved inputs.
func (p Tree) PengineDir() string { return p.Abs("/var/lib/pacemaker/pengine") }

// ControllerDir returns the directory that holds the controller's private state.
func (p Tree) ControllerDir() string { return p.Abs("/var/lib/pacemaker/crmd") }

// LogDir returns the directory for log files.
func (p Tree) LogDir() string { return p.Abs("/var/log/pacemaker") }

// RunDir returns the directory that holds the daemons' sockets.
func (p Tree) RunDir() string { return p.Abs("/run/quorate") }

// BootID returns the file that identifies the node's current boot. The controller creates it before it does anything
// else, so its absence shows that no controller has run since the machine booted.
func (p Tree) BootID() string { return p.Abs("/run/quorate/boot-id") }

// ToleratedPause returns the file that says how long a pause of this machine the other nodes tolerate.
func (p Tree) ToleratedPause() string { return p.Abs("/run/quorate/tolerated-pause") }

// Socket returns the path of the named daemon's socket.
func (p Tree) Socket(name string) string { return filepath.Join(p.RunDir(), name+".sock") }

// RemoteHold returns the path of a state file on a remote node. The first line is the
// remote node's name. The second line names the cluster node that controls the remote
// node.
func (p Tree) RemoteHold() string { return filepath.Join(p.RunDir(), "remote.hold") }

// RemoteAddressDir returns the directory in which a cluster node remembers the addresses of remote nodes.
func (p Tree) RemoteAddressDir() string { return filepath.Join(p.RunDir(), "remote-addresses") }

// QnetdSocket returns the path of the arbitration server's control socket. The socket has
// a separate directory, because the same machine may also be a node of another cluster.
func (p Tree) QnetdSocket() string { return p.Abs("/run/quorate-qnetd/qnetd.sock") }

// OCFRoot returns the directory of the OCF agents. It prefers usr/lib/ocf under the node's
// root directory. If that directory does not exist, it returns the host machine's
// /usr/lib/ocf.
func (p Tree) OCFRoot() string {
	const machine = "/usr/lib/ocf"
	own := p.Abs(machine)
	if _, err := os.Stat(own); err != nil {
		return machine
	}
	return own
}
