// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A fallback is an obsolete setting under its current name. In the old schema, the obsolete setting applied only
// if nothing set the current name, and the upgrade must keep that precedence.
type fallback struct {
	pair *etree.Element // a renamed copy of the nvpair
	rule *etree.Element // the rule of the nvpair's set, or nil
}

// takeFallbacks removes obsolete settings from those attribute sets of owner that have the given tag. It takes the
// settings whose renaming satisfies wanted, and returns them in order of precedence.
func takeFallbacks(owner *etree.Element, tag string, table []renaming, wanted func(*renaming) bool) []fallback {
	sets := slices.Collect(document.Children(owner, tag))
	slices.Reverse(sets) // among sets with equal scores, the last one wins
	slices.SortStableFunc(sets, compareSets)
	var preferred, others []fallback
	for _, set := range sets {
		for _, p := range slices.Collect(document.Children(set, "nvpair")) {
			r := find(table, p)
			if r == nil || !wanted(r) {
				continue
			}
			f := fallback{pair: document.Clone(p), rule: document.Child(set, "rule")}
			renamePair(f.pair, r)
			drop(p)
			if strings.Contains(r.old, "_") { // the spelling with hyphens won in any set
				others = append(others, f)
			} else {
				preferred = append(preferred, f)
			}
		}
	}
	return append(preferred, others...)
}

// moveToDefaults moves the obsolete cluster properties that belong in the named defaults section.
func (u *upgrader210) moveToDefaults(section string) {
	belongs := func(r *renaming) bool { return r.where == section }
	list := takeFallbacks(document.Section(u.root, "crm_config"), "cluster_property_set", properties210, belongs)
	if len(list) == 0 {
		return
	}
	config := document.Child(u.root, "configuration")
	defaults := document.Child(config, section)
	if defaults == nil {
		defaults = document.Add(config, section)
	}
	u.addFallbacks(defaults, "meta_attributes", list)
}

// demoteSuperseded handles the obsolete settings of owner whose current name is set too. Renaming such a setting in
// place could let it override the value that was in effect.
func (u *upgrader210) demoteSuperseded(owner *etree.Element, tag string, table []renaming) {
	isSuperseded := func(r *renaming) bool {
		if r.name == "" || r.name == "target-role" { // an isolated resource must stop whatever its target role is
			return false
		}
		isMentioned, _ := u.lookUp(owner, tag, r.name)
		return isMentioned
	}
	u.addFallbacks(owner, tag, takeFallbacks(owner, tag, table, isSuperseded))
}

// lookUp reports whether any attribute set of owner mentions a name, and whether a set without a rule gives it a
// value.
func (u *upgrader210) lookUp(owner *etree.Element, tag, name string) (isMentioned, isAlwaysSet bool) {
	for set := range document.Children(owner, tag) {
		for p := range document.Children(set, "nvpair") {
			source := p
			if ref, ok := document.Lookup(p, "id-ref"); ok {
				source = document.ByID(document.Child(u.root, "configuration"), "nvpair", ref)
			}
			if cmp.Or(document.Get(p, "name"), document.Get(source, "name")) != name {
				continue
			}
			isMentioned = true
			value, hasValue := document.Lookup(source, "value")
			if hasValue && value != defaultValue && document.Child(set, "rule") == nil {
				return true, true
			}
		}
	}
	return isMentioned, false
}

// addFallbacks adds settings to the attribute sets of owner, so that each has a lower precedence than the existing
// ones and than those before it in the list. It omits a setting that could never take effect.
func (u *upgrader210) addFallbacks(owner *etree.Element, tag string, list []fallback) {
	for _, f := range list {
		switch isMentioned, isAlwaysSet := u.lookUp(owner, tag, document.Get(f.pair, "name")); {
		case isAlwaysSet:
		case isMentioned || f.rule != nil:
			owner.InsertChildAt(0, f.weakestSet(tag))
		default:
			unconditionalSet(owner, tag, prefix210+"-"+strings.ReplaceAll(owner.Tag, "_", "-")).AddChild(f.pair)
		}
	}
}

// weakestSet returns an attribute set with the lowest score that holds the setting and a copy of its rule.
func (f fallback) weakestSet(tag string) *etree.Element {
	id := prefix210 + cmp.Or(document.ID(f.pair), document.Get(f.pair, "id-ref")+"-"+document.Get(f.pair, "name"))
	set := document.New(tag, "id", id, "score", "-INFINITY")
	if f.rule != nil {
		rule := document.Clone(f.rule)
		walkTree(rule, func(e *etree.Element) {
			if has(e, "id") {
				document.Set(e, "id", id+"-"+document.ID(e))
			}
		})
		set.AddChild(rule)
	}
	set.AddChild(f.pair)
	return set
}

// unconditionalSet returns the first attribute set of owner that has no rule. If there is none, it creates one with
// the given ID.
func unconditionalSet(owner *etree.Element, tag, id string) *etree.Element {
	for set := range document.Children(owner, tag) {
		if document.Child(set, "rule") == nil {
			return set
		}
	}
	return document.Add(owner, tag, "id", id)
}
