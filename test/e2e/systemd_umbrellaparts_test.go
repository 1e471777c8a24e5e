// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// startUmbrellaAndApp starts a group of suite.service and app.service, and returns the status once the cluster is idle.
func (c *cluster) startUmbrellaAndApp() string {
	c.crmConfigure(c.Node(1), "primitive r0 systemd:suite op monitor interval=1s\nprimitive r1 systemd:app\n"+
		"group g r0 r1\nlocation home g 100: node1")
	c.awaitIdle()
	return c.run(c.Node(1), "crm_mon", "-1")
}

// This test checks that the cluster reports a failure if an umbrella unit (see
// umbrellaService) consists only of a mount, and that mount cannot start.
func TestUmbrellaUnitFailsIfMountCannotStart(t *testing.T) {
	t.Parallel()
	const part = "[Unit]\nPartOf=suite.service\nBefore=suite.service\n"
	for name, mount := range map[string]string{
		"control":       part + "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\nOptions=size=invalid\n",
		"failed unlock": part + "Requires=unlock.service\nAfter=unlock.service\n[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n",
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"suite.service":  "[Unit]\nWants=srv-data.mount\n" + umbrellaService,
				"srv-data.mount": mount,
				"unlock.service": "[Service]\nType=oneshot\nExecStart=/bin/false\n",
				"app.service":    idleService,
			})
			if status := c.startUmbrellaAndApp(); !strings.Contains(status, "Failed Resource Actions") {
				t.Errorf("the status shows no failure, and the states of the mount and app are:\n%s\n%s",
					c.try(c.Node(1), "systemctl", "is-active", "srv-data.mount", "app").Stdout, status)
			}
		})
	}
}

// This test checks that the start of an umbrella unit succeeds as long as none of its required units has failed. An
// umbrella unit does nothing itself, and only starts other units.
func TestHealthyUmbrellaUnitStarts(t *testing.T) {
	t.Parallel()
	const part = "[Unit]\nPartOf=suite.service\n"
	for name, files := range map[string]map[string]string{
		// The unit snapshot.service stays inactive, because it runs only when the timer starts backup.service.
		"job with a preparation": {
			"suite.service":    "[Unit]\nWants=backup.timer\n" + umbrellaService,
			"backup.timer":     part + "[Timer]\nOnActiveSec=1h\n",
			"backup.service":   part + "Requires=snapshot.service\nAfter=snapshot.service\n[Service]\nType=oneshot\nExecStart=/bin/true\n",
			"snapshot.service": part + "[Service]\nType=oneshot\nExecStart=/bin/true\n",
		},
		// The daemon in web.service stops together with the umbrella unit, although the two
		// are not tied directly. The daemon is bound to web.socket, and web.socket is tied to
		// the umbrella unit.
		"daemon bound to a part": {
			"suite.service":  "[Unit]\nWants=web.service helper.service\n" + umbrellaService,
			"web.socket":     part + "[Socket]\nListenStream=/run/web.sock\n",
			"web.service":    "[Unit]\nBindsTo=web.socket\nAfter=web.socket\nBefore=suite.service\n" + idleService,
			"helper.service": part + "Before=suite.service\n[Service]\nType=oneshot\nExecStart=/bin/false\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			files["app.service"] = idleService
			c := clusterWithUnits(t, files)
			if status := c.startUmbrellaAndApp(); strings.Contains(status, "Failed Resource Actions") {
				t.Errorf("the start has failed:\n%s", status)
			}
		})
	}
}
