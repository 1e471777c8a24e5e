// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// This test checks that acknowledged CIB writes survive crashes of cibd followed by a power failure on all nodes. The
// test writes with three different commands. Node1 loses power first, so it misses the last writes. It also boots
// first, and accepts a write while it has no quorum. Node3 then joins, and the resulting CIB must contain every
// acknowledged write.
func TestWritesOfAllToolsSurviveCrashesAndColdStart(t *testing.T) {
	c := startedCluster(t, noFencing)
	commands := []string{
		"crm_attribute -N node2 -n %s -v 1",
		"crm configure node node3 attributes %s=1",
		"crm node utilization node1 set %s 1",
	}
	var stop atomic.Bool
	var writers sync.WaitGroup
	acknowledged := make([][]string, len(commands))
	for i, command := range commands {
		writers.Go(func() {
			for n := 0; !stop.Load(); n++ {
				key := fmt.Sprintf("key-%d-%d", i, n)
				if _, err := c.try(i+1, fmt.Sprintf(command, key)); err == nil {
					acknowledged[i] = append(acknowledged[i], key)
				}
				time.Sleep(30 * time.Millisecond)
			}
		})
	}
	for _, nodes := range [][]int{{1}, {2, 3}, {3}, {1, 2}} {
		c.pause(2 * time.Second)
		c.killCIBOf(nodes...)
	}
	c.pause(2 * time.Second)
	c.powerOff(1)
	c.pause(8 * time.Second)
	c.powerOff(2, 3)
	stop.Store(true)
	writers.Wait()
	c.start(1)
	c.awaitOutput(1, "cibadmin -Q -o nodes", "node1")
	c.run(1, "cibadmin --bump")
	c.start(3)
	c.awaitOnline(1, 3)
	nodes := c.run(1, "cibadmin -Q -o nodes")
	for i, keys := range acknowledged {
		if len(keys) == 0 {
			t.Errorf("%q never succeeded", commands[i])
		}
		for _, key := range keys {
			if !strings.Contains(nodes, `name="`+key+`"`) {
				t.Errorf("%s is lost", key)
			}
		}
	}
}
