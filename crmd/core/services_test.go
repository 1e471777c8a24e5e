// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// These are the names of the resources that withServices adds.
const (
	cloned    = "db"
	unmanaged = "spare"
)

// An order value says that one resource depends on another resource on the same node.
type order struct{ first, do, undo, then string }

// withServices extends the configuration with a promotable clone that uses notifications, and with an unmanaged
// resource. It makes r0 depend on the clone's promoted instance, makes r1 depend on r0, and allows r2 to migrate.
func (c *cluster) withServices() {
	c.orders = []order{{cloned, "promote", "demote", "r0"}, {"r0", "start", "stop", "r1"}}
	c.config = strings.NewReplacer(`<primitive id="r0"`, `<group id="g"><primitive id="r0"`, `<primitive id="r2"`, `</group><primitive id="r2"`,
		`<operations><op id="r2m"`, `<meta_attributes id="r2a"><nvpair id="r2a1" name="allow-migrate" value="true"/></meta_attributes><operations><op id="r2m"`,
		"</resources><constraints/>", `
<clone id="dbs"><meta_attributes id="dba"><nvpair id="dba1" name="promotable" value="true"/><nvpair id="dba2" name="notify" value="true"/></meta_attributes>
  <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>
    <op id="dbm" name="monitor" interval="10s" role="Promoted"/><op id="dbn" name="monitor" interval="11s" role="Unpromoted"/></operations></primitive></clone>
<primitive id="spare" class="ocf" provider="pacemaker" type="Dummy">
  <meta_attributes id="sa"><nvpair id="sa1" name="is-managed" value="false"/></meta_attributes></primitive>
</resources><constraints>
<rsc_colocation id="with" rsc="g" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>
<rsc_order id="after" first="dbs" first-action="promote" then="g" then-action="start"/>
</constraints>`).Replace(fencedConfig())
}

func TestRandomFaultsNeverViolateRolesOrOrderConstraints(t *testing.T) {
	parallel(t)
	forEachSeed(t, *simSeeds/6, randomServices)
}

func randomServices(t *testing.T, seed uint64) {
	t.Helper()
	c := newRandomCluster(t, seed)
	c.withServices()
	troubles := []string{"db start", "db promote", "db demote", "db notify", "db monitor", "r2 migrate_to", "r2 migrate_from"}
	c.runRandomFaults(func(i int) {
		n := c.nodes[i]
		op := troubles[c.rng.IntN(len(troubles))] + " " + n.name
		switch c.rng.IntN(10) {
		case 0:
			c.tracef("%s hangs from now on", op)
			c.hangs[op] = true
		case 1:
			c.tracef("%s fails from now on", op)
			c.failures[op] = 1
		case 2:
			c.tracef("%s dies on %s", cloned, n.name)
			n.lrm.end(cloned)
		default:
			c.injectFault(i)
		}
	})
	if on := c.runningOn(promotedOf(cloned)); on != c.runningOn("r0") || on != c.runningOn("r1") {
		c.fatalf("%s is promoted on %q, r0 runs on %s, r1 on %s", cloned, on, c.runningOn("r0"), c.runningOn("r1"))
	}
}

func TestCleanupClearsFailedMigration(t *testing.T) {
	parallel(t)
	c := newCluster(t, 1, 3, "")
	c.withServices()
	for i, n := range c.nodes {
		c.failures["r2 migrate_from "+n.name] = 1
		c.boot(i)
	}
	recorded := func() bool {
		c.runFor(3 * time.Second)
		return document.ByID(c.dc().root, "lrm_rsc_op", "r2_migrate_from_0") != nil
	}
	recorded()
	if c.setAttr(c.runningOn("r2"), "standby", "on"); !recorded() {
		c.fatalf("no migration has failed")
	}
	if c.dc().handleEvent(step.Cleanup{Token: 1, Req: crmd.CleanupRequest{FailuresOnly: true}}); recorded() {
		c.fatalf("the failure is still listed")
	}
}
