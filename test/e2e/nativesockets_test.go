// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	_ "embed"
	"strings"
	"testing"
)

//go:embed testdata/cpgclient.py
var cpgClient string

// This test checks that Debian's libcpg reaches messagingd through the sandbox of its unit, that root has opened the
// sockets although the daemon does not run as root, and that the sockets are open only while the daemon runs.
func TestRootOpensSocketsOfCLibraries(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.members()[0]
	if err := n.WriteFile("/usr/local/bin/cpgclient", 0o755, "#!/usr/bin/python3\n"+cpgClient); err != nil {
		t.Fatal(err)
	}
	const connected, listeners = "node 1 uid 0\n", `ss -Hxlp | grep -E ' @(cfg|cmap|cpg|quorum|votequorum)@'`
	c.run(n, "systemctl", "start", "corosync")
	if out := c.run(n, "sh", "-c", listeners); strings.Count(out, `(("messagingd",`) != 5 || strings.Contains(out, "),(") {
		t.Errorf("messagingd alone should listen on five sockets:\n%s", out)
	}
	if user := c.run(n, "ps", "-C", "messagingd", "-o", "user:20="); strings.TrimSpace(user) != "hacluster" {
		t.Errorf("messagingd runs as %q", user)
	}
	c.awaitLine(n, "cpgclient", connected)
	c.run(n, "useradd", "--groups", "haclient", "operator1")
	for user, want := range map[string]string{"operator1": connected, "hacluster": connected, "nobody": "error 11\n"} {
		if r := c.try(n, "runuser", "-u", user, "--", "/usr/local/bin/cpgclient"); r.Stdout != want {
			t.Errorf("as %s, want %q: %v", user, want, r)
		}
	}

	c.run(n, "systemctl", "kill", "--signal=KILL", "quorate-messagingd")
	c.awaitLine(n, "systemctl show -p NRestarts -p SubState quorate-messagingd", `NRestarts=1\s+SubState=running`)
	c.awaitLine(n, "cpgclient", connected)

	// A client must not hang while systemd waits to restart the daemon.
	if err := n.WriteFile("/etc/systemd/system/quorate-messagingd.service.d/slow.conf", 0o644, "[Service]\nRestartSec=1h\n"); err != nil {
		t.Fatal(err)
	}
	c.run(n, "systemctl", "daemon-reload")
	c.run(n, "systemctl", "kill", "--signal=KILL", "quorate-messagingd")
	c.awaitLine(n, "systemctl show -P SubState quorate-messagingd", "auto-restart")
	if out := c.try(n, "sh", "-c", listeners).Stdout; out != "" {
		t.Errorf("sockets are open while the daemon is down:\n%s", out)
	}
	c.run(n, "systemctl", "stop", "corosync", "quorate-messagingd")

	// Another program has one of the names.
	c.run(n, "systemd-run", "--unit=other", "--uid=nobody", "/usr/bin/python3", "-c",
		`import signal, socket; s = socket.socket(socket.AF_UNIX); s.bind("\0quorum".ljust(108, "\0")); s.listen(); signal.pause()`)
	c.awaitLine(n, listeners, "python3")
	c.run(n, "systemctl", "start", "corosync")
	c.awaitLine(n, "cpgclient", connected)
	c.awaitLine(n, "journalctl -u quorate-messagingd", "libquorum.*address already in use; end the process")
}
