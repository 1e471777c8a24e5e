// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func TestMigrationTargetIsProbedAfterSourceIsFenced(t *testing.T) {
	parallel(t)
	for name, tc := range namedVariants(t, map[string]struct {
		recordLost bool
		sourceIsDC bool
	}{
		"pending record":   {},
		"record is lost":   {recordLost: true},
		"source is the DC": {sourceIsDC: true},
	}) {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 1, strings.Replace(fencedConfig(), `<operations><op id="r2m"`,
				`<meta_attributes id="r2a"><nvpair id="r2a1" name="allow-migrate" value="true"/></meta_attributes>
				<operations><op id="r2m"`, 1))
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
			c.dropWrite = func(by *simNode, _ cib.Request) bool { return tc.recordLost && by == source }
			prefer(target, "1000")
			c.runFor(time.Second)

			if !source.lrm.active["r2"] || len(source.lrm.runs) == 0 {
				c.fatalf("r2 is not migrating from %s", source.name)
			}

			// The first attempt to fence the source node fails. Just before the second attempt succeeds, the
			// migration completes and r2 becomes active on the target node.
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
			c.dropWrite = nil

			c.runFor(2 * time.Minute)
			if on := c.runningOn("r2"); on != third.name || attempts < 2 {
				c.fatalf("r2 runs on %q, want %s", on, third.name)
			}
		})
	}
}

// This test checks that the cluster probes the target node of a migration after the source node has been lost. The
// migrating resource becomes active on the target, but the source crashes before it has recorded a result. Only a
// probe can then find the resource.
func TestMigrationTargetIsProbedAfterSourceIsLost(t *testing.T) {
	parallel(t)
	for name, tc := range namedVariants(t, map[string]struct {
		config     string
		recordLost bool
		sourceIsDC bool
	}{
		"no fencing":                        {config: unfencedConfig()},
		"no fencing and a new DC":           {config: unfencedConfig(), sourceIsDC: true},
		"no fencing or record":              {config: unfencedConfig(), recordLost: true},
		"no fencing or record and a new DC": {config: unfencedConfig(), recordLost: true, sourceIsDC: true},
		"no record and a new DC":            {config: fencedConfig(), recordLost: true, sourceIsDC: true},
	}) {
		t.Run(name, func(t *testing.T) {
			c := formedCluster(t, 1, strings.Replace(tc.config, `<operations><op id="r2m"`,
				`<meta_attributes id="r2a"><nvpair id="r2a1" name="allow-migrate" value="true"/></meta_attributes>
				<operations><op id="r2m"`, 1))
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
			c.dropWrite = func(by *simNode, _ cib.Request) bool { return tc.recordLost && by == source }
			prefer(target, "1000")
			c.runFor(time.Second)
			if !source.lrm.active["r2"] || len(source.lrm.runs) == 0 {
				c.fatalf("r2 is not migrating from %s", source.name)
			}
			prefer(third, "10000")
			c.runFor(time.Second)

			c.crash(source.i)
			c.dropWrite = nil
			c.check.stop("r2", source.name)
			target.lrm.active["r2"] = true
			c.check.start("r2", target.name)

			c.runFor(2 * time.Minute)
			if on := c.runningOn("r2"); on != third.name {
				c.fatalf("r2 runs on %q, want %s", on, third.name)
			}
		})
	}
}
