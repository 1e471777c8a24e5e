// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func remoteIsSpared(c *cluster) {
	c.pause(4 * time.Second)
	if strings.Contains(c.read("fencing.log"), "node4") {
		c.t.Error("node4 was fenced")
	}
}

func serviceReaches(nodes ...int) remoteStep {
	return func(c *cluster) { lab.Until(c.t, 25*time.Second, "the service runs", c.runsOn(nodes...)) }
}

func slowsAction(action, seconds string) remoteStep {
	return func(c *cluster) { c.write("slow-"+action, 0o644, seconds) }
}

func TestOverlappingFaultsDoNotDuplicateRemoteService(t *testing.T) {
	monitored := configures(service + " op monitor interval=1s")
	dies := func(c *cluster) { c.powerOff(4); c.pause(5 * time.Second) }
	killsController := func(c *cluster) { c.signalProcesses(2, "crmd", syscall.SIGKILL); c.pause(4 * time.Second) }
	elsewhere := serviceReaches(1, 2, 3)
	runRemoteScenarios(t, map[string][]remoteStep{
		"demote policy":          {configures(explicitConnection + "op monitor interval=2s on-fail=demote op start interval=0 timeout=2s"), dies, elsewhere},
		"drain and maintenance":  {slowsAction("stop", "8"), stopsRemote, beginsMaintenance, remoteIsSpared, dies, endsMaintenance, remoteIsSpared, elsewhere},
		"drain and refresh":      {slowsAction("stop", "8"), stopsRemote, refreshesAll, elsewhere, remoteIsSpared},
		"drain and controller":   {slowsAction("stop", "8"), stopsRemote, killsController, elsewhere, remoteIsSpared},
		"reload and controller":  {monitored, configures(explicitConnection + "reconnect_interval=5s"), killsController, recoversFromCrash, remoteIsSpared},
		"refresh and controller": {monitored, refreshesAll, killsController, recoversFromCrash, remoteIsSpared},
		"rename": {func(c *cluster) {
			c.restoreBackup([]string{`primitive id="node4"`, `primitive id="node6"`, `rsc="node4"`, `rsc="node6"`, `node="node4"`, `node="node6"`})
		}, remoteIsSpared, serviceReaches(1, 2, 3, 4)},
		"delete and refresh":  {slowsAction("stop", "8"), runsTool("crm -F configure delete node4"), refreshesAll, remoteIsSpared, elsewhere},
		"disable and refresh": {slowsAction("stop", "8"), runsTool("crm resource stop node4"), refreshesAll, remoteIsSpared, elsewhere},
		"address reverted": {
			monitored, beginsMaintenance, readdresses, refreshesAll,
			configures(explicitConnection), endsMaintenance, recoversFromCrash, remoteIsSpared,
		},
		"kept orphan":       {configures("property stop-orphan-resources=false"), runsTool("crm -F configure delete node4"), refreshesAll, killsRemote},
		"cloned connection": {configures("clone copies node4"), refreshesAll},
		"lock": {
			configures("property shutdown-lock=true"), stopsRemote,
			startsRemote, runsTool("crm resource cleanup node4"), serviceReaches(4), dies, elsewhere,
		},
		"restart during start": {
			runsTool("crm resource stop svc"), configures(explicitConnection + "meta allow-migrate=false"),
			slowsAction("start", "9"), runsTool("crm resource start svc"), killsController,
			runsTool("crm node standby node2"), serviceReaches(4), remoteIsSpared,
		},
		"stray and cold start": {beginsMaintenance, stopsRemote, startsRemote, configures(service + "2"), cyclesPower, endsMaintenance},
		"renamed while away": {
			beginsMaintenance, stopsRemote,
			func(c *cluster) { c.restoreBackup([]string{`"svc"`, `"web"`, `score="200"`, `score="1"`}) }, startsRemote, endsMaintenance,
		},
		"discovery and cold start": {beginsMaintenance, configures("location far svc resource-discovery=never 1: node4"), cyclesPower, endsMaintenance},
		"failure reported": {
			configures(explicitConnection + "reconnect_interval=3s"),
			dies, elsewhere, startsRemote, serviceReaches(4), dies, elsewhere,
		},
	})
}

// This test checks that a cold start of the cluster nodes does not cause a second copy of a service. The service's
// configuration has location rules that set resource-discovery. The service keeps running on the remote node node4, and
// the configuration does not change during the outage.
func TestDiscoveryRulesDoNotDuplicateRemoteService(t *testing.T) {
	withRule := func(lifetime, rule string) []remoteStep {
		ready := func(node string) remoteStep {
			return runsTool("crm_attribute -n ready -v 1 -l " + lifetime + " -N " + node)
		}
		return []remoteStep{
			runsTool("crm_attribute -n ready -v 1 -N node3"), ready("node4"), configures("location usable svc " + rule), serviceReaches(4),
			cyclesPower, remoteIsSpared,
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control":   withRule("reboot", "rule -inf: not_defined ready"),
		"permanent": withRule("forever", "resource-discovery=exclusive rule 0: defined ready"),
		"exclusive": withRule("reboot", "resource-discovery=exclusive rule 0: defined ready"),
		"never":     withRule("reboot", "resource-discovery=never rule -inf: not_defined ready"),
		"no probes": {configures("property enable-startup-probes=false\nrsc_defaults resource-stickiness=500\n" +
			"location far svc 1: node4"), cyclesPower, remoteIsSpared, serviceReaches(4)},
	})
}

func TestFailedConnectionStartDoesNotDuplicateRemoteService(t *testing.T) {
	cold := func(options string) []remoteStep {
		return []remoteStep{
			configures(explicitConnection + "op start interval=0 timeout=2s " + options),
			func(c *cluster) { c.powerOff(1, 2, 3); c.dropPackets("ip daddr 127.0.0.14") }, cyclesPower,
			func(c *cluster) { c.pause(15 * time.Second) },
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"ignore": cold("on-fail=ignore"),
		"block":  cold("on-fail=block"),
		"expiry": cold("meta failure-timeout=3s"),
	})
}

// This test checks that the service runs again if a remote node is unreachable for a while after a cold start. The
// cluster must eventually either connect to the remote node or fence it, even if the connection's start has
// on-fail=ignore.
func TestRemoteNodeRecoversAfterIgnoredStartFailure(t *testing.T) {
	steps := func(options string) []remoteStep {
		return []remoteStep{
			configures(explicitConnection + "op monitor interval=5s timeout=5s op start interval=0 timeout=2s " + options),
			func(c *cluster) { c.powerOff(4, 1, 2, 3) }, cyclesPower,
			func(c *cluster) { c.pause(15 * time.Second) }, startsRemote,
			func(c *cluster) { lab.Until(c.t, limit, "the service runs", c.runsOn(1, 2, 3, 4)) },
		}
	}
	unmonitored := steps("")
	unmonitored[0] = configures(explicitConnection + "op start interval=0 timeout=2s on-fail=ignore")
	runRemoteScenarios(t, map[string][]remoteStep{"control": steps(""), "ignore": steps("on-fail=ignore"), "no monitor": unmonitored})
}
