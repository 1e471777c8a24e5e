// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import "github.com/quorate/quorate/cib/hazard"

// checkHazards reports the settings that break a safety rule. They are only warnings here, so that a CIB that has them can
// be repaired. A write that introduces one is refused by the CIB itself.
func (c *checker) checkHazards() {
	for _, h := range hazard.Find(c.CIB, c.Now) {
		c.add(Finding{Severity: Warning, Kind: Advice, Text: h.String(), Object: h.Object})
	}
}
