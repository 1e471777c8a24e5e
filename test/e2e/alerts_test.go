// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// awaitOutput retries a shell command until its output contains all the wanted strings.
func (c *cluster) awaitOutput(n *lab.Node, line string, wanted ...string) {
	c.t.Helper()
	step := strings.Join(append([]string{line}, wanted...), "\n# shows: ")
	lab.Until(c.t, settleTimeout, line, func() error { return c.runManualCommand(n, "root", step) })
}

func (c *cluster) commitLines(lines string) {
	c.t.Helper()
	c.run(c.otherNode(), "sh", "-c", "crm -w configure <<'END'\n"+lines+"\ncommit\nEND")
}

func (c *cluster) installProgram(path, text string) {
	c.t.Helper()
	for _, n := range c.members() {
		if err := n.WriteFile(path, 0o755, "#!/bin/sh\n"+text+"\n"); err != nil {
			c.t.Fatal(err)
		}
	}
}

// notifyLoggingAgent behaves like the Stateful agent, and also logs the notifications that it
// receives.
const notifyLoggingAgent = `if [ "$1" = notify ]; then
	set -- $OCF_RESKEY_CRM_meta_notify_type $OCF_RESKEY_CRM_meta_notify_operation
	echo $1-$2 $(printenv OCF_RESKEY_CRM_meta_notify_$2_uname) "(promoted:" $OCF_RESKEY_CRM_meta_notify_promoted_uname")" >>/run/notified
else
	exec quorate ocf Stateful "$1"
fi`

func TestLossOfNodeTriggersAlertsAndNotifications(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	one := c.Node(1)
	c.configure(one, options{}, fenceDevice)
	c.runManualPage("alerts")
	c.installProgram("/usr/lib/ocf/resource.d/lab/notified", notifyLoggingAgent)
	c.installProgram("/usr/local/bin/mailer", `cat >>/var/log/mails`)
	c.onAll("install /usr/share/doc/quorate/examples/alert_smtp.sh /usr/local/bin && " +
		"install -o hacluster /dev/null /var/log/mails && cp -p /var/log/mails /var/log/marks")
	c.commitLines(`alert mail /usr/local/bin/alert_smtp.sh attributes email_client=/usr/local/bin/mailer to ops@example.org
alert marks /usr/local/bin/alert_file.sh select attributes { opa-mark } meta timestamp-format=now to /var/log/marks
primitive db ocf:lab:notified
clone dbs db meta promotable=true notify=true
location first dbs role=Promoted 1000: node3
location second dbs role=Promoted 500: node2
primitive mark ocf:pacemaker:attribute op monitor interval=1s
primitive facts ocf:pacemaker:SysInfo
primitive speed ocf:pacemaker:ifspeed ip=198.51.100.100 weight_base=7
group sensors facts speed mark
location sensors-home sensors inf: node1`)
	c.awaitOutput(one, "crm_mon -1A | tr -s ' \t' ' '", "Promoted: [ node3 ]", "ifspeed : 70", "opa-mark : 1", "ram_total")
	c.awaitOutput(c.dc(), `echo "<$(cat /var/log/marks)>"`, "<now attribute node1: opa-mark=1>")
	c.run(one, "rm", "/run/notified")

	c.Node(3).Kill()
	c.awaitOutput(one, "cat /var/log/cluster-events", "node node3: lost", " fencing ")
	c.awaitOutput(one, "cat /var/log/notices", "node3 st_notify_fence", "node2 promote db: OK")
	c.awaitOutput(one, "! grep 'start of' /var/log/mails && cat /var/log/mails", "To: ops@example.org", "Subject: [node1] node node3: lost")
	c.awaitOutput(one, "cat /run/notified", "post-stop node3 (promoted: node3)", "pre-promote node2", "post-promote node2")
	c.run(one, "crm", "-w", "resource", "stop", "page")
	if s, err := one.Status(t.Context()); err != nil || len(s.Failures) > 0 || c.try(one, "pgrep", "-f", "^crm_mon").Code == 0 {
		t.Errorf("an operation failed, or a crm_mon process is still running: %v %+v", err, s)
	}
}

func TestAlertReachesSNMPTrapReceiver(t *testing.T) {
	t.Parallel()
	needServers(t)
	c := startedCluster(t, 1)
	c.configure(c.Node(1), noFencing)
	c.onAll("install /usr/share/doc/quorate/examples/alert_snmp.sh /usr/local/bin && " +
		"snmptrapd -C -m '' -On -n --authCommunity='log ours' -Lf /run/traps 198.51.100.11:1162")
	c.commitLines("alert trap /usr/local/bin/alert_snmp.sh attributes trap_community=ours to 198.51.100.11:1162\nprimitive trial ocf:quorate:Dummy")
	c.awaitOutput(c.Node(1), "cat /run/traps", "OID: .1.3.6.1.4.1.32723.2.1", `32723.1.2 = STRING: "trial"`, `32723.1.3 = STRING: "start"`)
}
