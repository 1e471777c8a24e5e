// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// prefix310 is the ID prefix of the elements that the upgrade from 3.10 adds.
const prefix310 = "pcmk__3_10_upgrade-"

// An upgrader310 upgrades a CIB from schema 3.10 to 4.0.
type upgrader310 struct {
	root *etree.Element
	note func(string)
	// The copies field marks the elements that the upgrade has added, including the copies that temporarily replace
	// id-ref references. At the end, the upgrade checks each marked element. If another element has the same ID, the
	// marked element is replaced by an id-ref to that other element.
	copies  map[*etree.Element]bool
	changed bool
}

// upgrade310 replaces the constructs that schema 4.0 no longer has. It expands all references, transforms
// the document in place, and then restores the references.
func upgrade310(root *etree.Element, note func(string)) error {
	u := &upgrader310{root: root, note: note, copies: map[*etree.Element]bool{}}
	if err := u.expandReferences(); err != nil {
		return err
	}
	walkTree(root, u.sortSets)
	walkTree(root, u.upgradeSettings)
	walkTree(root, u.dedupeNames)
	u.convertPingNodes()
	u.convertMasters()
	u.splitMultiRuleLocations()
	u.convertLifetimes()
	u.dropUnsupportedResources()
	u.dropUnsupportedMeta()
	u.restoreReferences()
	return nil
}

// walkTree calls f for an element and its descendants, parents first. f may change the
// children of its argument.
func walkTree(e *etree.Element, f func(*etree.Element)) {
	f(e)
	for _, k := range e.ChildElements() {
		walkTree(k, f)
	}
}

// replace removes an element from its parent, and inserts the other given elements in its place.
func replace(old *etree.Element, with ...*etree.Element) {
	p := old.Parent()
	i := slices.IndexFunc(p.Child, func(t etree.Token) bool { return t == etree.Token(old) })
	p.RemoveChildAt(i)
	for k, e := range with {
		p.InsertChildAt(i+k, e)
	}
}

func drop(e *etree.Element) { e.Parent().RemoveChild(e) }

// cloneAsCopy clones an element, and marks the clone and its descendants in u.copies.
func (u *upgrader310) cloneAsCopy(e *etree.Element) *etree.Element {
	c := document.Clone(e)
	walkTree(c, func(k *etree.Element) { u.copies[k] = true })
	return c
}

// newElement creates a new element and records that the upgrade changed the document.
func (u *upgrader310) newElement(tag string, attrs ...string) *etree.Element {
	e := document.New(tag, attrs...)
	u.copies[e] = true
	u.changed = true
	return e
}

// definedID returns the ID by which an id-ref can refer to an element. The second result is false if an id-ref
// cannot refer to the element. In particular, an id-ref cannot refer to a node, an ACL user or group, or an
// element of the status section. The IDs of those elements are in separate namespaces, and can equal the IDs of
// other elements.
func definedID(e *etree.Element) (string, bool) {
	for p := e; p != nil; p = p.Parent() {
		if p.Tag == "status" {
			return "", false
		}
	}
	id, ok := document.Lookup(e, "id")
	return id, ok && e.Tag != "node" && e.Tag != "acl_target" && e.Tag != "acl_group"
}

// maxResolved is the maximum number of references that are expanded.
const maxResolved = 100_000

// expandReferences replaces each reference with a copy of its target.
func (u *upgrader310) expandReferences() error {
	byID := map[string][]*etree.Element{}
	total := 0
	walkTree(u.root, func(e *etree.Element) {
		if id, ok := definedID(e); ok {
			byID[id] = append(byID[id], e)
		}
	})
	var walk func(e *etree.Element, depth int) error
	walk = func(e *etree.Element, depth int) error {
		for _, k := range e.ChildElements() {
			ref, ok := document.Lookup(k, "id-ref")
			if !ok {
				if err := walk(k, depth); err != nil {
					return err
				}
				continue
			}
			var stand []*etree.Element
			for _, target := range byID[ref] {
				c := u.cloneAsCopy(target)
				if name, named := document.Lookup(k, "name"); named && k.Tag == "nvpair" {
					c.Child = nil
					document.Set(c, "id", renamedID(ref, name))
					document.Set(c, "name", name)
				}
				stand = append(stand, c)
				total++
				if total > maxResolved || depth > maxDepth {
					return fmt.Errorf("%w: references are circular or expand to too many elements", ErrNotUpgradable)
				}
			}
			replace(k, stand...)
			for _, c := range stand {
				if err := walk(c, depth+1); err != nil {
					return err
				}
			}
		}
		return nil
	}
	return walk(u.root, 0)
}

// renamedID returns the ID for a renamed copy of an nvpair. The argument ref is the ID of the original nvpair, and
// name is the name of the copy. The name is hex-encoded if it would make the ID invalid.
func renamedID(ref, name string) string {
	if id := prefix310 + ref + "-" + name; NCName(id) {
		return id
	}
	return fmt.Sprintf("%s%s-%x", prefix310, ref, name)
}

// maxDepth is the maximum nesting depth of references.
const maxDepth = 32

var setTags = []string{"cluster_property_set", "instance_attributes", "meta_attributes", "utilization"}

// sortSets sorts an element's attribute sets by precedence, and places them after
// its other children.
func (u *upgrader310) sortSets(e *etree.Element) {
	var other, sets []etree.Token
	for _, t := range e.Child {
		if k, ok := t.(*etree.Element); ok && slices.Contains(setTags, k.Tag) {
			sets = append(sets, t)
		} else {
			other = append(other, t)
		}
	}
	if len(sets) == 0 {
		return
	}
	slices.SortStableFunc(sets, func(a, b etree.Token) int {
		return compareSets(a.(*etree.Element), b.(*etree.Element)) //nolint:forcetypeassert // sets contains only elements
	})
	e.Child = append(other, sets...)
	e.ReindexChildren()
}

// compareSets orders two attribute sets by [setRank].
func compareSets(a, b *etree.Element) int {
	x, y := setRank(a), setRank(b)
	return slices.Compare(x[:], y[:])
}

// setRank returns the sort key of a set: cib-bootstrap-options comes first, then the others by descending score.
func setRank(e *etree.Element) [2]int {
	if e.Tag == "cluster_property_set" && document.ID(e) == "cib-bootstrap-options" {
		return [2]int{0, 0}
	}
	score := document.Get(e, "score")
	switch score {
	case "INFINITY", "+INFINITY":
		return [2]int{1, 0}
	case "":
		return [2]int{3, 0}
	}
	n, err := strconv.Atoi(score)
	switch {
	case err != nil:
		return [2]int{5, 0}
	case n > 0:
		return [2]int{2, -n}
	case n == 0:
		return [2]int{3, 0}
	}
	return [2]int{4, -n}
}

// renamedProperties maps the old names of renamed cluster properties to their new names.
var renamedProperties = map[string]string{
	"crmd-finalization-timeout": "join-finalization-timeout",
	"crmd-integration-timeout":  "join-integration-timeout",
	"crmd-transition-delay":     "transition-delay",
}

// upgradeSettings renames or drops individual obsolete settings.
func (u *upgrader310) upgradeSettings(e *etree.Element) {
	switch e.Tag {
	case "cib":
		document.Set(e, "validate-with", schemaNames[v40])
	case "date_spec":
		if document.Unset(e, "moon") {
			u.warn("Dropping moon attribute from date spec %s because moon phase is no longer supported", document.ID(e))
		}
	case "nvpair":
		u.upgradePair(e)
	case "fencing-level":
		if n, err := strconv.Atoi(document.Get(e, "index")); err == nil && n > maxLevel {
			u.warn("Dropping fencing level %s because a node can have only %d levels", document.ID(e), maxLevel)
			u.drop(e)
		}
	case "docker", "podman", "rkt":
		if n, ok := document.Lookup(e, "masters"); ok {
			rename(e, "masters", "promoted-max", n)
			u.changed = true
		}
	}
}

func (u *upgrader310) drop(e *etree.Element) {
	drop(e)
	u.changed = true
}

func (u *upgrader310) upgradePair(e *etree.Element) {
	name := document.Get(e, "name")
	property := e.Parent().Tag == "cluster_property_set"
	switch {
	case property && name == "remove-after-stop":
		u.warn("Dropping nvpair %s because the remove-after-stop property is unsupported", document.ID(e))
		u.drop(e)
	case !has(e, "value"):
		u.drop(e)
	case property && renamedProperties[name] != "":
		document.Set(e, "name", renamedProperties[name])
		u.changed = true
	case property && name == "stonith-action" && document.Get(e, "value") == "poweroff":
		document.Set(e, "value", "off")
		u.changed = true
	}
}

func (u *upgrader310) warn(format string, args ...any) {
	u.changed = true
	u.note("WARNING: " + fmt.Sprintf(format, args...))
}

// defaultValue is a special value for an nvpair. An nvpair with this value cancels all earlier nvpairs of the same name
// in its set.
const defaultValue = "#default"

// dedupeNames removes duplicate names from a set, keeping the nvpair that takes effect.
func (u *upgrader310) dedupeNames(set *etree.Element) {
	byName := map[string][]*etree.Element{}
	for p := range document.Children(set, "nvpair") {
		name := document.Get(p, "name")
		byName[name] = append(byName[name], p)
	}
	for _, p := range set.ChildElements() {
		list := byName[document.Get(p, "name")]
		if p.Tag != "nvpair" || len(list) < 2 || list[0] != p {
			continue
		}
		keep := 0
		for i, q := range list {
			if document.Get(q, "value") == defaultValue {
				keep = i + 1
			}
		}
		keep = min(keep, len(list)-1)
		for i, q := range list {
			if i != keep {
				u.drop(q)
			}
		}
	}
}

// convertPingNodes converts nodes of type "ping" to cluster members, and bans all
// resources from those nodes.
func (u *upgrader310) convertPingNodes() {
	constraints := document.Section(u.root, "constraints")
	for n := range document.Children(document.Section(u.root, "nodes"), "node") {
		if document.Get(n, "type") != "ping" {
			continue
		}
		document.Set(n, "type", "member")
		name := document.Get(n, "uname")
		constraints.AddChild(u.newElement("rsc_location", "id", prefix310+"ping-node-ban-"+name, "rsc-pattern", ".*", "node", name,
			"score", "-INFINITY", "resource-discovery", "never"))
	}
}

// convertMasters converts master elements to promotable clones.
func (u *upgrader310) convertMasters() {
	walkTree(document.Section(u.root, "resources"), func(e *etree.Element) {
		if e.Tag != "master" {
			return
		}
		e.Tag = "clone"
		id := prefix310 + "promotable-legacy-" + document.ID(e) + "-meta_attributes"
		meta := u.newElement("meta_attributes", "id", id, "score", "INFINITY")
		meta.AddChild(u.newElement("nvpair", "id", id+"-promotable", "name", "promotable", "value", "true"))
		e.InsertChildAt(0, meta)
	})
}

// splitMultiRuleLocations splits a location constraint with several rules into one
// constraint per rule.
func (u *upgrader310) splitMultiRuleLocations() {
	split := map[string]int{}
	for _, loc := range document.Section(u.root, "constraints").ChildElements() {
		if loc.Tag != "rsc_location" {
			continue
		}
		var rules []*etree.Element
		for r := range document.Children(loc, "rule") {
			rules = append(rules, r)
		}
		if len(rules) < 2 {
			continue
		}
		split[document.ID(loc)] = len(rules)
		var parts []*etree.Element
		for i, rule := range rules {
			part := u.newElement("rsc_location")
			part.Attr = slices.Clone(loc.Attr)
			document.Set(part, "id", prefix310+document.ID(loc)+"-"+strconv.Itoa(i+1))
			for _, tag := range []string{"resource_set", "rule", "lifetime"} {
				for k := range document.Children(loc, tag) {
					switch {
					case tag == "rule" && k != rule:
					case i == 0 || tag == "rule":
						part.AddChild(u.cloneKeepingMarks(k))
					default:
						part.AddChild(u.cloneAsCopy(k))
					}
				}
			}
			parts = append(parts, part)
		}
		replace(loc, parts...)
	}
	for p := range document.All(document.Section(u.root, "acls"), "acl_permission") {
		ref, ok := document.Lookup(p, "reference")
		if n := split[ref]; ok && n > 0 {
			var ids []string
			for i := range n {
				ids = append(ids, fmt.Sprintf("@id = '%s%s-%d'", prefix310, ref, i+1))
			}
			rename(p, "reference", "xpath", "//*["+strings.Join(ids, " or ")+"]")
		}
	}
}

// rename changes the name and the value of an existing XML attribute of e. The attribute keeps its position.
func rename(e *etree.Element, old, name, value string) {
	for i := range e.Attr {
		if e.Attr[i].Key == old {
			e.Attr[i].Key, e.Attr[i].Value = name, value
		}
	}
}

// cloneKeepingMarks clones an element for use in a new place. Descendants that are marked
// in u.copies stay marked in the clone.
func (u *upgrader310) cloneKeepingMarks(e *etree.Element) *etree.Element {
	c := document.Clone(e)
	var mark func(from, to *etree.Element)
	mark = func(from, to *etree.Element) {
		if u.copies[from] {
			u.copies[to] = true
		}
		a, b := from.ChildElements(), to.ChildElements()
		for i := range a {
			mark(a[i], b[i])
		}
	}
	mark(e, c)
	return c
}

// restoreReferences turns each copied element back into a reference if its ID is also
// defined elsewhere. It also disables ACL permissions that refer to removed elements.
func (u *upgrader310) restoreReferences() {
	ids, originals := map[string]bool{}, map[string]bool{}
	walkTree(u.root, func(e *etree.Element) {
		if id, ok := document.Lookup(e, "id"); ok {
			ids[id] = true
		}
		if id, ok := definedID(e); ok && !u.copies[e] {
			originals[id] = true
		}
	})
	xpaths, seen := false, map[string]bool{}
	var walk func(e *etree.Element)
	walk = func(e *etree.Element) {
		if ref, ok := document.Lookup(e, "reference"); ok && e.Tag == "acl_permission" && !ids[ref] {
			rename(e, "reference", "xpath", "/*[false()]")
		}
		xpaths = xpaths || e.Tag == "acl_permission" && has(e, "xpath")
		id, ok := definedID(e)
		if ok && u.copies[e] && (originals[id] || seen[id]) {
			e.Attr, e.Child = nil, nil
			document.Set(e, "id-ref", id)
			return
		}
		seen[id] = seen[id] || ok
		for _, k := range e.ChildElements() {
			walk(k)
		}
	}
	walk(u.root)
	if xpaths && u.changed {
		u.note(ACLNote)
	}
}

// ACLNote is an upgrade note that warns that the upgrade might have invalidated ACLs. Unlike all other notes, this one
// matters only if the upgraded CIB is stored.
const ACLNote = `WARNING: CIB syntax changes may invalidate ACLs that use "xpath". It is strongly recommended to run ` +
	`"cibadmin --upgrade" and then examine the updated CIB carefully to ensure ACLs still match the desired intent.`
