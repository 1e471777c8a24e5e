// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"io/fs"
	"strings"
)

// A part is a subset of a backup that can be restored by itself.
type part string

const (
	partRing     part = "ring"
	partSettings part = "settings"
	partSecrets  part = "secrets"
	partCIB      part = "cib"
)

var allParts = []part{partRing, partSettings, partSecrets, partCIB}

// A location is a file or directory tree that a backup includes. A restore writes nowhere else.
type location struct {
	part part
	path string
	// anchor is the directory that a restore opens to write the location. Only root can replace this directory. Other
	// users may own directories below it, so a restore follows no symbolic link that leads out of the anchor.
	anchor string
}

const (
	corosyncConf = "/etc/corosync/corosync.conf"
	// machineKey identifies one machine to remote nodes, so it is restored only on the machine that it came from.
	machineKey = "/etc/pacemaker/remote.key"
)

var locations = []location{
	{partRing, "/etc/corosync", "/etc/corosync"},
	{partSettings, "/etc/pacemaker", "/etc/pacemaker"},
	{partSettings, "/etc/booth", "/etc/booth"},
	{partSettings, "/etc/quorate", "/etc/quorate"},
	{partSettings, "/etc/crm", "/etc/crm"},
	{partSettings, "/etc/default/quorate", "/etc/default"},
	{partSettings, "/etc/default/pacemaker", "/etc/default"},
	{partSettings, "/etc/default/sbd", "/etc/default"},
	{partSettings, "/etc/sysconfig/pacemaker", "/etc/sysconfig"},
	{partSettings, "/etc/sysconfig/sbd", "/etc/sysconfig"},
	{partSecrets, "/var/lib/pacemaker/lrm/secrets", "/var/lib/pacemaker"},
}

// cibLocation is where a restore creates the CIB of a node that has none. An archive cannot name it.
var cibLocation = location{partCIB, "/var/lib/pacemaker/cib", "/var/lib/pacemaker"}

// locate returns the location that contains an absolute path. It returns false if there is none, or if the path is
// not in its shortest form.
func locate(path string) (location, bool) {
	if !fs.ValidPath(strings.TrimPrefix(path, "/")) {
		return location{}, false
	}
	for _, l := range locations {
		if path == l.path || strings.HasPrefix(path, l.path+"/") {
			return l, true
		}
	}
	return location{}, false
}
