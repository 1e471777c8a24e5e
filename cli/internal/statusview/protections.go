// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"github.com/quorate/quorate/cib/hazard"
)

// writeProtectionsOff lists the settings that give up a guarantee. For a CIB from Pacemaker, the output stays the same as
// Pacemaker's.
func (v *View) writeProtectionsOff(s sink) {
	if !v.Cluster.IsRunByQuorate() && !v.Cluster.Options.Set(hazard.WaiverOption) {
		return
	}
	off := hazard.ProtectionsOff(v.Cluster.Root, v.Cluster.Now)
	if !v.Cluster.Options.FencingEnabled {
		off = append(off, "stonith-enabled=false")
	}
	writeList(s, "Protections Off", off)
}
