// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/pengine/status"
)

// minPause is the length of the shortest pause that is reported.
const minPause = time.Second

// A pause is the longest recent silence of one node, as the other nodes saw it.
type pause struct {
	length, limit time.Duration
	observers     []string
}

// checkPauses reports the nodes that were silent during the last day, and recovered in time.
func (c *checker) checkPauses() {
	pauses := map[string]pause{}
	for _, m := range c.Machines {
		if m.Ring == nil {
			continue
		}
		for _, n := range m.Ring.View.Nodes {
			key := fmt.Sprintf("stats.pause.%d.", n.ID)
			if length := millis(m.Ring.Keys[key+"delay"]); length >= minPause {
				p := pauses[nodeName(n)]
				pauses[nodeName(n)] = pause{max(p.length, length), millis(m.Ring.Keys[key+"limit"]), append(p.observers, m.Node)}
			}
		}
	}
	for _, node := range slices.SortedFunc(maps.Keys(pauses), status.CompareNames) {
		p := pauses[node]
		if len(p.observers) == 1 && len(pauses[p.observers[0]].observers) > 1 {
			continue // the observer was cut off, so every other node seemed silent to it
		}
		c.add(Warning, Pause, []string{node}, "%s was silent for %s during the last day, as seen from %s; a node is lost after %s",
			node, p.length.Round(100*time.Millisecond), list(p.observers), p.limit.Round(100*time.Millisecond)).
			next("quorate doctor").On = node
	}
}
