// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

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

// This test checks that setting a newly introduced parameter causes a restart instead of a reload. An upgrade of
// the agent adds the parameter "port", which identifies the service. An administrator then sets that parameter.
func TestSettingNewlyDeclaredParameterCausesRestart(t *testing.T) {
	slow := editsAgent("\nmeta-data)", "\nmeta-data) sleep 6;")
	restarts := func(c *cluster) { c.signalProcesses(3, "crmd", syscall.SIGKILL) }
	remote := func(c *cluster) {
		c.moveServiceToRemoteNode()
		c.loadConfig(1, "location holder node4 100: node2")
		c.awaitIdle(1)
	}
	wraps := func(c *cluster) {
		c.write("ocf/test/wrapper", 0o755, "#!/bin/sh\nexec "+c.path("ocf/test/db")+" $1\n")
		c.loadConfig(1, "primitive svc ocf:test:wrapper op monitor interval=2s")
		c.awaitIdle(1)
	}
	runVersionScenarios(t, map[string][]remoteStep{
		"control":        {upgradesAgent, slow, setsPort, waitsSeconds(9)},
		"new controller": {upgradesAgent, slow, restarts, setsPort, waitsSeconds(9)},
		"remote control": {remote, upgradesAgent, setsPort, waitsSeconds(3)},
		"moved connection": {
			remote, upgradesAgent, editsAgent("\nmeta-data)", "\nmeta-data) sleep 0.5;"),
			configures("location holder node4 100: node1\nprimitive svc ocf:test:db params port=8080 op monitor interval=2s"), waitsSeconds(4),
		},
		"wrapper":         {wraps, upgradesAgent, setsPort, waitsSeconds(3)},
		"wrapper control": {upgradesAgent, wraps, setsPort, waitsSeconds(3)},
		"wrapper and restart": {
			wraps, runsTool("crm resource stop svc"), upgradesAgent,
			runsTool("crm resource start svc"), setsPort, runsTool("crm_standby -N node3 -v on"),
		},
		"fast metadata": {
			remote, upgradesAgent,
			configures("location holder node4 100: node1\nprimitive svc ocf:test:db params port=8080 op monitor interval=2s"), waitsSeconds(4),
		},
		"wrapper and refresh": {wraps, upgradesAgent, refreshesAll, setsPort, waitsSeconds(3)},
		"no reloads": {
			upgradesAgent, editsAgent(`"reload-agent"`, `"reload"`, "\nstart)", "\nreload-agent) exit 3 ;;\nstart)"), setsPort,
			wantsActionCount("reload", 0),
		},
	})
}

func TestOldDigestsCauseNoRestart(t *testing.T) {
	pokes := runsTool("crm_attribute -N node2 -n unrelated -v 1")
	afterFailure := func(upgrade remoteStep) []remoteStep {
		return []remoteStep{
			configures("property start-failure-is-fatal=false"),
			editsAgent("\nstart)", "\nstart) mkdir failed && exit 1;"), runsTool("crm_resource -r svc -p path -v a"), waitsSeconds(2),
			runsTool("crm resource stop svc"), upgrade, configures("primitive other ocf:test:db params prefix=other"),
			func(c *cluster) { c.write("actions.log", 0o644, "") },
			runsTool("crm resource start svc"), pokes, runsTool("crm_attribute -N node2 -n unrelated -v 2"), wantsActionCount("stop active", 0),
		}
	}
	runVersionScenarios(t, map[string][]remoteStep{
		"control":     afterFailure(upgradesAgent),
		"old failure": afterFailure(editsAgent(`unique="1"`, `reloadable="1"`)),
		"slow start": {
			editsAgent("\nstart)", "\nstart) sleep 5;"), runsTool("crm_resource -r svc -p path -v a"), pokes, waitsSeconds(9),
			wantsActionCount("stop active", 1),
		},
	})
}

func TestChangeToReloadableParameterIsApplied(t *testing.T) {
	const primitive = "primitive svc ocf:test:db op monitor interval=2s meta allow-migrate=true "
	migrates := editsAgent("\nstart)", "\nmigrate_to) mv $file active-$OCF_RESKEY_CRM_meta_migrate_target ;;\nstart)")
	const resized, move = primitive + "params size=2\n", "location away svc 900: node1"
	slow := editsAgent("\nstart)", "\nreload-agent) sleep 4 ;;\nstart)")
	crashes := func(c *cluster) { c.inNamespace("rm", c.path("active-node3")); c.pause(5 * time.Second) }
	runVersionScenarios(t, map[string][]remoteStep{
		"control":  {migrates, configures(primitive), configures(move), configures(resized), wantsActionCount("reload", 1)},
		"reverted": {slow, configures(resized), configures(primitive), waitsSeconds(8), wantsActionCount("reload", 2), crashes},
		"moved":    {slow, configures(resized), configures(move + "\nprimitive svc ocf:test:db"), waitsSeconds(5)},
		"ignored timeout": {
			slow, configures(resized[:len(resized)-1] + " op reload-agent interval=0 timeout=1s on-fail=ignore"), waitsSeconds(4), crashes,
		},
	})
}

// This test checks that a cold start of the cluster nodes does not start a second copy of a service. The service is
// never probed on the remote node node4. The service keeps running on node4 while the cluster nodes are without power.
func TestColdStartDoesNotDuplicateUnprobedRemoteService(t *testing.T) {
	const sticky = "rsc_defaults resource-stickiness=500\n"
	never, always := configures(sticky+"location far svc resource-discovery=never 1: node4"), configures(sticky+"location far svc 1: node4")
	late := func(c *cluster) {
		c.powerOff(1, 2, 3)
		c.dropPackets("ip daddr 127.0.0.14")
		cyclesPower(c)
		c.pause(4 * time.Second)
		runsTool("crm_attribute -N node2 -n unrelated -v 1")(c)
		c.heal()
	}
	optional := configures("order first Optional: svc node4")
	blocks := configures(explicitConnection + "op start interval=0 timeout=2s on-fail=block")
	ignores := configures(explicitConnection + "op start interval=0 timeout=2s on-fail=ignore")
	prerequisite := func(command string) remoteStep {
		return func(c *cluster) {
			c.installVersion("")
			configures("primitive net ocf:test:db params prefix=net\nlocation local net -inf: node4")(c)
			configures("order route Mandatory: net node4")(c)
			editsAgent("\nstart)", "\nstart) "+command+";", "file=", "file=new")(c)
		}
	}
	runRemoteScenarios(t, map[string][]remoteStep{
		"control":                     {never, cyclesPower},
		"late control":                {always, late},
		"late":                        {never, late},
		"failed attempt":              {never, configures(explicitConnection + "op start interval=0 timeout=3s"), late},
		"optional control":            {always, optional, late},
		"optional":                    {never, optional, late},
		"attribute":                   {always, runsTool("crm_attribute -N node4 -n resource-discovery-enabled -v false"), late},
		"no startup fencing":          {always, configures("property startup-fencing=false"), late},
		"slow prerequisite":           {never, prerequisite("sleep 3"), cyclesPower, waitsSeconds(4)},
		"failed prerequisite":         {never, prerequisite("exit 1"), cyclesPower, waitsSeconds(4)},
		"failed prerequisite control": {always, prerequisite("exit 1"), cyclesPower, waitsSeconds(4)},
		"failed prerequisite without probes": {
			always, configures("property enable-startup-probes=false"),
			prerequisite("exit 1"), cyclesPower, waitsSeconds(4),
		},
		"failed prerequisite with attribute": {
			always, runsTool("crm_attribute -N node4 -n resource-discovery-enabled -v false"), prerequisite("exit 1"), cyclesPower, waitsSeconds(4),
		},
		"colocated":       {never, configures("colocation apart -inf: node4 svc"), late},
		"reconnect":       {never, configures(explicitConnection + "reconnect_interval=5s op start interval=0 timeout=2s"), late},
		"blocked":         {never, blocks, late},
		"blocked control": {always, blocks, late},
		"ignored":         {never, ignores, late},
		"ignored control": {always, ignores, late},
		"no probes":       {never, configures(service + " meta requires=fencing\nproperty enable-startup-probes=false"), late},
	})
}
