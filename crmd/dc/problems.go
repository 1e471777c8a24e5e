// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"slices"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// The warnings type logs each configuration problem once.
type warnings struct {
	*view.Cluster

	settings       map[string]bool // problems of settings that have been logged
	devices        map[string]bool // problems of fence devices that have been logged
	devicesChecked bool            // the devices of this configuration have been checked
}

// maxProblems limits the number of warnings for one configuration.
const maxProblems = 100

// checkSettings warns of settings that are invalid or have no effect. Each problem is logged
// only once while it stays in the configuration.
func (w *warnings) checkSettings() {
	if w.Root == nil {
		return
	}
	var texts []string
	for _, p := range options.Problems(w.Root, w.Now.Wall) {
		texts = append(texts, p.Text)
	}
	w.settings = w.warnOnce(texts, w.settings)
}

// checkDevices warns of problems that keep fence devices from working. It is called only just
// before a scheduler run. An earlier check would give false warnings during a cold start, because
// the devices may refer to nodes that have not been added to the CIB yet.
func (w *warnings) checkDevices() {
	if !w.devicesChecked {
		w.devicesChecked = true
		root, now := w.Root, w.Now.Wall
		problems := slices.Concat(fencing.UnusedDevices(root, now), fencing.Problems(root, now), w.FenceAgents.Problems(root, now))
		w.devices = w.warnOnce(problems, w.devices)
	}
}

func (w *warnings) warnOnce(texts []string, known map[string]bool) (told map[string]bool) {
	told = map[string]bool{}
	for _, text := range texts[:min(len(texts), maxProblems)] {
		if !known[text] && !told[text] {
			w.Log(step.Warn, "problem in the CIB configuration: "+text)
		}
		told[text] = true
	}
	return told
}

// forgetDevices makes the next scheduler run check the fence devices again.
func (w *warnings) forgetDevices() { w.devicesChecked = false }

// recheckDevices checks the fence devices again if they have been checked before.
func (w *warnings) recheckDevices() {
	if w.devicesChecked {
		w.devicesChecked = false
		w.checkDevices()
	}
}
