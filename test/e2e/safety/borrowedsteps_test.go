// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// commitAround makes an edit in a "crm configure" session on node1 and commits it without force. The callback "other"
// makes the changes of a second administrator. If the argument concurrent is true, the callback runs between the edit
// and the commit. Otherwise, it runs before the session begins. The result is false if the commit was refused.
func (c *cluster) commitAround(edit string, concurrent bool, other func()) bool {
	c.t.Helper()
	if !concurrent {
		other()
	}
	var out strings.Builder
	session := c.command(c.t.Context(), 1, "quorate", "crm", "configure")
	session.Stdout, session.Stderr = &out, &out
	in, err := session.StdinPipe()
	c.check(err)
	c.check(session.Start())
	_, err = io.WriteString(in, edit+"\nsave "+c.path("edited")+"\n")
	c.check(err)
	c.awaitCreation("edited")
	if concurrent {
		other()
	}
	_, err = io.WriteString(in, "commit\n")
	c.check(err)
	c.check(in.Close())
	err = session.Wait()
	c.t.Logf("the session ended with %v:\n%s", err, out.String())
	if err != nil && (!concurrent || !strings.Contains(out.String(), "somebody else changed")) {
		c.t.Fatal("the commit failed without a conflict")
	}
	return err == nil
}

func promotionScore(node, score string) string {
	return "crm_attribute -n master-db -l forever -N " + node + " -v " + score + ";"
}

func editsAgent(pairs ...string) remoteStep {
	return func(c *cluster) {
		c.write("ocf/test/db", 0o755, strings.NewReplacer(pairs...).Replace(c.read("ocf/test/db")))
	}
}

func waitsSeconds(n time.Duration) remoteStep { return func(c *cluster) { c.pause(n * time.Second) } }

func wantsActionCount(line string, want int) remoteStep {
	return func(c *cluster) {
		if got := strings.Count(c.read("actions.log"), line); got != want {
			c.t.Errorf("%q ran %d times, want %d", line, got, want)
		}
	}
}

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

func serviceReaches(nodes ...int) remoteStep {
	return func(c *cluster) { lab.Until(c.t, 25*time.Second, "the service runs", c.runsOn(nodes...)) }
}

var killsRemote = signalsRemote(syscall.SIGKILL)

// removeSecondReplica is a step that lowers the number of replicas from two to one.
const removeSecondReplica = `|edit replicas="2" replicas="1"`

// promotedSecondReplica returns the configuration of a bundle with two replicas, of which the second is promoted.
// The arguments are the value of replicas-per-host and further parameters for the primitive.
func promotedSecondReplica(perHost, params string) string {
	return "primitive db ocf:test:traced params many=1 " + params + " op monitor interval=3s op monitor interval=2s role=Promoted\n" +
		"bundle box podman image=i replicas=2 replicas-per-host=" + perHost + " promoted-max=1 " +
		"network ip-range-start=127.0.0.21 primitive db\n" +
		"location lead box role=Promoted 500: box-1\nlocation deputy box role=Promoted 100: box-0\n"
}

// backupNodes describes configuration backups whose <node> elements differ from those of the running cluster. Each
// value lists pairs of old and new strings. Applying those replacements to the current configuration produces the
// backup.
var backupNodes = map[string][]string{
	"same nodes": nil,
	// The node was added since the backup.
	"missing node": {`<node id="3" uname="node3"/>`, ""},
	// The machine was replaced since the backup, and got a new ID.
	"former ID": {`id="3" uname="node3"`, `id="7" uname="node3"`},
	// The machine was replaced since the backup, and got a new name.
	"former name": {`id="3" uname="node3"`, `id="3" uname="node4"`},
	// The cluster was rebuilt since the backup, and its nodes joined in another order.
	"swapped IDs": {`id="2" uname="node2"`, `id="3" uname="node2"`, `id="3" uname="node3"`, `id="2" uname="node3"`},
}

const (
	votequorumLine = "provider: corosync_votequorum\n"
	watchdogsOnly  = "property stonith-watchdog-timeout=10s\n"
)

// chainCluster returns a cluster with the given order constraint and the resources a, b, c, d and x, none of which
// is running. Each start takes a second and is recorded in starts.log.
func chainCluster(t *testing.T, order string) *cluster {
	t.Helper()
	c := startedCluster(t, fenceDevice+"property stop-all-resources=true")
	c.write("ocf/test/service", 0o755, strings.NewReplacer("@DIR@", c.dir, `start) touch "$file"`,
		`start) sleep 1; echo "$OCF_RESKEY_mark" >>starts.log; touch "$file"`).Replace(serviceAgent))
	for id := range strings.FieldsSeq("a b c d x") {
		order += fmt.Sprintf("\nprimitive %s ocf:test:service params mark=%[1]s", id)
	}
	c.loadConfig(1, order)
	// Wait for the probes to finish. Callers rewrite the agent's script, and a probe that was still running would then
	// fail.
	c.awaitIdle(1)
	return c
}

func (c *cluster) checkDStartsAfterC() {
	c.t.Helper()
	c.run(1, "crm_attribute -n stop-all-resources -v false")
	c.awaitText("starts.log", "c")
	c.awaitText("starts.log", "d")
	if log := c.read("starts.log"); strings.Index(log, "d") < strings.Index(log, "c") {
		c.t.Errorf("the start order is %v, and the constraint is %s", strings.Fields(log), c.run(1, "crm configure show o"))
	}
}

func runWalkCases(t *testing.T, scripts map[string]string) { runScripts(t, scripts) }

func runNestedCases(t *testing.T, scripts map[string]string) { runScripts(t, scripts) }
