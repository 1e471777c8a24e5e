// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/md5"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// The tests in this file check which agent and which parameters an action gets after either has changed.

// strictAgent is an agent that writes to violations.log if a resource is started or promoted twice. It identifies
// a service by the resource's name, the agent's name and the parameter "mark". If the file hook-ACTION-RESOURCE
// exists, the next run of that action executes the file first.
const strictAgent = `#!/bin/sh
cd @DIR@
if [ "$1" = meta-data ]; then
	echo '<resource-agent name="strict"><version>1.1</version><parameters>
<parameter name="mark"><content type="string"/></parameter>
<parameter name="tune" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="reload-agent"/></actions></resource-agent>'
	exit
fi
node=${QUORATE_ROOT##*/} rsc=${OCF_RESOURCE_INSTANCE%:*}
id=$rsc-${0##*/}$OCF_RESKEY_mark
bad() { echo "$*" >>violations.log; echo "VIOLATION: $*" >>actions.log; }
[ "$1" = monitor ] || echo "$1 $id $node" >>actions.log
if mv "hook-$1-$rsc" "ran-$1-$rsc" 2>/dev/null; then . "./ran-$1-$rsc"; echo "end of $1 $id $node" >>actions.log; fi
case $1 in
start)
	touch up-$id-$node
	set -- up-$rsc-*
	[ $# = 1 ] || [ -n "$OCF_RESKEY_CRM_meta_clone" ] || bad "two copies: $*" ;;
promote)
	[ -e up-$id-$node ] || exit 7
	touch promoted-$id-$node
	set -- promoted-$rsc-*
	[ $# = 1 ] || bad "two promoted instances: $*" ;;
stop) rm -f up-$id-$node promoted-$id-$node ;;
demote) [ -e up-$id-$node ] || exit 7; rm -f promoted-$id-$node ;;
migrate_to) mv up-$id-$node up-$id-$OCF_RESKEY_CRM_meta_migrate_target ;;
reload-agent) [ -e up-$id-$node ] || exit 7 ;;
monitor | migrate_from) [ -e up-$id-$node ] || exit 7; [ ! -e promoted-$id-$node ] || exit 8 ;;
esac
`

const (
	strictService  = "primitive svc ocf:test:strict params mark=a op monitor interval=2s "
	strictVM       = strictService + "meta allow-migrate=true" + preferNode3
	changeAgent    = "cibadmin --modify --xml-file @DIR@/retype.xml"
	maintenanceOn  = "crm resource maintenance svc on"
	maintenanceOff = "crm resource maintenance svc off"
)

// playStrict runs steps on a new cluster, and fails the test if strictAgent has seen a violation or a node was
// fenced. A step is a command line or one of "idle", "pause", "hook ACTION-RESOURCE SHELL-CODE", "await FILE" and
// "absent TEXT". The step "absent" checks that the status does not contain TEXT.
func playStrict(t *testing.T, config string, steps ...string) {
	t.Helper()
	c := newHookedCluster(t, "")
	for _, agent := range []string{"strict", "other"} {
		c.write("ocf/test/"+agent, 0o755, strings.ReplaceAll(strictAgent, "@DIR@", c.Dir))
	}
	c.write("retype.xml", 0o644, `<primitive id="svc" type="other"/>`)
	c.loadConfig(1, config)
	c.awaitIdle(1)
	for _, step := range steps {
		switch verb, rest, _ := strings.Cut(step, " "); verb {
		case "idle":
			c.pause(time.Second)
			c.awaitIdle(1)
		case "pause":
			c.pause(1500 * time.Millisecond)
		case "hook":
			action, code, _ := strings.Cut(rest, " ")
			c.write("hook-"+action, 0o644, code)
		case "absent":
			if out := c.run(1, "crm_mon -1"); strings.Contains(out, rest) {
				t.Errorf("the status contains %q:\n%s", rest, out)
			}
		case "await":
			c.awaitCreation(rest)
		default:
			c.run(1, strings.ReplaceAll(step, "@DIR@", c.Dir))
		}
	}
	c.pause(4 * time.Second)
	if c.read("violations.log") != "" || c.fencings() > 0 {
		t.Errorf("%d fencings, and these violations:\n%s\nactions:\n%s", c.fencings(), c.read("violations.log"), c.read("actions.log"))
	}
}

// This test checks that unusual parameter values reach the agent unchanged, and cause no restart when the daemons restart.
func TestUnusualParametersSurviveDaemonRestarts(t *testing.T) {
	c := newHookedCluster(t, "")
	c.write("hook-start-node3", 0o644, `printf '%s|' "$OCF_RESKEY_a" "$OCF_RESKEY_b" "$OCF_RESKEY_id" "$OCF_RESKEY_xmlns" >started`)
	c.write("hook-stop-node3", 0o644, `printf '%s|' "$OCF_RESKEY_a" "$OCF_RESKEY_b" "$OCF_RESKEY_id" "$OCF_RESKEY_xmlns" >stopped`)
	c.write("svc.xml", 0o644, `<configuration><resources><primitive id="svc" class="ocf" provider="test" type="hooked">
<instance_attributes id="p"><nvpair id="p1" name="a" value=" x&#10;y&#9;z&#13; "/><nvpair id="p2" name="b" value="é&amp;&lt;&quot;'"/>
<nvpair id="p3" name="id" value="1"/><nvpair id="p4" name="xmlns" value="2"/><nvpair id="p5" name="a:b c" value=""/></instance_attributes>
<operations><op id="m" name="monitor" interval="2s"/></operations></primitive></resources>
<constraints><rsc_location id="home" rsc="svc" node="node3" score="100"/></constraints></configuration>`)
	c.run(1, "cibadmin --modify --allow-create --scope configuration --xml-file "+c.path("svc.xml"))
	c.awaitService(3)
	c.awaitIdle(1)
	for _, fault := range []string{"crash", "both crash", "restart"} {
		handoverFaults[fault](c)
		c.pause(4 * time.Second)
		c.awaitIdle(1)
	}
	if c.hasFile("stopped") {
		t.Fatalf("the service was restarted:\n%s", c.read("actions.log"))
	}
	c.run(1, "crm resource stop svc")
	c.awaitIdle(1)
	for _, file := range []string{"started", "stopped"} {
		if got, want := c.read(file), " x\ny\tz\r |é&<\"'|1|2|"; got != want {
			t.Errorf("%s with %q, want %q", file, got, want)
		}
	}
}

// This test checks that a service does not run twice after one of its two secret parameters is lost. The secret "mark"
// identifies the running service, and the secret "password" does not. The test deletes the password on node3, where the
// service runs. The stop must still get the value of "mark", because it would otherwise leave the service running.
func TestServiceDoesNotRunTwiceAfterSecretIsLost(t *testing.T) {
	const dir = "/var/lib/pacemaker/lrm/secrets/svc/"
	c := newHookedCluster(t, "")
	for n := 1; n <= 3; n++ {
		for param, value := range map[string]string{"mark": "active", "password": "example"} {
			c.write(name(n)+dir+param, 0o600, value)
			c.write(name(n)+dir+param+".sign", 0o600, fmt.Sprintf("%x", md5.Sum([]byte(value))))
		}
	}
	c.loadConfig(1, `primitive svc ocf:test:service params password="lrm://" mark="lrm://" op monitor interval=2s`+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.check(os.Remove(c.path("node3", dir, "password")))
	c.checkAtMostOneInstance(8 * time.Second)
}

// This test checks that a node without a CIB still tells an agent that its resource is a promotable clone. The cibd of
// node3 is down when its controller restarts, and the administrator then stops the node's stack.
func TestStopWithoutACIBPassesTheCloneAttributes(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "cibd")
	c.startReplicatedDatabase(noFencing)
	c.signal(3, "cibd", syscall.SIGTERM)
	c.signalProcesses(3, "crmd", syscall.SIGKILL)
	c.pause(2 * time.Second)
	c.signal(3, strings.Replace(allDaemons, "cibd,", "", 1), syscall.SIGTERM)
	c.awaitCreation("promoted-node2")
	if c.hasFile("promoted-node3") {
		t.Errorf("node2 and node3 are both promoted; calls without clone attributes: %q", c.read("rejected.log"))
	}
}

// checkItemBLeftNode3 waits until the item b of listAgent is active on node1, and checks that it has left node3.
func (c *cluster) checkItemBLeftNode3() {
	c.t.Helper()
	c.awaitCreation("b-node1")
	c.awaitIdle(1)
	if c.hasFile("b-node3") {
		c.t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
	}
}

// This test checks that a resource is stopped with the agent that started it. The agent "wide" manages the items a and
// b, and the agent "narrow" manages only item a. An administrator changes the agent from "wide" to "narrow". The
// restart is blocked, because a dependent resource fails to stop. After a cleanup has unblocked the restart, the
// resource must stop with "wide". Otherwise, item b would stay active.
func TestResourceStopsWithOldAgentAfterBlockedRestart(t *testing.T) {
	c := newHookedCluster(t, "")
	for agent, items := range map[string]string{"wide": "a,b", "narrow": "a"} {
		c.write("ocf/test/"+agent, 0o755, strings.NewReplacer("@DIR@", c.Dir, "$OCF_RESKEY_items", items).Replace(listAgent))
	}
	shares := func(agent string) string { return "primitive shares ocf:test:" + agent + " op monitor interval=2s\n" }
	c.loadConfig(1, shares("wide")+hookedService+"op stop timeout=60s on-fail=block\n"+
		"location home shares 100: node3\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
	c.awaitService(2)
	c.awaitIdle(1)
	c.write("hook-stop-node2", 0o644, "exit 1")
	c.loadConfig(1, shares("narrow"))
	c.awaitOutput(1, "crm_mon -1", "blocked")
	_, _ = c.try(1, "crm_resource --wait -T 5s") // The blocked actions might never complete.
	c.run(1, "crm_resource --cleanup -r svc")
	c.awaitIdle(1)
	c.loadConfig(1, "location home shares 100: node1")
	c.awaitCreation("a-node1")
	c.loadConfig(1, shares("wide"))
	c.checkItemBLeftNode3()
}

// This test checks that a refresh makes the cluster accept that a service is running with new parameters. In
// maintenance mode, an administrator stops the stack on node3, adds item b to the service's parameters, restarts the
// service by hand, and refreshes the resource once node3 has rejoined. The next stop must use the new parameters, and
// thus deactivate item b.
func TestStopUsesNewParametersAfterRefreshAndStackRestart(t *testing.T) {
	c := startedCluster(t, fenceDevice)
	c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.Dir))
	c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation home shares 100: node3")
	c.awaitCreation("a-node3")
	c.awaitIdle(1)
	c.run(1, "crm -w maintenance on")
	c.stop(3)
	c.run(1, "crm_resource -r shares -p items -v a,b")
	c.write("b-node3", 0o644, "") // Activate item b, as a manual restart with the new parameters would.
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
	c.run(1, "crm resource refresh shares")
	c.awaitIdle(1)
	c.loadConfig(1, "location home shares 100: node1")
	c.run(1, "crm -w maintenance off")
	c.checkItemBLeftNode3()
}

// clusterWithReloadableList returns a cluster that runs the resource "shares" on node3 with the given items. The
// agent is a reloadable variant of listAgent, with the shell code in ending appended.
func clusterWithReloadableList(t *testing.T, items, ending string) *cluster {
	c := newHookedCluster(t, "")
	c.write("ocf/test/list", 0o755, strings.NewReplacer("@DIR@", c.Dir, "start)", "start | reload-agent)", "<parameters/><actions/>",
		`<parameters><parameter name="items" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`,
	).Replace(listAgent)+ending+"\n")
	c.loadConfig(1, "primitive shares ocf:test:list params items="+items+" op monitor interval=2s meta migration-threshold=1\n"+
		"location home shares 100: node3\nlocation second shares 10: node1")
	c.awaitCreation("a-node3")
	c.awaitIdle(1)
	return c
}

// This test checks that a refresh during a reload does not make the cluster lose the new parameters. The reload adds
// item b to a resource, and succeeds. The next stop must deactivate item b too.
func TestRefreshDuringReloadDoesNotLoseNewParameters(t *testing.T) {
	c := clusterWithReloadableList(t, "a", `if [ "$1" = reload-agent ]; then sleep 4; fi`)
	c.run(1, "crm_resource -r shares -p items -v a,b")
	c.awaitCreation("b-node3")
	c.run(1, "crm_resource --refresh -r shares")
	c.pause(6 * time.Second)
	c.awaitIdle(1)
	c.run(1, "crm_standby -N node3 -v on")
	c.checkItemBLeftNode3()
}

// describedAgent is a reloadable agent whose service is identified by the parameter "port". Its meta-data action runs
// the script "describe", so a test can change the metadata without changing the agent's file.
const describedAgent = `#!/bin/sh
cd @DIR@
file=active-${QUORATE_ROOT##*/}$OCF_RESKEY_port
case $1 in
meta-data) . ./describe ;;
start) touch "$file" ;;
stop) rm -f "$file" ;;
monitor) [ -e "$file" ] || exit 7 ;;
esac
`

// This test checks that a new parameter restarts a service unless the agent's current metadata calls it reloadable. The
// service starts while the metadata does not list the parameter "port". The metadata then changes, or becomes
// unavailable, and an administrator sets the parameter. A reload would leave the old service running.
func TestSettingNewlyDeclaredParameterCausesRestart(t *testing.T) {
	t.Parallel()
	const metadata = `echo '<resource-agent name="db"><version>1.1</version><parameters>%s<parameter name="path" unique="1"/>
<parameter name="size" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions></resource-agent>'`
	for title, later := range map[string]string{
		"upgraded agent":  fmt.Sprintf(metadata, `<parameter name="port"/>`),
		"broken metadata": "exit 1",
	} {
		t.Run(title, func(t *testing.T) {
			c := startedCluster(t, fenceDevice)
			c.write("describe", 0o644, fmt.Sprintf(metadata, ""))
			c.write("ocf/test/db", 0o755, strings.ReplaceAll(describedAgent, "@DIR@", c.Dir))
			c.loadConfig(1, "primitive svc ocf:test:db op monitor interval=2s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.write("describe", 0o644, later)
			c.run(1, "crm_resource -r svc -p port -v 8080")
			c.awaitCreation("active-node38080")
			if c.hasFile("active-node3") {
				t.Errorf("the service runs with both ports:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a service does not run twice if its agent has changed and it has to leave its node. During
// maintenance, an administrator changes the agent and puts the service's node in standby. As in the Dummy agent, the
// migration actions stop the service on the source and start it on the target. A migration with the new agent would
// therefore leave the old service running.
func TestAgentChangePreventsMigrationFromStandbyNode(t *testing.T) {
	playStrict(t, strictVM, "hook migrate_to-svc rm -f up-$id-$node; exit 0",
		`hook migrate_from-svc touch up-$id-$node; set -- up-svc-*; [ $# = 1 ] || bad "two copies: $*"; exit 0`,
		maintenanceOn, "idle", changeAgent, "crm node standby node3", maintenanceOff, "idle")
}

// This test checks that a service does not run twice if its agent changes during a live migration. An administrator
// moves the service to node2, changes the agent while migrate_to is running, and then moves the service to node1.
func TestAgentChangeDuringMigrationDoesNotDuplicateService(t *testing.T) {
	playStrict(t, strictVM, "hook migrate_to-svc sleep 6", "crm_resource --move -r svc -N node2", "await ran-migrate_to-svc",
		changeAgent, "crm_resource --move -r svc -N node1", "idle")
}

// newConfiguredClone returns a cluster in maintenance mode in which node2 and node3 each run one instance of a
// clone. The clone's agent runs the shell command "check" before each action. Tests use that command to make an
// action depend on the file named by the resource parameter "config".
func newConfiguredClone(t *testing.T, meta, check string) *cluster {
	c := newHookedCluster(t, "")
	c.write("old.conf", 0o644, "")
	c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "case $1 in",
		"[ $1 = meta-data ] || "+check+"\ncase $1 in", 1))
	c.loadConfig(1, "primitive svc ocf:test:hooked params config=old.conf op monitor interval=2s timeout=5s "+
		"op monitor interval=0 timeout=5s\nclone db svc meta clone-max=2 "+meta+
		"\nlocation second db 10: node2\nlocation third db 10: node3")
	c.setPromotionScore(2, "100")
	c.awaitCreation("active-node3")
	c.awaitIdle(1)
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.awaitIdle(1)
	return c
}

// checkCloneMaxAfterMaintenance ends the maintenance of a newConfiguredClone with node3 in standby, and checks that at
// most two instances run afterward.
func (c *cluster) checkCloneMaxAfterMaintenance() {
	c.t.Helper()
	c.run(1, "crm_standby -N node3 -v on")
	c.run(1, "crm_attribute -n maintenance-mode -v false")
	c.awaitCreation("active-node1")
	c.awaitIdle(1)
	if nodes := c.activeNodes(); len(nodes) > 2 {
		c.t.Errorf("clone-max is 2, but the service runs on %v:\n%s", nodes, c.run(1, "crm_mon -1rf"))
	}
}

// This test checks that a running clone instance is not reported as stopped if its probe is slow. The clone's
// configuration file is renamed in maintenance mode. A probe with the new file name finds the instance, but the second
// probe, which checks the role with the old file name, returns "not running". Each run of the agent takes 3 s, and the
// probe's timeout is 5 s.
func TestCloneInstanceCountsAsRunningIfItsRoleCheckIsSlow(t *testing.T) {
	c := newConfiguredClone(t, "promotable=true",
		"[ $1 != monitor ] || [ -e old.conf ] || { sleep 3; [ -e $OCF_RESKEY_config ] || exit 7; }")
	c.check(os.Rename(c.path("old.conf"), c.path("new.conf")))
	c.run(1, "crm_resource -r svc -p config -v new.conf")
	c.run(1, "crm_resource -r db --refresh")
	c.pause(10 * time.Second)
	c.checkCloneMaxAfterMaintenance()
}

// This test checks that a running clone instance is not reported as stopped if the agent that started it has been
// removed. In maintenance mode, the resource is changed to use a copy of its agent, and the old agent is deleted.
func TestRemovedAgentDoesNotHideRunningInstance(t *testing.T) {
	c := newConfiguredClone(t, "promotable=true", "true")
	c.write("ocf/test/renamed", 0o755, c.read("ocf/test/hooked"))
	c.loadConfig(1, "primitive svc ocf:test:renamed params config=old.conf op monitor interval=2s")
	c.check(os.Remove(c.path("ocf/test/hooked")))
	for _, command := range []string{"--refresh", "--cleanup"} {
		c.run(1, "crm_resource -r db "+command)
		c.pause(2 * time.Second)
	}
	c.checkCloneMaxAfterMaintenance()
}
