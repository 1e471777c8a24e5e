// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	_ "embed"
	"fmt"
	"strings"
)

// These constants describe the web service that the tests use.
const (
	// WebSource is the directory that a node bind-mounts on WebRoot. Its index.html contains the node's name.
	WebSource = "/srv/source"
	// WebRoot is the mount point of the Filesystem resource.
	WebRoot = "/srv/www"
	// WebUnit is the systemd unit of the web server, which serves WebRoot on port 80 of every address.
	WebUnit = "labweb"
)

//go:embed fence_lab.sh
var fenceAgent string

//go:embed service.sh
var serviceAgent string

// commonFiles returns the files that are the same on every node.
func commonFiles() []nodeFile {
	return []nodeFile{
		{"/usr/sbin/fence_lab", 0o755, fenceAgent},
		{"/usr/lib/ocf/resource.d/lab/service", 0o755, serviceAgent},
		{"/etc/labweb.conf", 0o644, webConfig},
		{"/etc/systemd/system/" + WebUnit + ".service", 0o644, webUnit},
	}
}

const webUnit = `[Unit]
Description=web server of the tests
[Service]
Type=forking
PIDFile=/run/labweb.pid
ExecStart=/usr/sbin/nginx -c /etc/labweb.conf
ExecStop=/bin/kill -QUIT $MAINPID
TimeoutStopSec=3
`

const webConfig = `pid /run/labweb.pid;
error_log /var/log/labweb.log;
worker_processes 1;
events { worker_connections 128; }
http {
  access_log off;
  server { listen 80; root /srv/www; }
}
`

// maskedUnits lists the host's systemd units that must not run on a node.
var maskedUnits = []string{
	"apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "e2scrub_all.timer", "fstrim.timer",
	"man-db.timer", "logrotate.timer", "systemd-networkd.service", "systemd-resolved.service",
	"systemd-networkd-wait-online.service", "systemd-timesyncd.service", "systemd-logind.service", "getty.target",
	"console-getty.service",
}

func hostsFile(nodes int) string {
	var b strings.Builder
	b.WriteString("127.0.0.1 localhost\n")
	for i := range nodes {
		fmt.Fprintf(&b, "%s node%d\n", NodeAddress(i+1), i+1)
	}
	return b.String()
}

// ShortTimers holds lines for the totem section that make a ring notice a fault within a second. Tests use them unless
// the default timers are their subject. A later line with the same key takes precedence.
const ShortTimers = "\ttoken: 800\n\ttoken_coefficient: 100\n"

// CorosyncConf is like [DefaultCorosyncConf], but begins the totem section with [ShortTimers].
func CorosyncConf(n int, quorum ...string) string {
	return strings.Replace(DefaultCorosyncConf(n, quorum...), "totem {\n", "totem {\n"+ShortTimers, 1)
}

// DefaultCorosyncConf returns a corosync.conf for the first n nodes, with the default timers. The quorum argument holds
// additional lines for the quorum section, such as "two_node: 1".
func DefaultCorosyncConf(n int, quorum ...string) string {
	var b strings.Builder
	b.WriteString("totem {\n\tversion: 2\n\tcluster_name: lab\n\ttransport: udpu\n}\nnodelist {\n")
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&b, "\tnode {\n\t\tname: node%d\n\t\tnodeid: %d\n\t\tring0_addr: %s\n\t}\n", i, i, NodeAddress(i))
	}
	b.WriteString("}\nquorum {\n\tprovider: corosync_votequorum\n")
	for _, line := range quorum {
		fmt.Fprintf(&b, "\t%s\n", line)
	}
	b.WriteString("}\nlogging {\n\tto_syslog: yes\n\tto_logfile: no\n}\n")
	return b.String()
}
