// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// daemonScript returns an init script that runs a daemon and has the given stop command.
func daemonScript(stop string) string {
	return "#!/bin/sh\npid=/run/${0##*/}.pid\ncase $1 in\nstart) sleep infinity & echo $! >$pid ;;\nstop) " + stop + " ;;\nesac\n"
}

// Common systemd units and init scripts, including sloppy ones, must move to another node without causing fencing.
// Each service in this test really does stop.
func TestOrdinaryUnitsMoveWithoutFencing(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"/etc/init.d/sloppy":  daemonScript("kill $(cat $pid); exit 0"),
		"/etc/init.d/late":    redirectingScript,
		"/etc/init.d/proxy":   redirectingScript,
		"/etc/init.d/backend": redirectingScript,
		"late.service":        "[Unit]\nAfter=multi-user.target\n" + idleService,
		"proxy.service":       "[Unit]\nAfter=backend.service\n" + idleService,
		"backend.service":     idleService,
		"masked.service":      idleService + "ExecStop=/bin/true\n",
		"engine.service":      "[Unit]\nRequires=engine.socket\n" + idleService,
		"engine.socket":       "[Unit]\nPartOf=engine.service\n[Socket]\nListenStream=/run/engine.sock\n",
		"srv-data.mount":      "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n",
		"reader.service":      idleService + "WorkingDirectory=/srv/data\nExecStop=/bin/sleep 2\n",
	}
	agents := strings.Fields(`systemd:sloppy lsb:late lsb:proxy lsb:backend systemd:masked
		systemd:engine service:nginx systemd:srv-data.mount`)
	for _, command := range []string{"crm_standby -v on", "systemctl stop pacemaker", "systemctl poweroff"} {
		t.Run(command, func(t *testing.T) {
			c := clusterWithUnits(t, files)
			c.startGroupOnNode1(agents...)
			c.run(c.Node(1), "sh", "-ec", "systemctl start reader; "+
				"ln -sf /dev/null /etc/systemd/system/masked.service; systemctl daemon-reload")
			c.try(c.Node(1), strings.Fields(command)...)
			c.awaitResourceOn(fmt.Sprintf("r%d", len(agents)-1), c.Node(2))
			if r := c.Fence().Records(); len(r) > 0 {
				t.Errorf("%s was fenced", r[0].Node)
			}
		})
	}
}

// If an init script fails to stop its daemon, the node must be fenced, because systemd does not kill that daemon.
func TestNodeIsFencedIfScriptFailsToStopDaemon(t *testing.T) {
	t.Parallel()
	if !moveAddressUnit(t, map[string]string{"/etc/init.d/vip": daemonScript("exit 1")}, "true") {
		t.Error("the service moved while its daemon was running")
	}
}
