// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// These are start commands for test services. Each command creates at least one process that ignores SIGTERM.
const (
	stubbornMain  = `/bin/sh -c 'trap "" TERM; exec sleep infinity'`
	stubbornChild = `/bin/sh -c '(trap "" TERM; exec sleep infinity) & exec sleep infinity'`
	stubbornBoth  = `/bin/sh -c 'trap "" TERM; sleep infinity & exec sleep infinity'`
)

// survivorUnits lists the test services. The stopFails field is true if systemd stops the unit but leaves behind a
// process that should have exited. SendSIGKILL=no simulates a process that SIGKILL cannot end.
var survivorUnits = []struct {
	name, command, settings string
	stopFails               bool
}{
	{"killed", stubbornMain, "", false},
	{"spared", stubbornMain, "SendSIGKILL=no", true},
	{"unaccounted", stubbornMain, "SendSIGKILL=no\nTasksAccounting=no\nTasksMax=infinity", true},
	{"mixed-main", stubbornMain, "KillMode=mixed\nSendSIGKILL=no", true},
	{"mixed-child", stubbornChild, "KillMode=mixed\nSendSIGKILL=no", true},
	{"process-main", stubbornMain, "KillMode=process\nSendSIGKILL=no", true},
	{"process-child", stubbornChild, "KillMode=process", false},
	{"process-killed", stubbornBoth, "KillMode=process", false},
	{"none-main", stubbornMain, "KillMode=none", true},
	{"none-child", stubbornChild, "KillMode=none\nExecStop=/bin/sh -c 'kill $MAINPID'", false},
	{"none-slow", stubbornMain, "KillMode=none\nExecStop=/bin/sh -c '(sleep 2; kill -9 $MAINPID) &'", false},
}

// systemd reports a stop job as done even if it failed to end the service's processes. The cluster
// must not treat such a service as stopped, or it would start a second copy on another node.
func TestSystemdStopFailsIfProcessesSurvive(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	resources := ""
	for _, u := range survivorUnits {
		text := fmt.Sprintf("[Service]\nExecStart=%s\nTimeoutStopSec=1\n%s\n", u.command, u.settings)
		if err := n.WriteFile("/etc/systemd/system/"+u.name+".service", 0o644, text); err != nil {
			t.Fatal(err)
		}
		resources += fmt.Sprintf(`<primitive id="%s" class="systemd" type="%[1]s"><operations>`+
			`<op id="%[1]s-stop" name="stop" interval="0" timeout="10s"/></operations></primitive>`, u.name)
	}
	c.run(n, "systemctl", "daemon-reload")
	c.start(n)
	c.awaitOnline(n)
	c.run(n, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	c.run(n, "cibadmin", "-R", "-o", "resources", "-X", "<resources>"+resources+"</resources>")
	lastResult := func(resource, action string) (succeeded bool) {
		path := fmt.Sprintf(`//lrm_rsc_op[@id="%s_last_0" and @operation="%s" and @op-status!="-1"]`, resource, action)
		lab.Until(t, formTimeout, action+" of "+resource+" has ended", func() error {
			return n.Exec(t.Context(), "cibadmin", "-Q", "--xpath", path).Err()
		})
		return strings.Contains(c.run(n, "cibadmin", "-Q", "--xpath", path), `rc-code="0"`)
	}
	for _, u := range survivorUnits {
		if !lastResult(u.name, "start") {
			t.Fatalf("%s did not start", u.name)
		}
	}
	c.run(n, "crm_attribute", "-n", "stop-all-resources", "-v", "true")
	for _, u := range survivorUnits {
		if ok := lastResult(u.name, "stop"); ok == u.stopFails {
			t.Errorf("the stop of %s succeeded: %v, want %v", u.name, ok, !u.stopFails)
		}
	}
	if out := c.run(n, "crm_mon", "-1"); !strings.Contains(out, "its processes are still running") {
		t.Errorf("the status does not say why the stops failed:\n%s", out)
	}
	for _, u := range survivorUnits {
		if status := c.try(n, "systemctl", "status", u.name).Stdout; !u.stopFails && strings.Contains(status, "CGroup:") {
			t.Errorf("%s has stopped, but still has processes:\n%s", u.name, status)
		}
	}
	// Once the processes are gone, a cleanup clears the failed stops and the resources count as
	// stopped.
	for _, u := range survivorUnits {
		if u.stopFails {
			c.run(n, "systemctl", "kill", "--signal=KILL", u.name)
		}
	}
	c.run(n, "crm_resource", "--cleanup")
	for _, u := range survivorUnits {
		lab.Until(t, settleTimeout, u.name+" is stopped", func() error {
			status, err := n.Status(t.Context())
			if err != nil {
				return err
			}
			return status.Stopped(u.name)
		})
	}
}
