// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

func TestMigrationTargetIsProbedAfterSourceIsFenced(t *testing.T) {
	for name, tc := range map[string]struct {
		ops        string
		sourceIsDC bool
	}{
		"pending record":    {},
		"no pending record": {ops: `<op id="r2t" name="migrate_to" interval="0" record-pending="false"/>`},
		"source is the DC":  {sourceIsDC: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := formed(t, 1, strings.Replace(fencing3(), `<operations><op id="r2m"`,
				`<meta_attributes id="r2a"><nvpair id="r2a1" name="allow-migrate" value="true"/></meta_attributes>
				<operations>`+tc.ops+`<op id="r2m"`, 1))
			source, target, third := c.nodes[(c.dc().i+1)%3], c.nodes[(c.dc().i+2)%3], c.dc()
			if tc.sourceIsDC {
				source, third = third, source
			}
			prefer := func(n *simNode, score string) {
				c.modify("constraints", `<rsc_location id="`+n.name+`-r2" rsc="r2" node="`+n.name+`" score="`+score+`"/>`)
			}
			prefer(source, "100")
			c.runFor(10 * time.Second)
			c.slow["r2 migrate_to"] = 10 * time.Second
			prefer(target, "1000")
			c.runFor(time.Second)

			if !source.lrm.active["r2"] || len(source.lrm.runs) == 0 {
				c.fatalf("r2 is not migrating from %s", source.name)
			}

			// The first attempt to fence fails, and r2 arrives just before the second one succeeds.
			attempts := 0
			c.fenceOK = func(string) bool {
				attempts++
				if attempts == 2 {
					target.lrm.active["r2"] = true
					c.check.start("r2", target.name)
				}
				return attempts >= 2
			}
			prefer(third, "10000")
			c.runFor(time.Second)
			c.crash(source.i)

			c.runFor(2 * time.Minute)
			if on := c.runningOn("r2"); on != third.name || attempts < 2 {
				c.fatalf("r2 runs on %q, want %s", on, third.name)
			}
		})
	}
}
