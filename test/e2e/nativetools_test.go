// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// debianTools is a shell command after which the names of corosync's tools refer to Debian's programs.
const debianTools = "export PATH=/opt/debian/sbin:$PATH LD_LIBRARY_PATH=$(echo /opt/debian/lib/*-linux-*); "

// groupMember joins a group whose name is not valid UTF-8 and ends in a zero byte. It also tracks libcfg and never replies,
// which prevents a shutdown.
const groupMember = `import ctypes as c, signal, struct
cpg, cfg, g, f = c.CDLL("libcpg.so.4"), c.CDLL("libcfg.so.7"), c.c_uint64(), c.c_uint64()
assert cfg.corosync_cfg_initialize(c.byref(f), None) == 1 and cfg.corosync_cfg_trackstart(f, 0) == 1
assert cpg.cpg_initialize(c.byref(g), None) == 1 and cpg.cpg_join(g, struct.pack("I128s", 5, b"caf\xe9")) == 1
signal.pause()
`

// A toolCluster is a ring of two nodes that have both Debian's corosync tools and ours.
type toolCluster struct{ *cluster }

func (c toolCluster) debian(n *lab.Node, line string) lab.Result {
	return c.try(n, "sh", "-c", debianTools+line)
}

// expect runs one of Debian's tools, and checks that its output contains a text.
func (c toolCluster) expect(n *lab.Node, line, want string) {
	c.t.Helper()
	if r := c.debian(n, line); !strings.Contains(r.Stdout+r.Stderr, want) {
		c.t.Errorf("want %q in %v", want, r)
	}
}

// await is like expect, but waits for the text.
func (c toolCluster) await(n *lab.Node, line, want string) {
	c.t.Helper()
	lab.Until(c.t, formTimeout, want, func() error {
		if r := c.debian(n, line); !strings.Contains(r.Stdout, want) {
			return fmt.Errorf("%v", r)
		}
		return nil
	})
}

// ignoredOutput matches the lines that change from run to run, and the line that only our corosync-quorumtool prints. It
// also matches the six digits that Debian's corosync-cpgtool puts before a byte above 127 if C's char is signed.
var ignoredOutput = regexp.MustCompile(`(?m)^(Date:|Waiting for:|runtime\.services\.).*\n|FFFFFF`)

// compare runs each line with Debian's tools and then with ours.
func (c toolCluster) compare(n *lab.Node, lines ...string) {
	c.t.Helper()
	text := func(r lab.Result) string {
		return fmt.Sprint(ignoredOutput.ReplaceAllString(r.Stdout, ""), r.Stderr, r.Code)
	}
	for _, line := range lines {
		if diff := cmp.Diff(text(c.debian(n, line)), text(c.try(n, "sh", "-c", line))); diff != "" {
			c.t.Errorf("%s (-Debian +ours):\n%s", line, diff)
		}
	}
}

func startToolCluster(t *testing.T) toolCluster {
	t.Helper()
	// The libraries are named too, so that they are unpacked even if this machine has them.
	tools := tier.Debian(t, "corosync-tools", "corosync", "corosync-notifyd",
		"libcfg7", "libcmap4", "libcorosync-common4", "libcpg4", "libqb100", "libquorum5", "libvotequorum8")
	c := toolCluster{newCluster(t, 2)}
	conf := strings.Replace(lab.DefaultCorosyncConf(2), "udpu", "knet\n\ttoken: 10000", 1) + "uidgid {\n\tuid: 4002\n}\n"
	for _, n := range c.members() {
		c.configureNode(n, conf)
		if out, err := exec.CommandContext(t.Context(), "cp", "-a", tools+"/usr", n.Root()+"/opt/debian").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		c.run(n, "systemctl", "start", "corosync.service")
	}
	for _, n := range c.members() {
		c.await(n, "corosync-quorumtool -s", "Quorate:          Yes")
	}
	return c
}

func TestDebiansCorosyncToolsAgreeWithOurs(t *testing.T) {
	t.Parallel()
	c := startToolCluster(t)
	one, two := c.Node(1), c.Node(2)
	c.expect(one, "ldd $(command -v corosync-cmapctl)", "/opt/debian/lib/")
	if err := one.WriteFile("/member.py", 0o644, groupMember); err != nil {
		t.Fatal(err)
	}
	c.run(one, "systemd-run", "-u", "notifyd", "-p", "StandardOutput=file:/notifyd.log", "sh", "-c",
		strings.ReplaceAll(debianTools, "$", "$$")+"exec corosync-notifyd -f -o -n")
	c.await(one, "cat /notifyd.log", "is now quorate")
	c.run(one, "systemd-run", "-u", "member", "sh", "-c", strings.ReplaceAll(debianTools, "$", "$$")+"exec python3 /member.py")
	c.await(two, "corosync-cpgtool", `E9\x00`)
	reading := []string{
		"corosync-quorumtool -s", "corosync-quorumtool -lpi", "corosync-cfgtool -s", "corosync-cfgtool -sb", "corosync-cfgtool -n",
		"corosync-cfgtool -a 2", "corosync-cfgtool -a 9", "corosync-cpgtool", "corosync-cpgtool -e -d ,", "corosync-cmapctl",
		"corosync-cmapctl -m stats stats.knet. stats.srp. stats.pg. | cut -d= -f1", "corosync-cmapctl -g totem.nosuch",
	}
	c.compare(two, reading...)

	// Our tools see what Debian's have changed, and both refuse the same changes.
	c.expect(one, `corosync-cmapctl -s my.text str "$(printf 'caf\351')" && corosync-cmapctl -s -- my.number i16 -3 &&
		corosync-cmapctl -s my.gone u8 1 && corosync-cmapctl -d my.gone && corosync-cmapctl -s cfg.shutdown_timeout u32 100 &&
		corosync-cmapctl -C ipc && corosync-cfgtool -L &&
		corosync-cmapctl -s quorum.force_next_change u8 1 && corosync-quorumtool -v 2 -n 2 && echo changed`, "changed")
	if got := c.run(one, "corosync-cmapctl", "my."); got != "my.number (i16) = -3\nmy.text (str) = caf\xe9\n" {
		t.Errorf("our tool lists %q", got)
	}
	c.await(two, "corosync-quorumtool -s", "Total votes:      3")
	c.compare(one, "corosync-quorumtool -s | grep -v ^Protections", "corosync-cmapctl -s totem.cluster_name str x", "corosync-quorumtool -e 1",
		"corosync-quorumtool -v 1 -n 9", "corosync-cfgtool -k 9", "corosync-cfgtool -R")
	c.expect(one, "corosync-cfgtool -H", "Could not shutdown (error = 10)")
	if r := c.try(one, "corosync-cfgtool", "-H"); r.Code == 0 || !strings.Contains(r.Stderr, "have not agreed") {
		t.Errorf("our tool ignored the refusal: %v", r)
	}
	c.run(one, "systemctl", "stop", "member")
	c.checkAccess(one, slices.Concat(reading[:3], []string{"corosync-cmapctl my."}))

	c.expect(one, "corosync-cfgtool -k 2", "Killing node 2")
	for _, event := range []string{
		"python3 is now connected to corosync", "python3 is now disconnected from corosync",
		"[2] ip:" + two.Address().String() + " left", "has lost quorum", "link 0 to node 2 is now disconnected",
	} {
		c.await(one, "grep -v corosync- /notifyd.log", event)
	}
	c.compare(one, reading[:5]...)
	c.expect(one, "corosync-quorumtool -e 1 2>&1 || true", "CS_ERR_INVALID_PARAM")
	c.expect(one, "corosync-cmapctl -s quorum.force_next_change u8 1 && corosync-quorumtool -e 1 && corosync-quorumtool -s", "Quorate:          Yes")
	if r := c.debian(one, "corosync-cfgtool -H"); r.Code != 0 || r.Stderr != "" {
		t.Error(r)
	}
	c.await(one, "systemctl is-active corosync.service", "inactive")
}

// checkAccess checks that a member of haclient and a user in uidgid may read but not change, and that other users may
// not connect.
func (c toolCluster) checkAccess(n *lab.Node, reading []string) {
	const asMember, asListed, asOther = "setpriv --reuid=4001 --regid=4001 --groups=haclient ",
		"setpriv --reuid=4002 --regid=4002 --clear-groups ", "setpriv --reuid=4003 --regid=4003 --clear-groups "
	for _, as := range []string{asMember, asListed} {
		c.expect(n, as+"corosync-cmapctl -g totem.cluster_name", "= lab")
		for _, line := range reading {
			c.compare(n, as+line)
		}
		for _, line := range []string{
			"cmapctl -s my.number u8 1", "cmapctl -d my.number", "cmapctl -m stats -s stats.clear.all u8 1", "quorumtool -e 3", "quorumtool -v 2 -n 1",
			"cfgtool -k 2", "cfgtool -R", "cfgtool -L",
		} {
			c.expect(n, as+"corosync-"+line, "CS_ERR_ACCESS")
		}
		c.expect(n, as+"corosync-cfgtool -H --force", "error = 11")
	}
	c.expect(n, asOther+"corosync-cmapctl", "Failed to initialize the cmap API. Error CS_ERR_ACCESS")
	c.expect(n, asOther+"corosync-cfgtool -s", "API error 11")
	if r := c.try(n, "sh", "-c", asOther+"corosync-cmapctl"); r.Code == 0 {
		c.t.Errorf("our tool admitted the user: %v", r)
	}
	// Pacemaker admits its daemons in this way.
	c.expect(n, "corosync-cmapctl -s uidgid.gid.4003 u8 1 && "+asOther+"corosync-cmapctl -g totem.cluster_name", "= lab")
}
