// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// tracedAgent is the agent of fake services, containers and virtual machines. The file up.RESOURCE.MACHINE exists
// while a resource is active, and top.RESOURCE.MACHINE exists while it is promoted. For a guest node, MACHINE is
// CONTAINER@HOST. The file slow.ACTION.RESOURCE delays an action, and the file fail.ACTION.RESOURCE makes an
// action fail once.
const tracedAgent = `#!/bin/sh
cd @DIR@
r=${OCF_RESOURCE_INSTANCE%:*} m=${QUORATE_ROOT##*/} a=$1
note() { [ $a = monitor ] || echo "$(date +%M:%S.%1N) $a $r $m $*" >>events.log; }
has() { [ -e "$1" ]; }
case $a in meta-data)
	echo '<resource-agent name="traced"><version>1.1</version><parameters/><actions/></resource-agent>'; exit ;;
esac
ip=$OCF_RESKEY_guest
[ -z "$OCF_RESKEY_run_cmd" ] || ip=$(echo "$OCF_RESKEY_run_opts" | sed 's/.* -p \(127[0-9.]*\):.*/\1/')
if [ -e slow.$a.$r ]; then note begins; sleep $(cat slow.$a.$r); fi
for f in fail.$a.$r fail.$a.$r.$m; do
	if [ -e $f ]; then rm $f; note fails; exit 1; fi
done
case $a in
start)
	[ -n "$OCF_RESKEY_many" ] || has up.$r.$m || ! has up.$r.* || note VIOLATION: already up.$r.*
	[ -z "$OCF_RESKEY_needs" ] || has $OCF_RESKEY_needs.* || note VIOLATION: no $OCF_RESKEY_needs
	if [ -n "$ip" ] && ! has up.$r.$m; then
		mkdir -p $r@$m/etc; cp -a node1/etc/pacemaker $r@$m/etc
		env -i PATH="$PATH" QUORATE_ROOT=@DIR@/$r@$m OCF_RA_PATH=@DIR@/ocf \
			setsid @BIN@/remoted -root @DIR@/$r@$m -address $ip >>$r.log 2>&1 </dev/null &
		echo $! >up.$r.$m
	fi
	touch up.$r.$m
	[ -z "$OCF_RESKEY_many" ] || @BIN@/quorate crm_attribute -N $OCF_RESKEY_CRM_meta_on_node -l reboot -n master-$r -v 10 ;;
stop)
	! has up.*.$r@$m || note RESET
	[ -z "$OCF_RESKEY_serves" ] || ! has $OCF_RESKEY_serves.* || note VIOLATION: still $OCF_RESKEY_serves.*
	[ ! -s up.$r.$m ] || kill -9 $(cat up.$r.$m)
	rm -rf up.$r.$m top.$r.$m up.*.$r@$m top.*.$r@$m $r@$m ;;
promote)
	has top.$r.$m || ! has top.$r.* || note VIOLATION: already top.$r.*
	touch top.$r.$m ;;
demote)
	[ -z "$OCF_RESKEY_leads" ] || ! has $OCF_RESKEY_leads.* || note VIOLATION: still $OCF_RESKEY_leads.*
	rm -f top.$r.$m ;;
monitor) has top.$r.$m && exit 8; has up.$r.$m || exit 7 ;;
esac
note
`

// tracedSwitch is a fence agent that waits for three seconds, and then asks the test to cut the target's power by
// creating the file cut.NODE.
const tracedSwitch = `#!/bin/sh
cd @DIR@
in=$(cat)
case $in in
*action=off* | *action=reboot*)
	n=$(echo "$in" | sed -n 's/^nodename=//p')
	echo "$(date +%M:%S.%1N) fencing $n" >>events.log
	sleep 3; touch cut.$n
	while [ -e cut.$n ]; do sleep 0.1; done
	echo "$(date +%M:%S.%1N) fenced $n" >>events.log ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// These constants are building blocks for scripts.
const (
	tracedRemote = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 " +
		"op monitor interval=2s timeout=6s op start interval=0 timeout=5s\nlocation holder node4 100: node3\n"
	tracedGuest = "primitive vm ocf:test:traced params guest=127.0.0.15 meta remote-node=g remote-addr=127.0.0.15 " +
		"op monitor interval=2s\nlocation host vm 100: node3\n"
	tracedService  = "primitive svc ocf:test:traced op monitor interval=2s\n"
	tracedDatabase = "primitive db ocf:test:traced params many=1 op monitor interval=3s op monitor interval=2s role=Promoted\n"

	beginMaintenance = "|load property maintenance-mode=true|idle"
	endMaintenance   = "|load property maintenance-mode=false|idle"
	refreshAll       = "|crm resource refresh|idle"
)

// runScripts runs each script as a subtest.
func runScripts(t *testing.T, scripts map[string]string) {
	for title, script := range scripts {
		t.Run(title, func(t *testing.T) { runScript(t, script) })
	}
}

// runScript runs a script on three cluster nodes and the remote daemon node4. A script consists of a configuration
// followed by steps, all separated by "|". The test fails if a step fails, or if tracedAgent has seen a violation.
func runScript(t *testing.T, script string) {
	c := newCluster(t, 3, "token: 3000")
	fill := strings.NewReplacer("@DIR@", c.Dir, "@BIN@", c.Bin).Replace
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, fill(tracedSwitch))
	}
	for _, agent := range []string{"test/traced", "heartbeat/podman", "heartbeat/IPaddr2"} {
		c.write("ocf/"+agent, 0o755, fill(tracedAgent))
	}
	c.start(1, 2, 3)
	c.runStep("remote")
	c.awaitOnline(1, 2, 3)
	defer func() {
		status, _ := c.try(2, "crm_mon -1r --exclude=summary")
		t.Logf("\n%s\n%s", c.read("events.log"), status)
	}()
	steps := strings.Split(script, "|")
	c.loadConfig(2, fenceDevice+"rsc_defaults resource-stickiness=1\n"+steps[0])
	c.runStep("idle")
	c.write("events.log", 0o644, "")
	for _, step := range steps[1:] {
		c.runStep(strings.TrimSpace(step))
	}
	c.runStep("never VIOLATION")
}

// runStep runs one step of a script. A step that begins with no known verb is a command, which runs on node2.
func (c *cluster) runStep(step string) {
	verb, rest, _ := strings.Cut(step, " ")
	first, second, _ := strings.Cut(rest, " ")
	n, _ := strconv.Atoi(first) // Only some steps have a numeric argument.
	isOK := true
	switch verb {
	case "remote":
		c.write("remote.pid", 0o644, strconv.Itoa(c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14").Process.Pid))
	case "load":
		c.loadConfig(2, rest)
	case "edit": // replace pairs of strings in the configuration
		c.restoreBackup(strings.Fields(rest))
	case "try": // run a command that may fail
		_, _ = c.try(2, rest)
	case "sh":
		c.inNamespace("sh", "-c", "cd "+c.Dir+"; "+rest)
	case "off":
		c.cutPower(n)
	case "stop":
		c.stop(n)
	case "start":
		c.start(n)
	case "crash": // kill a daemon; the arguments are the node and the daemon
		c.signalProcesses(n, second, syscall.SIGKILL)
	case "drop":
		c.dropPackets(rest)
	case "isolate":
		c.isolateNode3()
	case "heal":
		c.heal()
	case "online":
		c.awaitOnline(1, 2, 3)
	case "sleep":
		c.serveSwitch(time.Duration(n)*time.Second, func() bool { return false })
	case "idle":
		c.pause(time.Second)
		isOK = c.serveSwitch(limit, func() bool { _, err := c.try(2, "crm_resource --wait -T 2s"); return err == nil })
	case "event": // wait for a text in events.log
		isOK = c.serveSwitch(limit, func() bool { return strings.Contains(c.read("events.log"), rest) })
	case "file": // wait for a file that matches a pattern
		isOK = c.serveSwitch(limit, func() bool { return len(c.matching(rest)) > 0 })
	case "never": // check that events.log lacks a text
		isOK = !strings.Contains(c.read("events.log"), rest)
	case "calm": // check that no node has been fenced, and that no container was stopped under a service
		c.runStep("never fencing node")
		c.runStep("never RESET")
	default:
		c.run(2, step)
	}
	if !isOK {
		c.t.Fatalf("the step %q failed", step)
	}
}

func (c *cluster) matching(pattern string) []string {
	files, _ := filepath.Glob(c.path(pattern)) // The patterns are valid.
	return files
}

// cutPower turns off a node together with its guests.
func (c *cluster) cutPower(node int) {
	c.powerOff(node)
	for _, root := range c.matching("*@" + name(node)) {
		for _, pid := range bare.Processes(root, "") {
			_ = syscall.Kill(pid, syscall.SIGKILL) // The process may have exited already.
		}
	}
	for _, file := range c.matching("*[.@]" + name(node)) {
		c.check(os.RemoveAll(file))
	}
}

// serveSwitch powers off each node that tracedSwitch has asked to fence, until done returns true or d has passed.
// It reports whether done returned true.
func (c *cluster) serveSwitch(d time.Duration, done func() bool) bool {
	for end := time.Now().Add(d); time.Now().Before(end); c.pause(100 * time.Millisecond) {
		for n := 1; n <= 4; n++ {
			if len(c.matching("cut."+name(n))) > 0 {
				c.cutPower(n)
			}
		}
		if done() {
			return true
		}
	}
	return false
}
