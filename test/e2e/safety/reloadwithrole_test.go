// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// listenerAgent is an agent for a promotable service whose port can be changed by a reload. Its monitor fails if the service
// does not listen on the given port.
const listenerAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node $OCF_RESKEY_port" >>ports.log
case $1 in
meta-data) echo '<resource-agent name="port"><version>1.1</version><parameters><parameter name="port" reloadable="1">
<content type="string"/></parameter></parameters><actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>' ;;
start | reload-agent) echo "$OCF_RESKEY_port" >active-$node ;;
stop) rm -f active-$node promoted-$node ;;
promote) touch promoted-$node ;;
demote) rm -f promoted-$node ;;
monitor)
	[ -e active-$node ] || exit 7
	[ "$(cat active-$node)" = "$OCF_RESKEY_port" ] || exit 1
	[ ! -e promoted-$node ] || exit 8 ;;
esac
`

// This test checks that a pending reload runs before the monitor of an instance's new role. One commit changes a
// reloadable port and also moves the promoted role to another node. A monitor before the reload would fail and get
// a healthy node fenced.
func TestReloadPrecedesMonitorOfNewRole(t *testing.T) {
	const (
		primitive = "primitive svc ocf:test:port params port=@ op monitor interval=2s on-fail=fence " +
			"op monitor interval=3s role=Promoted on-fail=fence\n"
		move = "location leader db role=Promoted 500: node1\n"
	)
	newPort := strings.Replace(primitive, "@", "2", 1)
	for title, commits := range map[string][]string{"separate commits": {newPort, move}, "one commit": {newPort + move}} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/port", 0o755, strings.ReplaceAll(listenerAgent, "@DIR@", c.dir))
			c.loadConfig(1, strings.Replace(primitive, "@", "1", 1)+"clone db svc meta promotable=true")
			c.setPromotionScore(3, "100")
			c.setPromotionScore(1, "10")
			c.awaitCreation("promoted-node3")
			c.awaitIdle(1)
			for _, commit := range commits {
				c.loadConfig(1, commit)
				// Ignore a timeout, because the later checks report its cause more clearly.
				_, _ = c.try(1, "crm_resource --wait -T 10s")
			}
			lab.For(t, 5*time.Second, "no node is fenced", func() error {
				if c.fencings() > 0 {
					return errors.New(c.read("ports.log") + c.run(1, "crm_mon -1f"))
				}
				return nil
			})
			for _, node := range []string{"node1", "node2", "node3"} {
				if port := c.read("active-" + node); port != "2\n" {
					t.Errorf("%s uses the port %q:\n%s", node, port, c.read("ports.log"))
				}
			}
		})
	}
}

// This test checks that changing a reloadable parameter of an unmanaged service does not get its node fenced. The
// service stays healthy throughout.
func TestReloadableParameterCanChangeWhileUnmanaged(t *testing.T) {
	for title, meta := range map[string]string{"control": "maintenance", "unmanaged": "is-managed"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/port", 0o755, strings.ReplaceAll(listenerAgent, "@DIR@", c.dir))
			c.loadConfig(1, "primitive svc ocf:test:port params port=1 op monitor interval=2s on-fail=fence"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			for _, command := range []string{
				"--meta -p " + meta + " -v " + strconv.FormatBool(meta == "maintenance"), "-p port -v 2", "--meta -d " + meta,
			} {
				c.run(1, "crm_resource -r svc "+command)
				// Ignore a timeout, because the later check reports its cause more clearly.
				_, _ = c.try(1, "crm_resource --wait -T 5s")
			}
			lab.For(t, 5*time.Second, "no node is fenced", func() error {
				if c.fencings() > 0 {
					return errors.New(c.read("ports.log") + c.run(1, "crm_mon -1f"))
				}
				return nil
			})
		})
	}
}

// This test checks that an instance is reloaded if one commit both demotes the instance and changes a reloadable
// parameter. In this test, the monitor does not check that parameter. Otherwise the monitor would fail, and the
// recovery would apply the new value even without a reload.
func TestDemotedInstanceIsReloaded(t *testing.T) {
	const primitive = "primitive svc ocf:test:port op monitor interval=2s op monitor interval=3s role=Promoted\n"
	withPort := func(port string) string { return strings.Replace(primitive, " op", " params port="+port+" op", 1) }
	for title, move := range map[string]string{"control": "", "switchover": "location leader db role=Promoted 500: node1"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/port", 0o755, strings.NewReplacer("@DIR@", c.dir, "|| exit 1", "").Replace(listenerAgent))
			c.loadConfig(1, withPort("1")+"clone db svc meta promotable=true")
			c.setPromotionScore(3, "100")
			c.setPromotionScore(1, "10")
			c.awaitCreation("promoted-node3")
			c.awaitIdle(1)
			c.loadConfig(1, withPort("2")+move)
			lab.Until(t, 15*time.Second, "node3 uses the new port", c.fileContains("active-node3", "2"))
		})
	}
}
