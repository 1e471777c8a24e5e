// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

const portParameter = `<parameter name="port"><content type="string"/></parameter>`

// installVersion installs versionedAgent with the given XML for an additional parameter. If the file "busy"
// exists, the next meta-data action on node3 fails.
func (c *cluster) installVersion(parameter string) {
	c.write("ocf/test/db", 0o755, strings.NewReplacer("@DIR@", c.dir, "@NEW@", parameter,
		"file=active", "file=${OCF_RESKEY_prefix:-active}",
		"meta-data) echo", "meta-data) [ ${QUORATE_ROOT##*/} = node3 ] && rm busy && exit 1; echo").Replace(versionedAgent))
}

func runVersionScenarios(t *testing.T, scenarios map[string][]remoteStep) {
	t.Parallel()
	for title, steps := range scenarios {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.installVersion("")
			c.loadConfig(1, "primitive svc ocf:test:db op monitor interval=2s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			defer func() { t.Log(c.read("actions.log"), c.run(1, "crm_mon -1 --exclude=summary")) }()
			for _, step := range steps {
				step(c)
			}
			c.awaitIdle(1)
			if holders := c.activeNodes(); len(holders) != 1 {
				t.Errorf("the service runs on %v", holders)
			}
		})
	}
}

func upgradesAgent(c *cluster) { c.installVersion(portParameter) }

var setsPort = runsTool("crm_resource -r svc -p port -v 8080")

func TestAgentUpgradeDoesNotDuplicateService(t *testing.T) {
	moves := runsTool("crm_standby -N node3 -v on")
	const both = "primitive svc ocf:test:db params port=8080 op monitor interval=2s\nprimitive other ocf:test:db params prefix=other\n"
	runVersionScenarios(t, map[string][]remoteStep{
		"control": {upgradesAgent, setsPort, moves},
		"second attempt": {
			configures("primitive svc ocf:test:db"), setsPort, runsTool("crm_resource -r svc -d port"), upgradesAgent, setsPort, moves,
		},
		"failed read":  {upgradesAgent, func(c *cluster) { c.write("busy", 0o644, "") }, setsPort, moves},
		"new resource": {upgradesAgent, configures(both + "order first Optional: other svc"), moves},
	})
}

// This test checks that a service is still monitored after various parameter changes and reloads. At the end of
// each case, the service crashes and must be recovered.
func TestServiceIsStillMonitoredAfterReloads(t *testing.T) {
	crashes := func(c *cluster) {
		for _, node := range c.activeNodes() {
			c.check(os.Remove(c.path("active-" + node)))
		}
		c.pause(12 * time.Second)
	}
	traces := runsTool("crm_resource -r svc -p trace_ra -v 1")
	resizes := runsTool("crm_resource -r svc -p size -v 2")
	declares := func(c *cluster) { c.installVersion(strings.ReplaceAll(portParameter, "port", "user")) }
	setsUser := runsTool("crm_resource -r svc -p user -v db")
	runVersionScenarios(t, map[string][]remoteStep{
		"control":  {traces, crashes},
		"reloaded": {resizes, upgradesAgent, setsPort, crashes},
		"adopted":  {declares, beginsMaintenance, setsUser, refreshesAll, endsMaintenance, traces, crashes},
		"probed":   {beginsMaintenance, resizes, refreshesAll, endsMaintenance, upgradesAgent, setsPort, crashes},
	})
}

func TestNewRemoteAddressIsUsedAfterFencing(t *testing.T) {
	slowProbe := func(c *cluster) { c.write("slow-monitor", 0o644, "6") }
	fastProbe := func(c *cluster) { c.check(os.Remove(c.path("slow-monitor"))) }
	connects := func(c *cluster) {
		c.awaitText("fencing.log", "node4")
		c.powerOff(4)
		c.awaitIdle(1)
		c.run(1, "crm_resource --cleanup -r node4")
		c.pause(6 * time.Second)
		if err := c.runsOn(5)(); err != nil {
			c.t.Error(err, c.run(1, "cibadmin --query --xpath //node_state[@id='node4']"))
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {startsSecondMachine, killsRemote, readdresses, connects},
		"unprobed": {
			startsSecondMachine, slowProbe, runsTool("crm resource refresh svc"), killsRemote, fastProbe, readdresses, connects,
		},
		"refresh": {startsSecondMachine, beginsMaintenance, readdresses, cyclesPower, refreshesAll, endsMaintenance},
	})
}

// This test checks that many resources all restart when a new parameter is set on them. An upgrade of their agent adds
// the parameter, and a single commit then sets it on every resource. The cluster must not merely reload any of the
// resources.
func TestBulkChangeRestartsEveryService(t *testing.T) {
	defines := func(count int, params string) remoteStep {
		return func(c *cluster) {
			var text strings.Builder
			for i := range count {
				fmt.Fprintf(&text, "primitive r%d ocf:test:db params prefix=r%[1]d %s op monitor interval=10s\n", i, params)
				fmt.Fprintf(&text, "location l%d r%[1]d 100: node3\n", i)
			}
			configures(text.String())(c)
			c.awaitIdle(1)
		}
	}
	checks := func(c *cluster) {
		c.run(1, "crm_standby -N node3 -v on")
		c.pause(2 * time.Second)
		c.awaitIdle(1)
		if left := c.matching("r*-node3"); len(left) > 0 {
			c.t.Errorf("these services moved, but still run on node3: %v", left)
		}
	}
	scenarios := map[string][]remoteStep{"control": {upgradesAgent, defines(12, ""), defines(12, "port=1"), checks}}
	for _, n := range []int{3, 12, 40} {
		scenarios[fmt.Sprint(n)] = []remoteStep{defines(n, ""), upgradesAgent, defines(n, "port=1"), checks}
	}
	scenarios["undeclared"] = []remoteStep{defines(40, ""), defines(40, "trace_ra=1"), checks}
	scenarios["declared"] = []remoteStep{defines(40, ""), defines(40, "size=1"), checks}
	runVersionScenarios(t, scenarios)
}

// This test checks that the cluster remembers the former address of a remote node, so that the node's service does
// not start twice. An administrator replaces every occurrence of that address in a dump of the configuration, and
// loads the dump.
func TestReplacingRemoteAddressInACIBDumpDoesNotDuplicateService(t *testing.T) {
	replaces := func(c *cluster) {
		c.restoreBackup([]string{"127.0.0.14", "127.0.0.15"})
		c.pause(3 * time.Second)
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control":      {startsSecondMachine, beginsMaintenance, stopsRemote, readdresses, cyclesPower, endsMaintenance},
		"connected":    {startsSecondMachine, beginsMaintenance, replaces, cyclesPower, endsMaintenance},
		"disconnected": {startsSecondMachine, beginsMaintenance, stopsRemote, replaces, cyclesPower, endsMaintenance},
		"afterward":    {startsSecondMachine, beginsMaintenance, cyclesPower, replaces, endsMaintenance},
	})
}

func TestTemplatedRemoteConnectionDoesNotDuplicateService(t *testing.T) {
	converts := configures("rsc_template link ocf:pacemaker:remote params server=127.0.0.14\nprimitive node4 @link")
	changes := configures("rsc_template link ocf:pacemaker:remote params server=127.0.0.15")
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {converts, cyclesPower},
		"address": {startsSecondMachine, converts, beginsMaintenance, changes, cyclesPower, endsMaintenance},
	})
}

// This test checks that many refused reloads do not delay the recovery of an unrelated service. All 60 members of
// a group get a parameter that their agent does not declare, and the unrelated service then crashes.
func TestRefusedReloadsDoNotDelayRecovery(t *testing.T) {
	defines := func(params string) remoteStep {
		text, group := "", "group all"
		for i := range 60 {
			text += fmt.Sprintf("primitive r%d ocf:test:db params prefix=r%[1]d %s op monitor interval=2s\n", i, params)
			group += fmt.Sprintf(" r%d", i)
		}
		return configures(text + group)
	}
	settles := func(c *cluster) { c.awaitIdle(1) }
	crashes := func(c *cluster) {
		for range 4 {
			c.pause(5 * time.Second)
			c.t.Log("reloads:", strings.Count(c.read("actions.log"), "reload"))
		}
		c.check(os.Remove(c.path("active-node3")))
		c.pause(6 * time.Second)
	}
	runVersionScenarios(t, map[string][]remoteStep{
		"control":    {defines(""), settles, defines("size=1"), crashes},
		"undeclared": {defines(""), settles, defines("trace_ra=1"), crashes},
	})
}
