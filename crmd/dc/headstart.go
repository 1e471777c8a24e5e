// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// raceDelay returns how long to wait before fencing a target that may be fencing this partition; see [fencing.Race].
func (f *fencer) raceDelay(target string) time.Duration {
	if n := f.Peers.ByName(target); n == nil || n.Ring || f.Root == nil || !f.MayHaveRivals() {
		return 0
	}
	c, err := status.Unpack(f.Root, status.Settings{Now: f.Now.Wall})
	if err != nil {
		return 0
	}
	race := fencing.Race{Cluster: c, Devices: f.Devices}
	for _, p := range f.Peers.All() {
		switch n := c.FindNode(p.Name); {
		case n == nil:
		case p.Ring:
			race.Ours = append(race.Ours, n)
		case !f.IsExpectedDown(p):
			race.Theirs = append(race.Theirs, n)
		}
	}
	if len(race.Ours) == 0 || !slices.ContainsFunc(race.Theirs, func(n *status.Node) bool { return strings.EqualFold(n.Name, target) }) {
		return 0
	}
	delay := race.Delay()
	if delay > 0 {
		f.Log(step.Info, "delaying fencing so that the two sides of a split cannot fence each other at once", "target", target, "wait", delay)
	}
	return delay
}
