// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/sensitive"
)

func maskRules() []rule {
	return []rule{{name: "masked-secret", state: maskedSecrets, reads: hasValue(sensitive.Mask)}}
}

// maskedSecrets finds the secrets whose value is the mask that the tools print in their place. Such a value has been
// copied from their output. A fence device with it would fail only when it is needed.
func maskedSecrets(c *config) []Hazard {
	var found []Hazard
	for pair := range document.All(document.Child(c.root, "configuration"), "nvpair") {
		if name := document.Get(pair, "name"); document.Get(pair, "value") == sensitive.Mask && sensitive.Named(name) {
			found = append(found, Hazard{
				Object:  document.ID(pair),
				Problem: "the value of " + name + " in " + document.ID(pair) + " is the mask " + sensitive.Mask + ", which only hides a secret",
				Remedy:  "enter the real value",
			})
		}
	}
	return found
}
