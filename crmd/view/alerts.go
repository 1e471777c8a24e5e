// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"github.com/quorate/quorate/crmd/alerts"
	"github.com/quorate/quorate/crmd/step"
)

// Tell runs the alert agents that are configured for an event.
func (v *Cluster) Tell(e alerts.Event) {
	if v.Root == nil {
		return
	}
	configured := alerts.Read(v.Root, v.Now.Wall)
	if len(configured) == 0 {
		return
	}
	v.told++
	for _, call := range configured.Calls(e, v.Now.Wall, v.told) {
		v.Emit(step.Alert{Call: call})
	}
}
