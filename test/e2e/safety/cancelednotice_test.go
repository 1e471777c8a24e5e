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

// This test checks that a refresh does not discard a queued clone notification. On node1, the
// notification of a promotion is queued behind a slow monitor when an administrator refreshes
// the resource. The instance on node1 must still get the notification.
func TestRefreshKeepsQueuedNotification(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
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
		if faulty {
			c.run(1, "crm_resource --refresh -r svc -N node1")
		}
		c.check(os.Remove(c.path("hold")))
		c.awaitIdle(1)
		lab.Until(t, 10*time.Second, "node1 is notified", c.fileContains("notices.log", "post-promote node1"))
	})
}
