// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// maxProblems bounds what one configuration is warned of.
const maxProblems = 100

// warnOfSettings names the settings that are not understood or have no effect,
// each once while it stands in the configuration.
func (d *Controller) warnOfSettings() {
	if d.Root == nil {
		return
	}
	var texts []string
	for _, p := range options.Problems(d.Root, d.Now.Wall) {
		texts = append(texts, p.Text)
	}
	d.problems = d.warnOf(texts, d.problems)
}

// warnOfDevices does the same for what keeps fence devices from working. It is asked for
// with a computation only: at a cold start the nodes enter the CIB one by one, and until
// then devices name nodes that there are none of.
func (d *Controller) warnOfDevices() {
	if !d.devicesRead {
		d.devicesRead = true
		d.faults = d.warnOf(append(fencing.Problems(d.Root, d.Now.Wall), d.FenceAgents.Problems(d.Root, d.Now.Wall)...), d.faults)
	}
}

func (d *Controller) warnOf(texts []string, known map[string]bool) (told map[string]bool) {
	told = map[string]bool{}
	for _, text := range texts[:min(len(texts), maxProblems)] {
		if !known[text] && !told[text] {
			d.Log(step.Warn, "setting in the CIB: "+text)
		}
		told[text] = true
	}
	return told
}
