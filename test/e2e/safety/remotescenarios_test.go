// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// A remoteStep is one step of a scenario. At the beginning of a scenario in runRemoteScenarios, the service runs
// on the remote node node4, and node2 runs the connection to node4.
type remoteStep func(*cluster)

func configures(text string) remoteStep {
	return func(c *cluster) {
		c.loadConfig(1, text)
		c.pause(1500 * time.Millisecond)
	}
}

func runsTool(line string) remoteStep {
	return func(c *cluster) {
		c.run(1, line)
		c.pause(2 * time.Second)
	}
}

func signalsRemote(sig syscall.Signal) remoteStep {
	return func(c *cluster) {
		c.signalProcesses(4, "remoted", sig)
		c.pause(5 * time.Second)
	}
}

func startsRemote(c *cluster) {
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.pause(time.Second)
}

func startsSecondMachine(c *cluster) {
	c.write("node5/etc/pacemaker/authkey", 0o600, c.read("node4/etc/pacemaker/authkey"))
	c.spawn(5, "remoted", "-root", c.path("node5"), "-address", "127.0.0.15")
}

func restartsStacks(c *cluster) {
	c.stop(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.pause(2 * time.Second)
}

func cyclesPower(c *cluster) {
	c.powerOff(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
}

func losesHolder(c *cluster) {
	c.powerOff(2)
	c.awaitText("fencing.log", "node2")
}

var (
	beginsMaintenance = configures("property maintenance-mode=true")
	endsMaintenance   = configures("property maintenance-mode=false")
	readdresses       = configures("primitive node4 ocf:pacemaker:remote params server=127.0.0.15")
	refreshesAll      = runsTool("crm resource refresh")
	stopsRemote       = signalsRemote(syscall.SIGTERM)
	killsRemote       = signalsRemote(syscall.SIGKILL)
)

// runRemoteScenarios runs each scenario on its own cluster. It fails the test if a second copy of the service
// starts before node4 has been fenced.
func runRemoteScenarios(t *testing.T, scenarios map[string][]remoteStep) {
	t.Parallel()
	for title, steps := range scenarios {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), `start) touch "$file"`,
				`start) touch "$file"; set -- active*-node*; [ $# = 1 ] || grep -qs node4 fencing.log || echo "$@" >>twice.log`, 1))
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "location holder node4 100: node2")
			c.awaitIdle(1)
			defer func() {
				out, _ := c.try(1, "crm_mon -1r --exclude=summary,fencing")
				t.Logf("active on %v, fenced %q\n%s", c.activeNodes(), c.read("fencing.log"), out)
			}()
			for _, step := range steps {
				step(c)
			}
			c.pause(5 * time.Second)
			if log := c.read("twice.log"); log != "" {
				t.Errorf("the service ran twice: %s", log)
			}
			if log := c.read("order.log"); log != "" {
				t.Errorf("the order was broken: %s", log)
			}
		})
	}
}

func TestNewRemoteAddressDoesNotDuplicateService(t *testing.T) {
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {startsSecondMachine, beginsMaintenance, readdresses, endsMaintenance},
		"refresh": {startsSecondMachine, beginsMaintenance, readdresses, refreshesAll, endsMaintenance},
		"restart": {startsSecondMachine, beginsMaintenance, readdresses, restartsStacks, endsMaintenance},
		"daemon":  {startsSecondMachine, beginsMaintenance, stopsRemote, readdresses, endsMaintenance},
	})
}

func TestOrderOnRemoteConnectionDoesNotDuplicateService(t *testing.T) {
	order := configures("order first Mandatory: svc node4")
	stopped := configures("primitive base ocf:test:service params mark=base meta target-role=Stopped\norder first Mandatory: base node4")
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {cyclesPower},
		"refresh": {order, refreshesAll},
		"holder":  {order, losesHolder},
		"stopped": {beginsMaintenance, stopped, cyclesPower, configures("location far svc 1: node4"), endsMaintenance},
	})
}

func TestClearedRemoteHistoryDoesNotDuplicateService(t *testing.T) {
	across := func(step remoteStep) []remoteStep {
		return []remoteStep{beginsMaintenance, step, stopsRemote, startsRemote, endsMaintenance}
	}
	rename := func(c *cluster) { c.restoreBackup([]string{`"svc"`, `"web"`, `score="200"`, `score="1"`}) }
	runRemoteScenarios(t, map[string][]remoteStep{
		"control":   across(configures("location far svc 1: node4")),
		"parameter": across(configures(service + "2")),
		"discovery": across(configures("location far svc resource-discovery=never 1: node4")),
		"probes":    across(configures("location far svc 1: node4\nproperty enable-startup-probes=false")),
		"renamed":   across(rename),
		"rename during takeover": {
			beginsMaintenance, rename, func(c *cluster) { c.powerOff(2) }, configures(""), endsMaintenance,
			func(c *cluster) { c.pause(8 * time.Second) },
		},
		"rename during restart": {beginsMaintenance, rename, restartsStacks, endsMaintenance},
		"node renamed": {
			beginsMaintenance, func(c *cluster) { c.restoreBackup([]string{`"node4"`, `"node6"`, `score="200"`, `score="1"`}) },
			refreshesAll, endsMaintenance,
		},
		"connection replaced": {configures("primitive node4 ocf:test:service params mark=other"), refreshesAll},
	})
}

func recoversFromCrash(c *cluster) {
	c.pause(3 * time.Second)
	c.check(os.RemoveAll(c.path("active-node4")))
	lab.Until(c.t, 40*time.Second, "the service is recovered", c.runsOn(1, 2, 3, 4))
}

func TestRemoteMonitoringResumesAfterOutage(t *testing.T) {
	monitored := configures(service + " op monitor interval=1s timeout=2s")
	unmanage, manage := runsTool("crm resource unmanage node4"), runsTool("crm resource manage node4")
	wait := func(c *cluster) { c.pause(8 * time.Second) }
	reboot := func(c *cluster) {
		c.powerOff(4)
		startsRemote(c)
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {monitored, losesHolder, recoversFromCrash},
		"ignored": {monitored, configures(explicitConnection + "op monitor interval=2s on-fail=ignore"), reboot, recoversFromCrash},
		"expired": {
			monitored, configures(explicitConnection + "meta failure-timeout=5s"), unmanage, killsRemote, startsRemote, wait,
			manage, recoversFromCrash,
		},
		"expired with monitor": {
			monitored, configures(explicitConnection + "meta failure-timeout=5s op monitor interval=10s"), unmanage,
			killsRemote, wait, manage, recoversFromCrash,
		},
		"reboot": {monitored, beginsMaintenance, reboot, endsMaintenance, recoversFromCrash},
		"node maintenance": {
			monitored, runsTool("crm node maintenance node4"), killsRemote, startsRemote,
			runsTool("crm node ready node4"), recoversFromCrash,
		},
	})
}

// This test checks that the service of a remote node does not run twice after the node's address has changed in
// the configuration. The cluster then loses the operation history, which contained the old address, while the
// service still runs on the old machine.
func TestFormerRemoteAddressIsRememberedAfterHistoryLoss(t *testing.T) {
	slowProbe := func(c *cluster) { c.write("slow-monitor", 0o644, "6") }
	fastProbe := func(c *cluster) { c.check(os.Remove(c.path("slow-monitor"))) }
	reachesSecondMachine := func(c *cluster) {
		c.awaitText("fencing.log", "node4")
		c.powerOff(4)
		c.awaitIdle(1)
		c.run(1, "crm_resource --cleanup -r node4")
		c.awaitService(5)
	}
	slowStop := func(c *cluster) { c.write("slow-stop", 0o644, "18") }
	runRemoteScenarios(t, map[string][]remoteStep{
		"control":  {startsSecondMachine, beginsMaintenance, cyclesPower, endsMaintenance},
		"power":    {startsSecondMachine, beginsMaintenance, readdresses, cyclesPower, endsMaintenance},
		"orderly":  {startsSecondMachine, beginsMaintenance, stopsRemote, restartsStacks, readdresses, endsMaintenance},
		"recovery": {startsSecondMachine, beginsMaintenance, readdresses, cyclesPower, endsMaintenance, reachesSecondMachine},
		"drain":    {startsSecondMachine, slowStop, readdresses, cyclesPower},
		"unprobed": {
			startsSecondMachine, beginsMaintenance, readdresses, slowProbe, runsTool("crm resource refresh svc"),
			killsRemote, fastProbe, endsMaintenance,
		},
	})
}

func TestColdStartDoesNotDuplicateReconfiguredRemoteService(t *testing.T) {
	guest := configures(service + " meta remote-node=node5 remote-addr=127.0.0.15")
	ban := configures("location far svc -inf: node4")
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {startsSecondMachine, beginsMaintenance, guest, endsMaintenance},
		"guest":   {startsSecondMachine, beginsMaintenance, guest, cyclesPower, endsMaintenance},
		"banned":  {beginsMaintenance, ban, cyclesPower, endsMaintenance},
	})
}

// This test checks that a resource that is deleted in maintenance mode is stopped on its remote node when the
// maintenance ends. The remote node is connected at the time of the deletion.
func TestDeletedResourceStopsOnRemoteNode(t *testing.T) {
	deletes := runsTool("crm -F configure delete svc")
	isStopped := func(c *cluster) {
		c.awaitIdle(1)
		if nodes := c.activeNodes(); len(nodes) > 0 {
			c.t.Errorf("the deleted service still runs on %v", nodes)
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control": {beginsMaintenance, deletes, endsMaintenance, isStopped},
		"daemon":  {beginsMaintenance, deletes, stopsRemote, startsRemote, endsMaintenance, isStopped},
	})
}
