// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test refreshes a clone while a notification for the clone is queued on node1. The
// notification must still run, exactly once. The probe that the refresh requires must run as
// well.
func TestQueuedNotificationAndProbeBothRunAfterRefresh(t *testing.T) {
	t.Parallel()
	for title, command := range map[string]string{
		"resource": "crm_resource --refresh -r svc -N node1", "cluster": "crm_resource --refresh",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			const logNotice = `[ $1 != notify ] || echo "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation $node" >>notices.log
case $1 in`
			c.write("ocf/test/hooked", 0o755, strings.NewReplacer("@DIR@", c.dir, "case $1 in", logNotice).Replace(hookedAgent))
			c.loadConfig(1, hookedClone+"notify=true")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			c.write("hook-promote-node3", 0o644, "while [ ! -e ran-monitor-node1 ]; do sleep 0.1; done\n")
			c.setPromotionScore(3, "100")
			c.awaitCreation("ran-promote-node3")
			c.write("hold", 0o644, "")
			c.write("hook-monitor-node1", 0o644, "while [ -e hold ]; do sleep 0.1; done\n")
			c.awaitText("notices.log", "post-promote node2")
			c.pause(time.Second)
			c.write("actions.log", 0o644, "")
			c.run(1, command)
			c.check(os.Remove(c.path("hold")))
			c.awaitIdle(1)
			lab.Until(t, 10*time.Second, "node1 is notified", c.fileContains("notices.log", "post-promote node1"))
			c.awaitOutput(1, "cibadmin -Q --xpath //node_state[@uname='node1']//lrm_resource[@id='svc']", `operation_key="svc_monitor_0"`)
			c.checkNoFencingOrStop(4 * time.Second)
			if notices := c.read("notices.log"); strings.Count(notices, "post-promote node1") != 1 {
				t.Errorf("the notifications are:\n%s", notices)
			}
		})
	}
}
