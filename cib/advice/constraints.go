// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/value"
)

const infinity = value.Infinity

// nodeSet is the set of known node names. Names are compared in lowercase.
type nodeSet struct {
	names   []string // in their original spelling
	known   map[string]bool
	bundles []string // each replica of a bundle may be a node, with the name BUNDLE-NUMBER
}

func (c *checker) findNodes() {
	n := nodeSet{known: map[string]bool{}}
	add := func(name string) {
		if name != "" && !n.known[strings.ToLower(name)] {
			n.names, n.known[strings.ToLower(name)] = append(n.names, name), true
		}
	}
	for e := range document.Children(document.Section(c.root, "nodes"), "node") {
		add(document.Get(e, "uname"))
	}
	if len(n.names) == 0 {
		return // the nodes are not known yet
	}
	for e := range document.All(document.Section(c.root, "resources"), "") {
		switch {
		case e.Tag == "primitive" && (isRemoteAgent(e) || isRemoteAgent(c.byID[document.Get(e, "template")])):
			add(document.ID(e))
		case e.Tag == "nvpair" && document.Get(e, "name") == "remote-node":
			add(document.Get(e, "value"))
		case e.Tag == "bundle":
			n.bundles = append(n.bundles, document.ID(e))
		}
	}
	c.nodes = n
}

func isRemoteAgent(e *etree.Element) bool {
	return e != nil && document.Get(e, "class") == "ocf" && document.Get(e, "type") == "remote"
}

// hintIfUnknown returns a hint if a name is not the name of a known node, and "" otherwise.
func (n *nodeSet) hintIfUnknown(name string) string {
	isReplica := func(bundle string) bool { return strings.HasPrefix(name, bundle+"-") }
	if name == "" || len(n.names) == 0 || n.known[strings.ToLower(name)] || slices.ContainsFunc(n.bundles, isReplica) {
		return ""
	}
	for _, known := range n.names {
		if short, _, _ := strings.Cut(known, "."); strings.EqualFold(short, name) ||
			strings.HasPrefix(strings.ToLower(name), strings.ToLower(known)+".") {
			return fmt.Sprintf("there is no node named %s: did you mean %s?", name, known)
		}
	}
	const shown = 10
	list := strings.Join(n.names[:min(shown, len(n.names))], ", ")
	if len(n.names) > shown {
		list += ", ..."
	}
	return fmt.Sprintf("there is no node named %s: the nodes are %s; use one of these, or remove the reference", name, list)
}

// checkNodeNamesInRules finds rules that compare #uname with a name that no node has. With the operation "ne", such a
// rule applies to every node.
func (c *checker) checkNodeNamesInRules() {
	for x := range document.All(document.Child(c.root, "configuration"), "expression") {
		op, source := strings.ToLower(document.Get(x, "operation")), document.Get(x, "value-source")
		if document.Get(x, "attribute") != "#uname" || op != "eq" && op != "ne" || source != "" && source != "literal" {
			continue
		}
		owner := x.Parent()
		for owner.Tag == "rule" {
			owner = owner.Parent()
		}
		if text := c.nodes.hintIfUnknown(document.Get(x, "value")); text != "" && !ignoresNodes(owner) {
			c.addHint(x, "%s", text)
		}
	}
}

// checkLocations checks the location constraints.
func (c *checker) checkLocations() {
	type place struct{ rsc, node string }
	scores := map[place][]int{}
	banned := map[string]map[string]bool{}
	for e := range document.Children(document.Section(c.root, "constraints"), "rsc_location") {
		node := document.Get(e, "node")
		if text := c.nodes.hintIfUnknown(node); text != "" {
			c.addHint(e, "%s", text)
		}
		c.checkScoreRange(e)
		rsc, n := document.Get(e, "rsc"), score(e)
		if rsc == "" || node == "" || document.Get(e, "role") != "" || document.Child(e, "lifetime") != nil {
			continue
		}
		at := place{rsc, strings.ToLower(node)}
		if slices.Contains(scores[at], -n) && (n == infinity || n == -infinity) {
			c.addHint(e,
				"another location constraint gives %s the opposite score on %s, and -INFINITY overrides INFINITY, "+
					"so %s never runs on that node: remove one of the constraints",
				rsc, node, rsc)
		}
		scores[at] = append(scores[at], n)
		if n != -infinity || !c.nodes.known[at.node] {
			continue
		}
		if banned[rsc] == nil {
			banned[rsc] = map[string]bool{}
		}
		banned[rsc][at.node] = true
		if len(banned[rsc]) == len(c.nodes.names) && len(c.nodes.bundles) == 0 {
			c.addHint(e, "%s is now banned from every node, so it never runs: remove one of its location constraints", rsc)
		}
	}
}

// checkAsymmetricCluster looks for resources that can never run. In an asymmetric cluster, a
// resource cannot run unless a location constraint mentions it.
func (c *checker) checkAsymmetricCluster() {
	if options.Read(c.root, c.now).Bool("symmetric-cluster") {
		return
	}
	named := map[string]bool{}
	for e := range document.Children(document.Section(c.root, "constraints"), "rsc_location") {
		if document.Get(e, "rsc-pattern") != "" {
			return // a pattern may match any resource
		}
		named[document.Get(e, "rsc")] = true
		for set := range document.Children(e, "resource_set") {
			for r := range document.Children(c.resolveRef(set), "resource_ref") {
				named[document.ID(r)] = true
			}
		}
	}
	tagged := func(id string) bool {
		for ref := range document.All(document.Section(c.root, "tags"), "obj_ref") {
			if document.ID(ref) == id && named[document.ID(ref.Parent())] {
				return true
			}
		}
		return false
	}
	for r := range document.Children(document.Section(c.root, "resources"), "") {
		if r.Tag == "template" {
			continue
		}
		found := named[document.ID(r)] || named[document.Get(r, "template")] || tagged(document.ID(r))
		for m := range document.All(r, "") {
			found = found || named[document.ID(m)] || m.Tag == "primitive" && tagged(document.ID(m))
		}
		if !found {
			c.addHint(r,
				"symmetric-cluster is false and no location constraint allows this resource on any node, "+
					"so it never runs: add one with a positive score")
		}
	}
}

// checkColocations checks for contradictory colocation constraints.
func (c *checker) checkColocations() {
	scores := map[string][]int{}
	for e := range document.Children(document.Section(c.root, "constraints"), "rsc_colocation") {
		c.checkScoreRange(e)
		rsc, with, n := document.Get(e, "rsc"), document.Get(e, "with-rsc"), score(e)
		if rsc == "" || n != infinity && n != -infinity {
			continue
		}
		if rsc == with {
			c.addHint(e, "%s is colocated with itself: name another resource, or remove the constraint", rsc)
			continue
		}
		var pair []string
		for _, name := range []string{"rsc", "with-rsc"} {
			pair = append(pair, document.Get(e, name)+" "+document.Get(e, name+"-role"))
		}
		slices.Sort(pair)
		key := strings.Join(append(pair, document.Get(e, "node-attribute")), "\x00")
		if slices.Contains(scores[key], -n) {
			c.addHint(e,
				"another colocation constraint gives %s and %s the opposite score, so one of them never runs: "+
					"remove one of the constraints",
				rsc, with)
		}
		scores[key] = append(scores[key], n)
	}
}

// score returns the numeric value of an element's score attribute.
func score(e *etree.Element) int {
	n, _ := value.Score(document.Get(e, "score"))
	return n
}

// checkScoreRange checks for a score whose magnitude exceeds INFINITY.
func (c *checker) checkScoreRange(e *etree.Element) {
	text := document.Get(e, "score")
	digits := strings.TrimLeft(strings.TrimLeft(text, "+-"), "0")
	if strings.Trim(digits, "0123456789") == "" && (len(digits) > 7 || len(digits) == 7 && digits > "1000000") {
		c.addHint(e, "score=%q is out of range and is treated as INFINITY: use INFINITY, or a number below %d", text, infinity)
	}
}

// checkFencing checks whether the cluster can fence all of its nodes.
func (c *checker) checkFencing() {
	var other bool
	covered, listed := map[string]bool{}, false
	for p := range document.All(document.Section(c.root, "resources"), "primitive") {
		if document.Get(p, "class") != "stonith" {
			other = true
			continue
		}
		if strings.HasPrefix(document.Get(p, "type"), "fence_heuristics_") {
			continue // A heuristic agent only runs a check and cannot fence a node.
		}
		names, ok := c.fenceTargets(p)
		if !ok {
			return // the device determines its targets at run time
		}
		listed = true
		for _, n := range names {
			covered[strings.ToLower(n)] = true
		}
	}
	enabled := options.Read(c.root, c.now).Bool("stonith-enabled")
	if !enabled && other && len(c.nodes.names) > 1 {
		c.addChosenHint(c.findOption("stonith-enabled", "stonith_enabled", "fencing-enabled"),
			"without fencing, a node that hangs or is cut off may keep writing data that another node "+
				"has taken over: configure a fence device for each node, then set stonith-enabled to true")
	}
	if !enabled || !listed {
		return
	}
	for n := range document.Children(document.Section(c.root, "nodes"), "node") {
		if name := document.Get(n, "uname"); !covered[strings.ToLower(name)] && document.Get(n, "type") != "remote" {
			c.addHint(n,
				"no fence device lists %s, so its resources cannot be recovered if it fails: add it to a pcmk_host_list or pcmk_host_map",
				name)
		}
	}
}

// findOption returns the last nvpair in crm_config that has one of the given names. If there
// is none, it returns the crm_config element itself.
func (c *checker) findOption(names ...string) *etree.Element {
	found := document.Section(c.root, "crm_config")
	for p := range document.All(found, "nvpair") {
		if slices.Contains(names, document.Get(p, "name")) {
			found = p
		}
	}
	return found
}

// fenceTargets returns the nodes that a device is configured to fence. The second
// result is false if the device has no static list of nodes.
func (c *checker) fenceTargets(p *etree.Element) (names []string, ok bool) {
	if document.Get(p, "template") != "" {
		return nil, false
	}
	for set := range document.Children(p, "instance_attributes") {
		for nv := range document.Children(c.resolveRef(set), "nvpair") {
			nv = c.resolveRef(nv)
			switch v := document.Get(nv, "value"); document.Get(nv, "name") {
			case "pcmk_host_check":
				if v != "static-list" {
					return nil, false
				}
			case "pcmk_host_list":
				names, ok = append(names, strings.FieldsFunc(v,
					func(r rune) bool { return strings.ContainsRune(" ,;\t\n", r) })...), true
			case "pcmk_host_map":
				for _, pair := range strings.FieldsFunc(v, func(r rune) bool { return strings.ContainsRune(" ;\t\n", r) }) {
					name, _, _ := strings.Cut(pair, ":")
					names, ok = append(names, strings.Trim(name, "\"'")), true
				}
			}
		}
	}
	return names, ok
}
