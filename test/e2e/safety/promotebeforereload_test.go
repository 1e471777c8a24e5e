// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a pending reload runs before a promotion. The agent uses the service's port to promote it.
// One commit changes that reloadable port and also allows the promotion. A promotion before the reload would fail
// and get a healthy node fenced. In the control case, the two changes are committed separately.
func TestReloadPrecedesPromotion(t *testing.T) {
	const operations = "op monitor interval=2s op monitor interval=3s role=Promoted op promote on-fail=fence"
	withControl(t, func(t *testing.T, isOneCommit bool) {
		c := newHookedCluster(t, "")
		c.write("ocf/test/port", 0o755, strings.NewReplacer("@DIR@", c.dir,
			"promote) touch", `promote) [ "$(cat active-$node)" = "$OCF_RESKEY_port" ] || exit 1; touch`).Replace(listenerAgent))
		c.loadConfig(1, listenerOnPort("1", operations)+"clone db svc meta promotable=true target-role=Unpromoted")
		c.setPromotionScore(3, "100")
		c.awaitCreation("active-node3")
		c.awaitIdle(1)
		c.write("ports.log", 0o644, "")
		commit := listenerOnPort("2", operations)
		if !isOneCommit {
			c.loadConfig(1, commit)
			c.awaitIdle(1)
		}
		c.loadConfig(1, commit+"clone db svc meta promotable=true target-role=Promoted")
		defer func() { t.Log(c.read("ports.log")) }()
		c.checkNoFencing(5 * time.Second)
	})
}
