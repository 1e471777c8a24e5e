// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/sensitive"
)

func secretRules() []rule {
	return []rule{{name: "stashed-secret", change: unstashedSecrets, reads: hasValue(sensitive.Placeholder)}}
}

// unstashedSecrets finds the parameters that were stashed secrets, and for which a write adds a value in clear text. It makes
// no difference whether the new value replaces the placeholder or takes precedence over it.
func unstashedSecrets(c *change) []Hazard {
	if c.Client == "cibsecret" {
		return nil
	}
	before := map[string]map[string][]string{}
	for _, p := range c.before.primitives() {
		before[p.id] = p.allParams()
	}
	var found []Hazard
	for _, p := range c.after.primitives() {
		for pair := range p.paramPairs {
			name, value := document.Get(pair, "name"), document.Get(pair, "value")
			old := before[p.id][name]
			if value != "" && slices.Contains(old, sensitive.Placeholder) && !slices.Contains(old, value) {
				found = append(found, Hazard{
					Object:  p.id,
					Problem: "the parameter " + name + " of " + p.id + " is a stashed secret, and its new value would be stored in clear text",
					Remedy: "keep the value " + sensitive.Placeholder + " and run 'cibsecret set " + p.id + " " + name +
						"', or run 'cibsecret unstash " + p.id + " " + name + "' first",
				})
			}
		}
	}
	return found
}

// allParams returns all values that the primitive's parameters have, whichever rule applies.
func (p *primitive) allParams() map[string][]string {
	values := map[string][]string{}
	for pair := range p.paramPairs {
		name := document.Get(pair, "name")
		values[name] = append(values[name], document.Get(pair, "value"))
	}
	return values
}

// paramPairs yields the nvpair elements that set parameters in the primitive and in its template.
func (p *primitive) paramPairs(yield func(*etree.Element) bool) {
	for _, owner := range []*etree.Element{p.element, p.template} {
		for set := range document.Children(owner, "instance_attributes") {
			for pair := range document.Children(set, "nvpair") {
				if !yield(pair) {
					return
				}
			}
		}
	}
}
