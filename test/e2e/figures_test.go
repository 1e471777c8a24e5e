// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// quickAddress is an IP address resource whose agent takes 0.1 s to start.
const quickAddress = `<primitive id="address" class="ocf" provider="lab" type="service">
  <instance_attributes id="address-params"><nvpair id="address-ip" name="ip" value="198.51.100.100"/></instance_attributes>
  <operations><op id="address-monitor" name="monitor" interval="10s" timeout="20s"/></operations>
</primitive>`

// This test measures how long an IP address is unavailable after its node loses power. The cluster uses the
// default timeouts. On an idle test machine, the outage lasts at most 1.6 s if fencing is disabled. It lasts at
// most 1.2 s with a fence device that responds immediately. Outages are longer on a busy machine, so the test
// reports the times but does not enforce a limit.
func TestFailoverTimeIsMeasured(t *testing.T) {
	const rounds = 5
	for _, with := range []struct {
		name      string
		options   options
		resources []string
	}{
		{"without fencing", noFencing, []string{quickAddress}},
		{"with a fence device that answers at once", options{"stonith-enabled": "true"}, []string{quickAddress, fenceDevice}},
	} {
		t.Run(with.name, func(t *testing.T) {
			c := startedCluster(t, 3)
			c.configure(c.Node(1), with.options, with.resources...)
			var took []time.Duration
			for range rounds {
				took = append(took, c.measureAddressFailover())
			}
			slices.Sort(took)
			c.logMeasurement("power loss, "+with.name+": address downtime, median of five", took[rounds/2])
			c.logMeasurement("power loss, "+with.name+": address downtime, longest of five", took[rounds-1])
		})
	}
}

// measureAddressFailover powers off the node that has the IP address, and returns how long the
// address was unavailable. It boots the node again before it returns.
func (c *cluster) measureAddressFailover() time.Duration {
	c.t.Helper()
	holder := func(not *lab.Node) *lab.Node {
		var who *lab.Node
		lab.Until(c.t, settleTimeout, "one node has the address", func() error {
			h := c.witness.Holders(addressThing)
			if len(h) != 1 || not != nil && h[0] == not.Name {
				return errors.New("the address has not moved to exactly one other node yet")
			}
			who = c.ByName(h[0])
			return nil
		})
		return who
	}
	active := holder(nil)
	c.awaitIdle()
	killed := time.Now()
	active.Kill()
	to := holder(active)
	away := c.witness.FirstHeld(addressThing, to.Name, killed).Sub(killed)
	c.boot(active)
	c.awaitOnline(c.members()...)
	return away
}
