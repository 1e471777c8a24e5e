// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// Each case is a resource of its own on one node. The command "before" runs while the resource is active. After the
// stop, the command "after" must succeed.
var exclusiveStops = []struct {
	name, unit, before, after string
	isCloned, fails           bool
}{
	{name: "client", unit: idleService + "ExecStop=/bin/false\n", fails: true},
	{name: "collected", unit: "[Unit]\nCollectMode=inactive-or-failed\n" + idleService + "ExecStop=/bin/false\n", fails: true},
	{name: "trapping", unit: exitsWith143 + "ExecStop=/bin/false\nExecStopPost=/bin/systemctl daemon-reload\n", fails: true},
	{name: "suite", unit: "[Unit]\nWants=failing-part.service\n" + umbrellaService, fails: true},
	{name: "script", fails: true},
	{name: "cloned-client", unit: idleService + "ExecStop=/bin/false\n", isCloned: true},
	{name: "tolerant", unit: idleService + "ExecStop=-/bin/false\n"},
	{name: "java", unit: exitsWith143 + "ExecStop=/bin/sh -c 'kill $MAINPID; sleep 1'\n"},
	{name: "crashed", unit: idleService + "ExecStop=/bin/kill $MAINPID\n", before: "systemctl kill -s KILL crashed"},
	{name: "ended", unit: idleService + "ExecStop=/bin/kill $MAINPID\n", before: "systemctl kill -s TERM ended"},
	{name: "engine", unit: "[Unit]\nRequires=engine.socket\nAfter=engine.socket\n" + idleService, after: "! systemctl is-active engine.socket"},
	{name: "timed", unit: idleService, before: "systemctl start timed.timer", after: "! systemctl is-active timed.timer"},
	{
		name: "shared", unit: "[Unit]\nRequires=shared.socket\nAfter=shared.socket\n" + idleService, isCloned: true,
		after: "systemctl is-active shared.socket",
	},
	{name: "job.timer", before: "systemctl start job", after: "! systemctl is-active job"},
	{name: "forker", unit: sparingService, after: "! systemctl status forker | grep CGroup:"},
	{name: "cloned-forker", unit: sparingService, isCloned: true, after: "systemctl status cloned-forker | grep CGroup:"},
	{name: "forkers", unit: "[Unit]\nWants=forking-part.service\n" + umbrellaService, after: "! systemctl status forking-part | grep CGroup:"},
	{name: "nginx", after: "! pgrep nginx"},
}

const (
	exitsWith143   = "[Service]\nExecStart=/bin/sh -c 'trap \"exit 143\" TERM; sleep infinity & wait'\n"
	sparingService = "[Service]\nKillMode=process\nExecStart=/bin/sh -c 'sleep infinity & exec sleep infinity'\n"
)

func TestSuccessfulStopLeavesNothingOfAUnitThatIsNotCloned(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"failing-part.service": "[Unit]\nPartOf=suite.service\n" + idleService + "ExecStop=/bin/false\n",
		"forking-part.service": "[Unit]\nPartOf=forkers.service\n" + sparingService,
		"/etc/init.d/script":   daemonScript("kill $(cat $pid); sleep 1; exit 1"),
		"engine.socket":        "[Socket]\nListenStream=/run/engine.sock\n",
		"shared.socket":        "[Socket]\nListenStream=/run/shared.sock\n",
		"timed.timer":          "[Timer]\nOnActiveSec=1h\n",
		"job.timer":            "[Timer]\nOnActiveSec=1h\n",
		"job.service":          idleService,
	}
	text := "property stonith-enabled=false\nop_defaults timeout=30s\n"
	for _, u := range exclusiveStops {
		if u.unit != "" {
			files[u.name+".service"] = u.unit
		}
		if text += fmt.Sprintf("primitive %s systemd:%[1]s\n", u.name); u.isCloned {
			text += fmt.Sprintf("clone %s-clone %[1]s\n", u.name)
		}
	}
	c := clusterWithUnits(t, files)
	n := c.Node(1)
	c.run(n, "crm_standby", "-N", "node2", "-v", "on")
	// Each start and stop reloads systemd, so all of them together can outlast the usual limits.
	settle := func() {
		lab.Until(t, 2*time.Minute, "all actions have ended", func() error {
			return n.Exec(t.Context(), "crm_resource", "--wait", "--timeout", "10s").Err()
		})
	}
	c.crmConfigure(n, text)
	settle()
	succeeded := func(resource, action string) bool {
		path := fmt.Sprintf(`//node_state[@uname="node1"]//lrm_rsc_op[@id="%s_last_0" and @operation="%s"]`, resource, action)
		return strings.Contains(c.run(n, "cibadmin", "-Q", "--xpath", path), `rc-code="0"`)
	}
	for _, u := range exclusiveStops {
		if !succeeded(u.name, "start") {
			t.Fatalf("%s did not start", u.name)
		}
		c.run(n, "sh", "-ec", u.before)
	}
	c.run(n, "crm_attribute", "-n", "stop-all-resources", "-v", "true")
	settle()
	for _, u := range exclusiveStops {
		if ok := succeeded(u.name, "stop"); ok == u.fails {
			t.Errorf("the stop of %s succeeded: %v, want %v", u.name, ok, !u.fails)
		}
		if r := c.try(n, "sh", "-c", u.after); r.Code != 0 {
			t.Errorf("after the stop of %s, %q failed: %v", u.name, u.after, r)
		}
	}

	// A probe must neither forget a failed stop nor overlook a socket that was started outside the cluster.
	c.run(n, "sh", "-ec", "systemctl start engine.socket; systemctl reset-failed trapping; crm_resource --refresh")
	settle()
	status := c.run(n, "crm_mon", "-1")
	t.Log(status)
	for text, want := range map[string]bool{"client.service may still be active": true, "engine.socket can start it": true, "trapping.service": false} {
		if strings.Contains(status, text) != want {
			t.Errorf("the status contains %q: %v, want %v", text, !want, want)
		}
	}
	c.run(n, "sh", "-c", "! systemctl is-active engine.socket")
}
