// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/test/e2e/lab"
)

// httpdScript is an init script for a web server on port 8080. The test also installs it
// under a second name, to act as an unrelated program that occupies the port.
const httpdScript = `#!/bin/sh
run=/run/${0##*/}
alive() { [ -s $run.pid ] && kill -0 "$(cat $run.pid)" 2>/dev/null; }
case $1 in
start)
	alive && exit
	ss -Hltn sport = :8080 | grep -q . && exit 1 # nginx would try for seconds
	echo "pid $run.pid; master_process off; events {} http { server { listen 8080; root /srv/www; } }" >$run.conf
	nginx -c $run.conf || exit 1
	until alive; do sleep 0.01; done ;;
stop) while alive; do kill -9 "$(cat $run.pid)"; sleep 0.01; done; rm -f $run.pid ;;
status) alive || exit 3 ;;
esac
`

// A shellSession is an interactive crm shell session on node1.
type shellSession struct {
	*cluster

	term *lab.Terminal
}

// promptPattern matches a prompt or a question at the end of the output.
const promptPattern = `\n(crm\(live/node1\)[a-z ]*\*?#|.*\)\?) $`

func (c *cluster) openShell() shellSession {
	term, err := c.Node(1).Terminal(c.t.Context(), "crm")
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(term.Close)
	p := shellSession{c, term}
	p.press("", `crm\(live/node1\)# $`)
	return p
}

// press sends keystrokes and waits until the output matches a pattern.
func (p shellSession) press(keys, pattern string) (screen string) {
	p.t.Helper()
	if err := p.term.Type(keys); err != nil {
		p.t.Fatal(err)
	}
	lab.Until(p.t, settleTimeout, fmt.Sprintf("the answer to %q", keys), func() (err error) {
		screen, err = p.term.Take(pattern)
		return err
	})
	return screen
}

// typeLine types a line and checks that the output matches all patterns. It also fails the test if
// the output contains an error message or a y/n question that the patterns do not expect.
func (p shellSession) typeLine(line string, patterns ...string) {
	p.t.Helper()
	_, answer, _ := strings.Cut(p.press(line+"\r", promptPattern), "\n")
	p.t.Logf("%s %s\n%s", time.Now().Format("15:04:05.000"), line, answer)
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(answer) {
			p.t.Fatalf("%s: the output does not match %q", line, pattern)
		}
	}
	for _, surprise := range []string{"ERROR", "y/n"} {
		if strings.Contains(answer, surprise) && !strings.Contains(strings.Join(patterns, " "), surprise) {
			p.t.Fatalf("%s: unexpected %s", line, surprise)
		}
	}
}

// typeAndConfirm types a command that affects running resources. It checks the actions
// that the shell predicts, and answers yes.
func (p shellSession) typeAndConfirm(line, forecast string) {
	p.t.Helper()
	p.typeLine(line, forecast, "y/n")
	p.typeLine("y")
}

// configure types one configure command at the top level, and commits it when prompted.
func (p shellSession) configure(line string, patterns ...string) {
	p.t.Helper()
	p.typeLine("configure "+line, "changes pending")
	p.typeLine("c", patterns...)
}

func (p shellSession) runOn(node string, ids ...string) {
	p.t.Helper()
	p.awaitStatus(p.ByName(node), settleTimeout, fmt.Sprint(ids, " on ", node), func(s *lab.Status) (err error) {
		for _, id := range ids {
			err = errors.Join(err, s.RunsOn(id, node))
		}
		return err
	})
}

// TestTutorialWorksInInteractiveShell runs the two-node example that most crmsh tutorials use, with
// three changes. The IP addresses are different. The monitor interval is 1 s instead of 10 s. A
// bind mount replaces NFS, because a container cannot be an NFS server.
func TestTutorialWorksInInteractiveShell(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 2)
	for _, n := range c.members() {
		c.run(n, "rm", "-f", "/usr/lib/ocf/resource.d/heartbeat/IPaddr") // Debian's agent needs ping and ifconfig, so use ours
		if err := errors.Join(n.WriteFile("/etc/init.d/httpd", 0o755, httpdScript), n.WriteFile("/etc/init.d/squatter", 0o755, httpdScript)); err != nil {
			t.Fatal(err)
		}
	}
	p := c.openShell()
	p.exploreCommands()
	p.moveAnAddress()
	p.colocateResources()
	p.failWebServer()
	p.diagnoseFailedStart()
	p.press("quit\r", "bye")
	p = c.openShell()
	p.press("\x12why", "resource why webservice") // Ctrl-R searches the history of the previous session
	p.typeLine("", "webip runs on")
	p.confirmedCommit()
}

func (p shellSession) exploreCommands() {
	// Make each command wait until the cluster is idle. The test can then check that a command had
	// no further effects.
	p.typeLine("options wait yes")
	p.typeLine("crm status", "partition with quorum", "2 nodes configured", `Online: \[ node1 node2 \]`)
	p.typeLine("ra")
	p.typeLine("classes", "lsb", "ocf / .*heartbeat")
	p.typeLine("list lsb", "httpd")
	p.typeLine("list ocf heartbeat", "IPaddr2")
	p.typeLine("list ocf pacemaker", "Stateful")
	p.typeLine("list service", "httpd")
	p.typeLine("list stonith", "fence_lab")
	p.typeLine("info ocf:heartbeat:IPaddr", `ip\* \(string`)
	p.typeLine("meta lsb:httpd", "Operations' defaults")
	p.typeLine("providers IPaddr", "heartbeat")
	p.typeLine("validate Dummy", "returned 0")
	p.typeLine("cd ../node")
	p.typeLine("ls", "clearstate", "fence")
	p.typeLine("server", "node1\nnode2")
	p.typeLine("attribute node2 set rack 7")
	p.typeLine("show", `node2\(2\): member\s+rack=7`)
	p.typeLine("delete node2", "ERROR: node node2 is active")
	p.typeLine("fence node2", "y/n")
	p.typeLine("n", "ERROR.*not fenced")
	p.typeLine("maintenance node2")
	p.typeLine("status", "node2: maintenance")
	p.typeLine("ready node2")
	p.typeLine("cd ..")
	p.typeLine("conf\t", "configure# $")
	p.typeLine("help", "primitive")
	p.typeLine("show xml", `<node id="1" uname="node1"`)
	p.press("property stonith-en\t\t", `stonith-enabled= \(boolean, \[true\]\) \w+`)
	p.typeLine("false", `configure\*# $`)
	p.typeLine("verify")
	p.typeLine("end", "changes pending")
	p.typeLine("c", `\)# $`)
}

func (p shellSession) moveAnAddress() {
	p.configure("primitive webip ocf:heartbeat:IPaddr params ip="+floatingIP.String()+" nic=eth0 cidr_netmask=24", `Start +webip +\( node1`)
	if out := p.run(p.Node(1), "ip", "-o", "addr"); !strings.Contains(out, floatingIP.String()) {
		p.t.Fatalf("the address is not on node1:\n%s", out)
	}
	p.typeLine("node standby")
	p.typeLine("status", "Node node1: standby", `webip\s.*Started node2`)
	p.typeLine("node online")
	p.runOn("node2", "webip")
	p.stop(p.Node(2))
	p.awaitStatus(p.Node(1), settleTimeout, "the resource is stopped after the loss of quorum", func(s *lab.Status) error {
		if !strings.Contains(p.run(p.Node(1), "crm", "status"), "WITHOUT quorum") {
			return errors.New("node1 has quorum")
		}
		p.run(p.Node(1), "crm_resource", "--wait")
		return s.Stopped("webip")
	})
	p.typeLine("status", "WITHOUT quorum", `OFFLINE: \[ node2 \]`, `webip\s.*Stopped`)
	p.typeLine("resource why webip", "quorum")
	p.configure("property no-quorum-policy=ignore", "Start +webip")
	p.runOn("node1", "webip")
	p.start(p.Node(2))
	p.awaitOnline(p.members()...)
	p.typeLine("resource migrate webip node2", "Move constraint created for webip to node2")
	p.typeLine("resource status webip", "running on: node2")
	p.typeLine("configure show", "location cli-prefer-webip")
	p.typeLine("resource unmigrate webip")
	p.typeLine("configure show cli-prefer-webip", "ERROR.*does not exist")
	p.typeLine("resource stop webip")
	p.typeLine("resource why webip", "target-role")
	p.typeLine("resource start webip")
	p.typeLine("resource restart webip")
}

func (p shellSession) colocateResources() {
	p.typeLine("configure")
	p.typeLine("primitive webserver lsb:httpd")
	p.typeLine("commit")
	p.runOn("node1", "webip")
	p.runOn("node2", "webserver")
	p.typeLine("group webservice webip webserver")
	p.typeAndConfirm("commit", `Move +webserver +\( node2 -> node1`)
	p.runOn("node1", "webip", "webserver")
	p.typeLine("delete webservice")
	p.typeLine("colocation webserver_with_webip inf: webserver webip")
	p.typeLine("order webip_before_webserver Mandatory: webip webserver")
	p.typeLine("commit")
	p.runOn("node1", "webip", "webserver")
	p.typeLine("location webip_on_node2 webip 50: node2")
	p.typeAndConfirm("commit", "Move +webip .*\n.*Move +webserver")
	p.runOn("node2", "webip", "webserver")
	p.typeLine("delete webip_on_node2")
	p.typeLine("location webip_on_node2 webip rule 50: #uname eq node2")
	p.typeLine("rsc_defaults resource-stickiness=50")
	p.typeLine("monitor webip 10s:20s")
	p.typeLine("commit")
	p.typeLine("up")
	p.typeLine("node standby node2")
	p.typeLine("node online node2")
	p.runOn("node1", "webip", "webserver")
}

func (p shellSession) failWebServer() {
	n := p.Node(1)
	p.run(n, "/etc/init.d/httpd", "stop")
	// The resource has no monitor yet, so the cluster does not notice that the server has stopped.
	p.typeLine("resource show", `webserver\s.*Started`)
	// Configure an editor that appends a line of terminal input. The editor can read the line
	// only if the crm shell has restored the normal terminal mode.
	p.typeLine(`options editor 'printf "add: "; read -r more; sed -i "s/$/ $more/"'`)
	p.press("configure edit webserver\r", "\nadd: $")
	p.typeLine("op monitor interval=1s timeout=20s", "changes pending")
	p.typeLine("c", `\+ primitive webserver lsb:httpd op monitor`)
	lab.Until(p.t, settleTimeout, "the restart", func() error { return p.try(n, "/etc/init.d/httpd", "status").Err() })
	// Make httpd appear stopped while its port stays in use. To do so, give its PID file to a
	// second init script, which is named "squatter". The running server then appears to belong
	// to that script.
	p.run(n, "mv", "/run/httpd.pid", "/run/squatter.pid")
	p.runOn("node2", "webip", "webserver")
	p.typeLine("status", "Failed Resource Actions", "webserver.start.* on node1")
	p.run(n, "/etc/init.d/squatter", "stop")
	p.typeLine("resource cleanup webserver")
}

func (p shellSession) diagnoseFailedStart() {
	p.typeLine("configure")
	p.typeLine(`primitive webstore ocf:heartbeat:Filesystem params device="/srv/shared" directory="` + lab.WebRoot + `" fstype="none" options=bind ` +
		"op monitor interval=20s timeout=40s op start timeout=60s op stop timeout=60s")
	p.typeLine("group webservice webip webstore webserver")
	p.typeLine("commit", "Restart +webserver", "y/n")
	p.typeLine("y", "webstore is stopped", "/srv/shared")
	p.typeLine("up")
	p.typeLine("resource why webservice", "webstore is stopped", "/srv/shared", "cleanup")
	p.configure("set webstore.device " + lab.WebSource)
	p.typeLine("resource cleanup webstore")
	lab.Until(p.t, settleTimeout, "the server serves the page from the mount", func() error {
		return p.try(p.Node(2), "curl", "-fsSm1", "http://"+floatingIP.String()+":8080/").Err()
	})
}

func (p shellSession) confirmedCommit() {
	p.typeLine("configure")
	p.typeLine("property batch-limit=7")
	p.typeLine("commit --confirm 5m", "will roll back the commit")
	p.run(p.Node(2), "crm", "configure", "confirm")
	p.typeLine("get-property batch-limit", "^7\n")
	p.run(p.Node(2), "crm", "configure", "undo")
	p.typeLine("refresh")
	p.typeLine("get-property batch-limit", "^0\n")
	p.typeLine("property stop-all-resources=true")
	p.typeAndConfirm("commit --confirm 3s", "run nowhere: webip webserver webstore")
	p.Node(1).Kill()
	lab.Until(p.t, settleTimeout, "the commit is rolled back although its node is down", func() error {
		if log := p.run(p.Node(2), "crm", "configure", "log", "-n1"); !strings.Contains(log, "with "+trial.Client) {
			return errors.New(log)
		}
		return nil
	})
	if out := p.run(p.Node(2), "crm", "configure", "get-property", "stop-all-resources"); out != "false\n" {
		p.t.Fatalf("stop-all-resources is %s", out)
	}
}
