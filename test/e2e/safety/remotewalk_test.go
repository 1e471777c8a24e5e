// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// runWalkCases is like [runNestedCases], but also supports the steps of [cluster.runWalkStep]. In addition, the
// agents log "RESET" if a container is stopped while a service is still running in it.
func runWalkCases(t *testing.T, scripts map[string]string) {
	t.Parallel()
	for title, script := range scripts {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			fill := strings.NewReplacer("@DIR@", c.dir, "@BIN@", c.bin).Replace
			key := string(lab.NewKey())
			for n := 1; n <= 4; n++ {
				c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
				c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, fill(tracedSwitch))
			}
			agent := strings.Replace(tracedAgent, "\nstop)\n", "\nstop)\n\t! has up.*.$r@$m || note RESET\n", 1)
			for _, file := range []string{"test/traced", "heartbeat/podman", "heartbeat/IPaddr2"} {
				c.write("ocf/"+file, 0o755, fill(agent))
			}
			c.start(1, 2, 3)
			c.runNestedStep("remote")
			c.awaitOnline(1, 2, 3)
			defer func() {
				status, _ := c.try(2, "crm_mon -1r --exclude=summary")
				t.Logf("\n%s%s\n%s", c.read("events.log"), strings.ReplaceAll(strings.Join(c.matching("*p.*.*"), " "), c.dir+"/", ""), status)
				cib, _ := c.try(2, "cibadmin -Q")
				c.write("cib.log", 0o644, cib)
			}()
			steps := strings.Split(script, "|")
			c.loadConfig(2, fenceDevice+"rsc_defaults resource-stickiness=1\n"+steps[0])
			c.runNestedStep("idle")
			c.write("events.log", 0o644, "")
			for _, step := range steps[1:] {
				c.runWalkStep(strings.TrimSpace(step))
			}
			if strings.Contains(c.read("events.log"), "VIOLATION") {
				t.Error("an agent saw a violation of G1")
			}
		})
	}
}

func (c *cluster) runWalkStep(step string) {
	verb, rest, _ := strings.Cut(step, " ")
	if verb != "wait" && verb != "calm" && len(step) < 150 {
		log, err := os.OpenFile(c.path("events.log"), os.O_APPEND|os.O_WRONLY, 0)
		c.check(err)
		if verb != "never" && verb != "event" && verb != "sh" {
			fmt.Fprintln(log, time.Now().Format("04:05.0"), "   >>>", strings.ReplaceAll(step, " ", "_"))
		}
		c.check(log.Close())
	}
	first, second, _ := strings.Cut(rest, " ")
	n, _ := strconv.Atoi(first)
	switch verb {
	case "try": // run a command, and ignore its failure
		_, _ = c.try(2, rest)
	case "wait": // wait for the given number of milliseconds
		c.serveSwitch(time.Duration(n)*time.Millisecond, func() bool { return false })
	case "crash": // kill a daemon; the arguments are the node and the daemon
		c.signalProcesses(n, second, syscall.SIGKILL)
	case "calm": // check that nothing has been fenced and that no agent has logged a violation
		for _, word := range []string{"VIOLATION", "fencing node", "RESET"} {
			c.runNestedStep("never " + word)
		}
	default:
		c.runNestedStep(step)
	}
}

// Configurations for random walks. The service svc is ordered after base and before app. The resource "lead" needs
// the promoted instance of db.
const (
	walkChain = "primitive base ocf:test:traced params serves=up.svc\nlocation basehome base rule -inf: #kind ne cluster\n" +
		"primitive svc ocf:test:traced params needs=up.base serves=up.app op monitor interval=2s\n" +
		"primitive app ocf:test:traced params needs=up.svc\nlocation apphome app rule -inf: #kind ne cluster\n"
	walkDatabase = "primitive db ocf:test:traced params many=1 leads=up.lead op monitor interval=3s op monitor interval=2s role=Promoted\n" +
		"primitive lead ocf:test:traced params needs=top.db\nlocation leadhome lead rule -inf: #kind ne cluster\n"
	walkClone  = "clone dbs db meta promotable=true notify=true\norder led Mandatory: dbs:promote lead:start\n"
	walkOrders = "order o1 Mandatory: base svc\norder o2 Mandatory: svc app\n"
	walkDelays = "|sh for f in start.svc stop.svc stop.app start.base demote.db promote.db stop.lead migrate_to.vm; do echo 0.7 >slow.$f; done"
)

// This test runs random administrator commands without waiting for their effects to finish. None of the commands
// is a reason to fence a node, so the cluster must not fence any node. The environment variable QUORATE_WALK sets
// the random seed.
func TestRandomAdminCommandsOnRemoteNodesCauseNoFencing(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("QUORATE_WALK"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("QUORATE_WALK must be a number: %v", err)
	}
	walk := func(resources, nodes string) string {
		random := rand.New(rand.NewPCG(seed, uint64(len(resources))))
		pick := func(list string) string { f := strings.Fields(list); return f[random.IntN(len(f))] }
		script, undo := walkDelays, []string{}
		for i := range 60 {
			r, n := pick(resources), pick(nodes)
			pairs := [][2]string{
				{"try crm node standby " + n, "try crm node online " + n},
				{"try crm node standby " + n, "try crm node online " + n},
				{"try crm resource stop " + r, "try crm resource start " + r},
				{"try crm resource ban " + r + " " + n, "try crm resource clear " + r},
				{"try crm resource move " + r + " " + n, "try crm resource clear " + r},
				{"try crm resource refresh " + r},
				{"try crm resource refresh"},
				{"try crm resource param " + pick("svc db base vm") + " set size " + strconv.Itoa(i)},
				{"try crm configure property maintenance-mode=true", "try crm configure property maintenance-mode=false"},
				{"crash " + pick("1 2 3") + " crmd|wait 2500"},
			}
			pair := pairs[random.IntN(len(pairs))]
			if len(undo) > 1 || len(undo) > 0 && random.IntN(2) == 0 {
				pair, undo = [2]string{undo[0]}, undo[1:]
			}
			if pair[1] != "" {
				undo = append(undo, pair[1])
			}
			script += "|" + pair[0] + "|wait " + pick("100 400 900 1500 3000") + "|calm"
		}
		return strings.Join(append([]string{script}, undo...), "|") + "|idle|calm"
	}
	const bundles = "bundle box podman image=i network ip-range-start=127.0.0.21 primitive svc\nlocation far box 200: node4\n" +
		"bundle dbs podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.31 primitive db\nlocation fardb dbs 200: node4\n" +
		"order o1 Mandatory: base box\norder o2 Mandatory: box app\norder led Mandatory: dbs:promote lead:start\n"
	movable := strings.Replace(movableGuest("allow-migrate=true"), tracedService, "", 1)
	runWalkCases(t, map[string]string{
		"remote": tracedRemote + walkChain + walkDatabase + walkClone + walkOrders + "location far svc 200: node4\n" +
			"location top dbs role=Promoted 200: node4" + walk("node4 node4 svc base dbs", "node1 node3 node3 node4"),
		"guest": tracedGuest + walkChain + walkDatabase + walkClone + walkOrders + "location far svc 200: g\n" +
			"location top dbs role=Promoted 200: g" + walk("vm vm svc base dbs", "node1 node3 node3 g"),
		"movable": walkChain + walkDatabase + walkClone + walkOrders + movable + "|load location top dbs role=Promoted 200: g" +
			`|sh sed -i 's/^stop . poweroff)$/& if [ -e up.vm.$m -a -e up.svc.inside ]; then note RESET; fi/' ocf/test/movable` +
			walk("vm vm vm svc base dbs", "node1 node3 node3 g"),
		"bundle": tracedRemote + walkChain + walkDatabase + bundles + walk("node4 box dbs base", "node1 node3 node3 node4"),
	})
}
