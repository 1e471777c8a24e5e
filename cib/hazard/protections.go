// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	cibrule "github.com/quorate/quorate/cib/rule"
)

// ProtectionsOff lists the settings with which an administrator has given up a guarantee, in the words of the
// configuration. It leaves out stonith-enabled=false, which callers report by itself.
func ProtectionsOff(root *etree.Element, now time.Time) []string {
	c := newConfig(root, now)
	var off []string
	for _, waiver := range c.waivers {
		if name, _, _ := strings.Cut(waiver, ":"); !slices.Contains(Names(), name) {
			waiver += " (no such rule)"
		}
		off = append(off, "waived rule "+waiver)
	}
	isFenced := c.options.Bool("stonith-enabled")
	if isFenced && !c.options.Bool("startup-fencing") {
		off = append(off, "startup-fencing=false")
	}
	if c.options.Text("no-quorum-policy") == "ignore" {
		off = append(off, "no-quorum-policy=ignore")
	}
	defaults := map[string]string{}
	cibrule.Blocks(document.Section(root, "rsc_defaults"), "meta_attributes", "", &cibrule.Input{Now: now}, defaults)
	if isFenced && skipsFencing(defaults["requires"]) {
		off = append(off, "requires="+defaults["requires"]+" in rsc_defaults")
	}
	for _, p := range c.primitives() {
		if p.class == "stonith" {
			continue // A device is not a service that could run twice.
		}
		if requires := p.meta()["requires"]; isFenced && skipsFencing(requires) {
			off = append(off, fmt.Sprintf("requires=%s on %s", requires, p.id))
		}
		for _, action := range p.ignoredFailures() {
			off = append(off, fmt.Sprintf("on-fail=ignore on the %s of %s", action, p.id))
		}
	}
	return off
}

func skipsFencing(requires string) bool {
	return strings.EqualFold(requires, "quorum") || strings.EqualFold(requires, "nothing")
}

// ignoredFailures returns those of the actions stop and demote whose failure counts as a success.
func (p *primitive) ignoredFailures() []string {
	var actions []string
	for _, owner := range []*etree.Element{p.element, p.template} {
		for op := range document.Children(document.Child(owner, "operations"), "op") {
			name, settings := document.Get(op, "name"), map[string]string{}
			if name != "stop" && name != "demote" {
				continue
			}
			if onFail, isSet := document.Lookup(op, "on-fail"); isSet {
				settings["on-fail"] = onFail
			}
			cibrule.Blocks(op, "meta_attributes", "", &cibrule.Input{Now: p.now}, settings)
			if onFail := strings.ToLower(settings["on-fail"]); onFail == "ignore" || onFail == "nothing" {
				actions = append(actions, name)
			}
		}
	}
	return actions
}
