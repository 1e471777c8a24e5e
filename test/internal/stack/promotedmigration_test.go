// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

var dbMayMigrate = [][3]string{{"db-meta", "allow-migrate", "true"}}

// This test checks that the live migration of a promoted instance does not lead to two promoted instances. The
// node with the promoted instance goes into standby, and loses power after the instance has migrated to another
// node. The migrated instance must be demoted or stopped before another instance is promoted. In the control case,
// live migration is not allowed, and the node loses power during the demotion.
func TestMigrationOfPromotedInstanceDoesNotCauseSecondPromotion(t *testing.T) {
	const text = `cluster nodes=3
resource name=db kind=promotable max=2 migrate_to=5s migrate_from=3s
standby node=host:db
`
	keepsGuarantees(t,
		variant{text: text + "power-off node=it on=demote after=1ms for=1m"},
		variant{text: text + "power-off node=peer on=migrate_from after=1s for=1m", meta: dbMayMigrate}, nil)
}

// This test checks that an old migration does not disturb a new instance on the migration's source node. An
// unpromoted instance migrates away from node2. Later, an instance is started and promoted on node2, and the
// cluster must not stop that instance. No action fails. In the control case, live migration is not allowed.
func TestInstanceCanBePromotedOnSourceOfEarlierMigration(t *testing.T) {
	const text = `cluster nodes=3
resource name=db kind=promotable max=2 stop=2s
standby node=node2 for=20s
disable resource=db for=10s healed=1
standby node=node1 after=1s
move resource=db to=node2 healed=1`
	keepsGuarantees(t, variant{text: text}, variant{text: text, meta: dbMayMigrate}, func(trace string) string {
		if _, later, _ := strings.Cut(trace, "STEP move"); strings.Contains(later, "agent: stop of db begins") {
			return "a healthy instance was stopped after its promotion"
		}
		return ""
	})
}
