// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package peertools

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// pacemakerSetup does what Debian's maintainer scripts would do. It also removes corosync, and makes sure that a panic
// of Pacemaker cannot reach the host's kernel.
const pacemakerSetup = `set -e
if [ -w /proc/sysrq-trigger ]; then echo "/proc/sysrq-trigger is writable" >&2; exit 1; fi
rm -f /usr/sbin/corosync
getent group haclient || groupadd --system haclient
getent passwd hacluster || useradd --system --gid haclient hacluster
install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker
for d in blackbox cib cores pengine; do install -d -o hacluster -g haclient /var/lib/pacemaker/$d; done
install -d /var/lib/corosync`

// pacemakerResources has a fence device, and a service that prefers the nodes in ascending order.
const pacemakerResources = `<configuration>
<resources>
	<primitive id="fence" class="stonith" type="fence_lab">
		<instance_attributes id="fence-params">
			<nvpair id="fence-hosts" name="pcmk_host_list" value="node1 node2 node3"/>
		</instance_attributes>
	</primitive>
	<primitive id="service" class="ocf" provider="pacemaker" type="Dummy"/>
</resources>
<constraints>
	<rsc_location id="first" rsc="service" node="node1" score="200"/>
	<rsc_location id="second" rsc="service" node="node2" score="100"/>
</constraints>
</configuration>`

// A pacemakerCluster runs Debian's Pacemaker on Quorate's messagingd.
type pacemakerCluster struct {
	*lab.Lab
	t *testing.T
}

func newPacemakerCluster(t *testing.T) *pacemakerCluster {
	t.Helper()
	image := tier.Debian(t, "pacemaker-daemons", "pacemaker", "pacemaker-cli-utils", "pacemaker-common", "pacemaker-resource-agents")
	if why := lab.Missing(); why != "" {
		t.Skip(why)
	}
	binary, err := os.ReadFile(filepath.Join(tier.Programs(t), "messagingd"))
	if err != nil {
		t.Fatal(err)
	}
	l, err := lab.Start(t.Context(), lab.Options{Nodes: ringSize, Image: image, Log: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Down() })
	c := &pacemakerCluster{l, t}
	conf := strings.Replace(lab.DefaultCorosyncConf(ringSize), "transport: udpu", "transport: udpu\n\ttoken: 3000", 1)
	key := string(lab.NewKey())
	for _, n := range l.Nodes() {
		if err := errors.Join(n.WriteFile("/opt/messagingd", 0o755, string(binary)),
			n.WriteFile("/etc/corosync/corosync.conf", 0o644, conf), n.WriteFile("/etc/corosync/authkey", 0o400, key)); err != nil {
			t.Fatal(err)
		}
		c.run(n, pacemakerSetup)
	}
	return c
}

func (c *pacemakerCluster) run(n *lab.Node, script string) string {
	c.t.Helper()
	r := n.Shell(c.t.Context(), script)
	if err := r.Err(); err != nil {
		c.t.Fatal(err)
	}
	return r.Stdout
}

func (c *pacemakerCluster) start(n *lab.Node) {
	c.t.Helper()
	c.run(n, "systemd-run --collect -u ring -p Type=notify /opt/messagingd")
	c.run(n, "systemd-run --collect -u pacemakerd -p KillMode=process -p CapabilityBoundingSet=~CAP_SYS_BOOT /usr/sbin/pacemakerd")
}

// await waits until all of the given nodes agree that they alone are online, and that the service runs on the first.
// The agent's state file must confirm that.
func (c *pacemakerCluster) await(nodes ...*lab.Node) {
	c.t.Helper()
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	lab.Until(c.t, 3*time.Minute, fmt.Sprintf("the service on %s, with %v online", names[0], names), func() error {
		for i, n := range nodes {
			out := n.Exec(c.t.Context(), "crm_mon", "-1").Stdout
			_, service, _ := strings.Cut(out, "* service")
			service, _, _ = strings.Cut(service, "\n")
			if !strings.Contains(out, "partition with quorum") || !strings.Contains(out, "Online: [ "+strings.Join(names, " ")+" ]") ||
				!strings.HasSuffix(service, "Started "+names[0]) || strings.Contains(out, "UNCLEAN") || strings.Contains(out, "Failed") {
				return fmt.Errorf("%s reports:\n%s", n.Name, out)
			}
			if isActive := n.Shell(c.t.Context(), "test -e /run/Dummy-service.state").Code == 0; isActive != (i == 0) {
				return fmt.Errorf("%s: the service is active: %t", n.Name, isActive)
			}
		}
		return nil
	})
}

func (c *pacemakerCluster) checkFenced(want ...string) {
	c.t.Helper()
	var got []string
	for _, f := range c.Fence().Records() {
		got = append(got, f.Node)
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("Pacemaker has fenced %v, want %v", got, want)
	}
}

// TestPacemakerRunsOnQuorateRing runs Debian's unmodified Pacemaker daemons without corosync. They use libcpg,
// libquorum, libcmap and libcfg, both as root and as hacluster.
func TestPacemakerRunsOnQuorateRing(t *testing.T) {
	c := newPacemakerCluster(t)
	n1, n2, n3 := c.Node(1), c.Node(2), c.Node(3)
	defer func() {
		for _, n := range c.Nodes() {
			if t.Failed() {
				t.Logf("%s:\n%s", n.Name, n.Journal(t.Context(), "-n", "80"))
			}
		}
	}()
	for _, n := range c.Nodes() {
		c.start(n)
	}
	lab.Until(t, 3*time.Minute, "three nodes online", func() error {
		return n1.Shell(t.Context(), `crm_mon -1 | grep -F "Online: [ node1 node2 node3 ]"`).Err()
	})
	if out := c.run(n1, "pacemakerd --version"); !strings.HasPrefix(out, "Pacemaker 2.1.5\n") {
		t.Fatalf("the nodes run another Pacemaker: %s", out)
	}
	c.run(n3, "cibadmin --modify --scope configuration --xml-text '"+pacemakerResources+"'")
	c.await(n1, n2, n3)

	t.Log("node1 stops cleanly, and returns")
	c.run(n1, "systemctl stop pacemakerd && systemctl stop ring && test ! -e /run/Dummy-service.state")
	c.await(n2, n3)
	c.start(n1)
	c.await(n1, n2, n3)
	c.checkFenced()

	t.Log("node1 loses power, and returns")
	n1.Kill()
	c.await(n2, n3)
	c.checkFenced("node1")
	if err := n1.Boot(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.start(n1)
	c.await(n1, n2, n3)
	c.checkFenced("node1")
}
