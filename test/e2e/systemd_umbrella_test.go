// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// This test uses an umbrella unit, which does nothing itself and only starts one worker unit (see umbrellaService). The
// cluster must report a failure if the worker cannot start. That must hold even if the cause is a failed dependency or
// assertion. In those cases, systemd does not mark the worker as failed.
func TestUmbrellaUnitFailsIfDaemonCannotStart(t *testing.T) {
	t.Parallel()
	for name, obstacle := range map[string]string{
		"failed command":    "[Service]\nExecStartPre=/bin/false\n",
		"failed dependency": "RequiresMountsFor=/srv/data\n",
		"failed assertion":  "AssertPathExists=/srv/data/db.conf\n",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"suite.service":  "[Unit]\nWants=db.service\n" + umbrellaService,
				"db.service":     "[Unit]\nPartOf=suite.service\nBefore=suite.service\n" + obstacle + idleService,
				"srv-data.mount": "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\nOptions=size=invalid\n",
				"app.service":    idleService,
			})
			c.crmConfigure(c.Node(1), "primitive r0 systemd:suite op monitor interval=1s\nprimitive r1 systemd:app\n"+
				"group g r0 r1\nlocation home g 100: node1")
			c.awaitIdle()
			if status := c.run(c.Node(1), "crm_mon", "-1"); !strings.Contains(status, "Failed Resource Actions") {
				t.Errorf("the status shows no failure, and the states of db and app are:\n%s\n%s",
					c.try(c.Node(1), "systemctl", "is-active", "db", "app").Stdout, status)
			}
		})
	}
}

// This test checks that the cluster reports a failure when the only daemon of an umbrella unit
// (see umbrellaService) is killed, even though a prerequisite (logger.service) is still
// running. The prerequisite does not do the umbrella unit's work, so it must not make the
// resource appear healthy.
func TestDeadDaemonIsNoticedEvenIfItsPrerequisiteStillRuns(t *testing.T) {
	t.Parallel()
	for name, relation := range map[string]string{
		"control":      "After=logger.service",
		"prerequisite": "After=logger.service\nWants=logger.service",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"suite.service":  "[Unit]\nWants=db.service\n" + relation + "\n" + umbrellaService,
				"db.service":     "[Unit]\nPartOf=suite.service\nBefore=suite.service\n" + idleService,
				"logger.service": idleService,
			})
			c.onAll("systemctl start logger")
			c.crmConfigure(c.Node(1), "primitive r0 systemd:suite op monitor interval=1s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(1))
			c.awaitIdle()
			c.run(c.Node(1), "systemctl", "kill", "-s", "KILL", "db")
			c.awaitLine(c.Node(1), "crm_mon -1", "Failed Resource Actions")
		})
	}
}
