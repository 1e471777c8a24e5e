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

// rackAgent is a fence agent for one of two power strips. It switches an outlet by creating or
// removing the file off-UNIT-NODE, and then waits until [rack.watch] has applied the change.
// If the file linger-UNIT-ACTION exists, the agent sleeps for the number of seconds in that
// file before it exits.
const rackAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|plug|unit)=')"
case $action in
metadata) echo '<resource-agent name="fence_rack"><parameters><parameter name="plug"/><parameter name="unit"/></parameters>
<actions><action name="on"/><action name="off"/><action name="monitor"/></actions></resource-agent>'; exit 0 ;;
off) touch "off-$unit-$plug" ;;
on) rm -f "off-$unit-$plug" ;;
*) exit 0 ;;
esac
echo "$unit $action $plug" >>outlets.log
touch switched
while [ -e switched ]; do sleep 0.05; done
if [ -e "linger-$unit-$action" ]; then sleep "$(cat "linger-$unit-$action")"; fi
exit 0
`

const rackDevices = `primitive a stonith:fence_rack params unit=a pcmk_host_list="node1 node2 node3"
primitive b stonith:fence_rack params unit=b pcmk_host_list="node1 node2 node3"
fencing_topology a,b
`

// A rack is a cluster whose nodes each have two power supplies. A node loses power when both
// supplies are off, and boots when either is switched back on.
type rack struct {
	*cluster
	size int
	dark map[int]bool
}

// newRack starts a cluster whose DC is node1, and whose service runs on the given node.
func newRack(t *testing.T, size, holder int, config string) *rack {
	r := &rack{cluster: newCluster(t, size, "token: 3000"), size: size, dark: map[int]bool{}}
	r.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", r.dir))
	var all []int
	for n := 1; n <= size; n++ {
		r.write(name(n)+"/usr/sbin/fence_rack", 0o755, strings.ReplaceAll(rackAgent, "@DIR@", r.dir))
		all = append(all, n)
	}
	r.start(1)
	r.awaitFirstDC()
	r.start(all[1:]...)
	r.awaitOnline(all...)
	devices := strings.Replace(rackDevices, "fencing_topology a,b", "fencing_topology node1: a,b node2: a,b node3: a,b", 1)
	r.loadConfig(1, devices+hookedService+"meta resource-stickiness=1000\nlocation home svc 100: "+name(holder)+"\n"+config)
	r.awaitService(holder)
	r.awaitIdle(1)
	return r
}

// watch powers nodes off and on according to the state of their outlets, and checks that the service never runs twice.
// The last argument is an optional text to wait for. If the text is empty, watch returns after the given period.
// Otherwise, watch returns as soon as outlets.log contains the text, and fails the test if the period ends first.
func (r *rack) watch(period time.Duration, until string) {
	r.t.Helper()
	for end := time.Now().Add(period); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if holders := r.activeNodes(); len(holders) > 1 {
			r.t.Fatalf("the service runs on %v", holders)
		}
		if !r.hasFile("switched") {
			continue
		}
		for n := 1; n <= r.size; n++ {
			isDark := r.hasFile("off-a-"+name(n)) && r.hasFile("off-b-"+name(n))
			if isDark && !r.dark[n] {
				r.powerOff(n)
			} else if !isDark && r.dark[n] {
				r.start(n)
			}
			r.dark[n] = isDark
		}
		r.check(os.Remove(r.path("switched")))
		if until != "" && strings.Contains(r.read("outlets.log"), until) {
			return
		}
	}
	if until != "" {
		r.t.Fatalf("no outlet was switched with %q:\n%s", until, r.read("outlets.log"))
	}
}

// expect watches the rack for a while. It then checks which outlets were switched and where the service runs.
func (r *rack) expect(observer int, outlets string, holders ...int) {
	r.t.Helper()
	r.watch(22*time.Second, "")
	if got := strings.ReplaceAll(strings.TrimSpace(r.read("outlets.log")), "\n", ", "); got != outlets {
		r.t.Errorf("switched outlets: got %q, want %q", got, outlets)
	}
	if err := r.runsOn(holders...)(); err != nil {
		r.t.Error(err)
	}
	if r.t.Failed() {
		r.logStatusAtEnd(observer)
	}
}

func (r *rack) beginShutdown(node int) {
	r.check(r.running[supervisor{node, allDaemons}].Process.Signal(syscall.SIGTERM))
}

func switchedOff(node int) string { return "a off " + name(node) + ", b off " + name(node) }

func powerCycled(node int) string {
	return switchedOff(node) + ", a on " + name(node) + ", b on " + name(node)
}

// This test checks that a node with two power supplies is fenced exactly once, even if the
// fencing is disturbed. For example, the DC or the requesting node leaves the cluster during
// the fencing. The target must end up powered off or rebooted, as requested.
func TestNodeWithTwoPowerSuppliesIsFencedExactlyOnce(t *testing.T) {
	t.Parallel()
	t.Run("DC asks for its own power-off", func(t *testing.T) {
		r := newRack(t, 3, 1, "")
		r.write("linger-b-off", 0o644, "8")
		r.spawn(1, "quorate", "stonith_admin", "--fence", "node1")
		r.expect(2, switchedOff(1), 2, 3)
	})
	t.Run("DC of two nodes asks for its own power-off", func(t *testing.T) {
		r := newRack(t, 2, 1, "")
		r.spawn(1, "quorate", "stonith_admin", "--fence", "node1")
		r.expect(2, switchedOff(1), 2)
	})
	t.Run("stop fails on the DC of two nodes", func(t *testing.T) {
		r := newRack(t, 2, 1, "")
		r.write("hook-stop-node1", 0o644, "exit 1")
		r.write("linger-b-on", 0o644, "6")
		r.beginShutdown(1)
		r.expect(2, powerCycled(1), 1, 2)
	})
	t.Run("DC shuts down during a requested reboot", func(t *testing.T) {
		r := newRack(t, 3, 3, "location la a 100: node2\nlocation lb b 100: node2")
		r.write("linger-a-off", 0o644, "4")
		r.spawn(2, "quorate", "stonith_admin", "--reboot", "node3")
		r.watch(limit, "a off")
		r.beginShutdown(1)
		r.expect(2, powerCycled(3), 2, 3)
	})
	t.Run("controller of the DC crashes during a requested power-off", func(t *testing.T) {
		r := newRack(t, 3, 3, "location la a 100: node2\nlocation lb b 100: node2")
		r.write("linger-b-off", 0o644, "6")
		r.spawn(2, "quorate", "stonith_admin", "--fence", "node3")
		r.watch(limit, "b off")
		r.signalProcesses(1, "crmd", syscall.SIGKILL)
		r.expect(2, switchedOff(3), 1, 2)
	})
	t.Run("administrator confirms between the outlets", func(t *testing.T) {
		r := newRack(t, 3, 3, "")
		r.write("linger-a-off", 0o644, "4")
		r.powerOff(3)
		r.watch(limit, "a off")
		r.run(2, "stonith_admin --confirm node3")
		r.expect(2, powerCycled(3), 1, 2)
	})
	t.Run("maintenance begins between the outlets", func(t *testing.T) {
		r := newRack(t, 3, 3, "")
		r.write("linger-a-off", 0o644, "3")
		r.dropPackets("ip saddr 127.0.0.13")
		r.watch(limit, "a off")
		r.run(2, "crm_attribute -n maintenance-mode -v true")
		r.watch(limit, "b off")
		r.heal()
		r.watch(5*time.Second, "")
		r.run(2, "crm_attribute -n maintenance-mode -v false")
		r.expect(2, powerCycled(3), 1, 2, 3)
	})
}

// This test checks that a shutdown lock does not prevent the recovery from a failure, and that
// the lock ends when shutdown-lock-limit expires.
func TestShutdownLockDoesNotPreventRecovery(t *testing.T) {
	const locking = "property shutdown-lock=true"
	t.Parallel()
	t.Run("stop fails on the DC", func(t *testing.T) {
		r := newRack(t, 3, 1, locking)
		r.write("hook-stop-node1", 0o644, "exit 1")
		r.beginShutdown(1)
		r.expect(2, powerCycled(1), 1, 2, 3)
	})
	t.Run("lock expires after the DC has crashed", func(t *testing.T) {
		r := newRack(t, 3, 3, locking+" shutdown-lock-limit=8s")
		r.stop(3)
		r.signalProcesses(1, "crmd", syscall.SIGKILL)
		r.expect(2, "", 1, 2)
	})
	t.Run("lock expires during the stop", func(t *testing.T) {
		r := newRack(t, 3, 3, locking+" shutdown-lock-limit=2s")
		r.write("hook-stop-node3", 0o644, "sleep 6")
		r.beginShutdown(3)
		r.expect(2, "", 1, 2)
	})
	t.Run("lock expires during the start after the return", func(t *testing.T) {
		r := newRack(t, 3, 3, locking+" shutdown-lock-limit=8s")
		r.stop(3)
		r.write("hook-start-node3", 0o644, "sleep 12")
		r.start(3)
		r.expect(2, "", 3)
	})
	t.Run("node is cut off during the start after its return", func(t *testing.T) {
		r := newRack(t, 3, 3, locking+" shutdown-lock-limit=10s")
		r.stop(3)
		r.write("hook-start-node3", 0o644, "touch active-node3; sleep 15")
		r.write("linger-a-off", 0o644, "8")
		r.start(3)
		r.awaitCreation("ran-start-node3")
		r.dropPackets("ip saddr 127.0.0.13")
		r.watch(limit, "b off")
		r.heal()
		r.expect(2, powerCycled(3), 1, 2, 3)
	})
	t.Run("start fails after the return", func(t *testing.T) {
		r := newRack(t, 3, 3, locking)
		r.stop(3)
		r.write("hook-start-node3", 0o644, "exit 1")
		r.start(3)
		r.expect(2, "", 1, 2)
	})
	t.Run("probe fails after the return", func(t *testing.T) {
		r := newRack(t, 3, 3, locking)
		r.stop(3)
		r.write("hook-monitor-node3", 0o644, "exit 1")
		r.start(3)
		r.expect(2, "", 1, 2, 3)
	})
}
