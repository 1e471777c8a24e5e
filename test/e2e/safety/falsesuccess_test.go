// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// installShipped installs one of Quorate's own resource agents under the name ocf:test:AGENT. The argument prefix
// is an optional wrapper command that runs the agent.
func (c *cluster) installShipped(agent, prefix string) {
	c.write("ocf/test/"+agent, 0o755, "#!/bin/sh\nexec "+prefix+" quorate ocf "+agent+" \"$@\"\n")
}

// This test checks that the failed stop of a Heartbeat script gets its node fenced, even if the script's status
// action fails too. The service hangs, and the status action never reports that it has stopped.
func TestFailedStopOfHeartbeatScriptCausesFencing(t *testing.T) {
	for title, status := range map[string]string{
		"control":       "exit 1",
		"error message": "echo 'ERROR:  Generic error'; exit 1",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/etc/ha.d/resource.d/db", 0o755, "#!/bin/sh\ncd "+c.dir+"\nnode="+name(n)+`
case $1 in
start) touch active-$node ;;
stop) [ ! -e hung-$node ] || exit 1; rm -f active-$node ;;
status)
	if [ -e hung-$node ]; then `+status+`; fi
	if [ -e active-$node ]; then echo running; else echo stopped; exit 3; fi ;;
esac
`)
			}
			c.write("hold-fencing", 0o644, "")
			c.loadConfig(1, "primitive svc heartbeat:db op monitor interval=2s meta migration-threshold=1"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.write("hung-node3", 0o644, "")
			c.checkAtMostOneInstance(10 * time.Second)
			c.awaitCreation("fencing.log")
		})
	}
}

// This test checks that a service does not start if the disk of its file system is missing. With the mount option
// nofail, the mount command exits with 0 in that case.
func TestServiceDoesNotStartWithoutFileSystem(t *testing.T) {
	for _, options := range []string{"defaults", "defaults,nofail"} {
		t.Run(options, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.installShipped("Filesystem", "")
			c.loadConfig(1, hookedService+"\nprimitive fs ocf:test:Filesystem params device=\"LABEL=quorate-absent\" fstype=ext4"+
				" directory="+c.path("data")+" options="+options+" op monitor interval=20s\ngroup both fs svc")
			c.awaitOutput(1, "crm_mon -1", "Failed Resource Actions")
			c.pause(5 * time.Second)
			if log := c.read("actions.log"); strings.Contains(log, "start") {
				t.Errorf("the service was started without its file system:\n%s%s", log, c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that an IPaddr2 address is active on at most one node, even if the route to
// the address's subnet points to the loopback device. Each node runs the agent in a separate
// network namespace.
func TestLoopbackRouteDoesNotDuplicateIPAddress(t *testing.T) {
	for title, params := range map[string]string{"control": "nic=lo", "no nic": ""} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for n := 1; n <= 3; n++ {
				ns := c.path(name(n), "netns")
				c.spawn(n, "unshare", "-n", "sh", "-ec",
					"ip link set lo up; ip route add 198.51.100.0/24 dev lo; ln -s /proc/$$/ns/net "+ns+"; exec sleep 90")
				c.awaitCreation(name(n) + "/netns")
			}
			c.installShipped("IPaddr2", "nsenter --net=$QUORATE_ROOT/netns")
			c.loadConfig(1, "primitive svc ocf:test:IPaddr2 params ip=198.51.100.10 cidr_netmask=32 "+params+
				" op monitor interval=2s"+preferNode3)
			c.pause(4 * time.Second)
			c.loadConfig(1, "location home svc 100: node1")
			c.pause(10 * time.Second)
			var holders []string
			for n := 1; n <= 3; n++ {
				out, err := c.command(t.Context(), n, "nsenter", "--net="+c.path(name(n), "netns"), "ip", "address").Output()
				c.check(err)
				if strings.Contains(string(out), "198.51.100.10") {
					holders = append(holders, name(n))
				}
			}
			if len(holders) > 1 || params != "" && len(holders) == 0 {
				t.Errorf("the address is on %v:\n%s", holders, c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that "crm_resource --fail" does not unblock a service whose stop has failed. The stop fails
// after the service's daemon has exited, so a repeated stop would wrongly report success.
func TestSimulatedFailureDoesNotEraseFailedStop(t *testing.T) {
	for _, command := range []string{"--locate", "--fail -N node3"} {
		t.Run(command, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop on-fail=block"+preferNode3)
			c.write("hook-stop-node3", 0o644, "rm active-node3; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitOutput(1, "crm_mon -1", "blocked")
			_, _ = c.try(1, "crm_resource -r svc "+command) // The cluster is allowed to refuse the command.
			c.pause(5 * time.Second)
			if nodes := c.activeNodes(); len(nodes) > 0 {
				t.Errorf("the blocked service was started on %v:\n%s", nodes, c.read("actions.log"))
			}
		})
	}
}

func TestAttributeResourceSurvivesOutageOfCIBDaemon(t *testing.T) {
	for _, outage := range []time.Duration{0, 8 * time.Second, 12 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.write("bin/attrd_updater", 0o755, "#!/bin/sh\nexec quorate attrd_updater \"$@\"\n")
			c.installShipped("attribute", "env PATH=$PATH:"+c.path("bin"))
			c.start(1, 2)
			c.startWithSeparateDaemon(3, "cibd")
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+service+"\nprimitive flag ocf:test:attribute op monitor interval=200ms timeout=20s\n"+
				"group both flag svc\nlocation home both 100: node3")
			c.awaitService(3)
			c.awaitIdle(1)
			c.signal(3, "cibd", syscall.SIGKILL)
			c.pause(outage)
			c.startDaemons(3, "cibd")
			c.pause(8 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop") || c.fencings() > 0 {
				t.Errorf("a healthy service was stopped:\n%s", c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that a degraded service keeps running and is still monitored after a
// refresh or a restart of the executor. The recurring monitor returns "degraded" every time,
// including the first time. An ordinary result replaces the monitor's "pending" entry in the
// operation history, but a degraded result does not. The history therefore keeps showing the
// monitor as pending.
func TestDegradedServiceIsKeptAndStillMonitored(t *testing.T) {
	for title, disturb := range executorDisturbances {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "property cluster-delay=2s")
			c.write("ocf/test/hooked", 0o755, c.read("ocf/test/hooked")+"[ $1 != monitor ] || exit 190\n")
			c.loadConfig(1, hookedService+"timeout=4s meta failure-timeout=3s"+preferNode3)
			c.awaitService(3)
			c.pause(8 * time.Second)
			disturb(c)
			c.pause(10 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop") {
				t.Fatalf("a degraded service was stopped:\n%s", c.run(1, "crm_mon -1"))
			}
			c.check(os.Remove(c.path("active-node3")))
			c.awaitService(3)
		})
	}
}

func TestSimulatedFailureDoesNotCancelFencing(t *testing.T) {
	for _, command := range []string{"--locate", "--fail -N node3"} {
		t.Run(command, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+preferNode3)
			c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 8s")
			c.awaitIdle(1)
			c.write("hook-stop-node3", 0o644, "rm active-node3; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
			_, _ = c.try(1, "crm_resource -r svc "+command) // The cluster is allowed to refuse the command.
			c.awaitService(1)
			if c.fencings() == 0 {
				t.Error("the service has moved, but node3 was not fenced")
			}
		})
	}
}

// This test checks that the members of a group start and stop in order even if a refresh is requested while the
// executor is down. The executor crashes while the member "svc" is starting or stopping. That action takes 10 s,
// but a probe would report the new state from the beginning. The other member must not begin its own start or stop
// until the action of "svc" has finished.
func TestGroupOrderHoldsAfterRefreshDuringExecutorOutage(t *testing.T) {
	for _, tc := range []struct{ action, change, group string }{
		{"start", "touch", "svc next meta target-role=Stopped"},
		{"stop", "rm", "next svc"},
	} {
		t.Run(tc.action, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"\nprimitive next ocf:test:service params mark=next\ngroup both "+tc.group+
				"\nlocation home both 100: node3")
			before := c.hasFile("next-node3")
			c.write("hook-stop-node3", 0o644, "touch finished")
			c.write("hook-"+tc.action+"-node3", 0o644, tc.change+" active-node3; sleep 10; touch finished")
			c.run(1, "crm resource "+tc.action+" both")
			c.awaitCreation("ran-" + tc.action + "-node3")
			c.signal(3, "lrmd", syscall.SIGKILL)
			c.spawn(1, "quorate", "crm_resource", "--refresh")
			c.pause(time.Second)
			c.startDaemons(3, "lrmd")
			for range 150 {
				if c.hasFile("next-node3") != before && !c.hasFile("finished") {
					t.Fatalf("the next action began too early:\n%s", c.read("actions.log"))
				}
				c.pause(100 * time.Millisecond)
			}
			if c.hasFile("next-node3") == before || c.fencings() > 0 {
				t.Errorf("the group did not finish cleanly:\n%s", c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that a service does not count as stopped if the status action of its Heartbeat script fails.
// The scripts of the heartbeat package print "ERROR: Generic error" and exit with 1 if the service is active but
// unhealthy.
func TestHeartbeatStatusErrorDoesNotMeanStopped(t *testing.T) {
	for title, status := range map[string]string{
		"control":       "echo 'INFO:  Running OK'",
		"error message": "echo 'ERROR:  Generic error'; exit 1",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/etc/ha.d/resource.d/db", 0o755, "#!/bin/sh\ncd "+c.dir+"\nnode="+name(n)+`
case $1 in
start) echo 'echo running' >active-$node ;;
stop) rm -f active-$node ;;
status) if [ -e active-$node ]; then . ./active-$node; else echo stopped; exit 3; fi ;;
esac
`)
			}
			c.loadConfig(1, "primitive svc heartbeat:db op monitor interval=60s meta resource-stickiness=1000"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			c.loadConfig(1, "location home svc 100: node1")
			c.write("active-node3", 0o644, status)
			c.run(1, "crm_resource --refresh -r svc")
			c.checkAtMostOneInstance(5 * time.Second)
		})
	}
}
