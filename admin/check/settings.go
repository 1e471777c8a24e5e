// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"iter"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/nearest"
)

// A home is the place where the options of some kinds take effect.
type home struct {
	kinds      []options.Kind
	noun, hint string
}

var (
	clusterHome = &home{[]options.Kind{options.OfCluster}, "a cluster option", "set it as a cluster property"}
	metaHome    = &home{
		[]options.Kind{options.OfPrimitive, options.OfCollection},
		"a meta attribute of resources", "put it after a resource's keyword meta, or in rsc_defaults",
	}
	operationHome = &home{[]options.Kind{options.OfOperation}, "an attribute of operations", "put it on an op, or in op_defaults"}
	deviceHome    = &home{[]options.Kind{options.OfDevice}, "a parameter of fence devices", "put it after a device's keyword params"}

	homes = []*home{clusterHome, metaHome, operationHome, deviceHome}
)

func (h *home) has(name string) bool {
	return slices.ContainsFunc(h.kinds, func(k options.Kind) bool { _, ok := options.Lookup(k, name); return ok })
}

func (h *home) names() []string {
	var names []string
	for _, k := range h.kinds {
		for _, o := range options.Of(k) {
			names = append(names, o.Names()...)
		}
	}
	return names
}

// cloneOptions lists the meta attributes that the scheduler reads only from the clone itself.
var cloneOptions = []string{
	"clone-max", "clone-node-max", "clone-min", "interleave", "promotable", "promoted-max", "promoted-node-max",
}

var alertOptions = []string{"enabled", "timeout", "timestamp-format"}

// pairs yields the names and nvpairs of an element's sets with the given tag.
func pairs(e *etree.Element, tag string) iter.Seq2[string, *etree.Element] {
	return func(yield func(string, *etree.Element) bool) {
		for set := range document.Children(e, tag) {
			for nv := range document.All(set, "nvpair") {
				if name := document.Get(nv, "name"); name != "" && !yield(name, nv) {
					return
				}
			}
		}
	}
}

// checkSettings finds settings that have no effect because they are in the wrong place or have the wrong name. It
// accepts names that resemble no option, because agents and tools store their own data next to the options.
func (c *checker) checkSettings() {
	for _, nv := range pairs(document.Section(c.CIB, "crm_config"), "cluster_property_set") {
		c.checkOption("property", nv, clusterHome)
	}
	for _, nv := range pairs(document.Section(c.CIB, "rsc_defaults"), "meta_attributes") {
		c.checkOption("rsc_defaults", nv, metaHome)
	}
	for _, nv := range pairs(document.Section(c.CIB, "op_defaults"), "meta_attributes") {
		c.checkOption("op_defaults", nv, operationHome)
	}
	for n := range document.Children(document.Section(c.CIB, "nodes"), "node") {
		for name, nv := range pairs(n, "instance_attributes") {
			c.checkNodeAttribute("node "+document.Get(n, "uname"), name, nv)
		}
	}
	for e := range document.All(document.Section(c.CIB, "resources"), "") {
		if grammar.IsResource(e) || e.Tag == "template" {
			c.checkResourceSettings(e)
		}
	}
	for e := range document.All(document.Section(c.CIB, "alerts"), "") {
		for name, nv := range pairs(e, "meta_attributes") {
			if hint := nearest.Hint(name, alertOptions); hint != "" && !slices.Contains(alertOptions, name) {
				c.advise(nv, "%s %s: %q is not an option of alerts%s", e.Tag, document.ID(e), name, hint)
			}
		}
	}
}

// checkOption checks the name of an nvpair in a set that holds the options of one home.
func (c *checker) checkOption(place string, nv *etree.Element, here *home) {
	name := document.Get(nv, "name")
	if here.has(name) || c.checkMisplaced(place, nv) {
		return
	}
	if _, reported := options.Check(place, name, "", here.kinds...); reported {
		return // package options reports a name that is one or two edits away from an option
	}
	if meant := resembled(name, here.names()); meant != "" {
		c.advise(nv, "%s: %q is not an option: did you mean %q?", place, name, meant)
	}
}

// resembled returns the option that a name would match but for its case and separators, or that the name shortens by
// one word, as "stickiness" does. It returns "" if there is no such option, or if there are several.
func resembled(name string, known []string) string {
	squeeze := strings.NewReplacer("-", "", "_", "").Replace
	name = squeeze(strings.ToLower(name))
	var found []string
	for _, k := range known {
		_, rest, _ := strings.Cut(k, "-")
		if squeeze(k) == name {
			return k
		}
		if squeeze(rest) == name && !commonWords[name] {
			found = append(found, k)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// commonWords lists the last words of options that are also plausible names for a tool's own data.
var commonWords = map[string]bool{
	"": true, "name": true, "node": true, "version": true, "addr": true, "port": true, "mode": true, "active": true, "origin": true,
}

// checkMisplaced reports an nvpair whose name is that of an option. The caller knows that the option does not belong
// in this place.
func (c *checker) checkMisplaced(place string, nv *etree.Element) (found bool) {
	name := document.Get(nv, "name")
	i := slices.IndexFunc(homes, func(h *home) bool { return h.has(name) })
	if i >= 0 {
		c.advise(nv, "%s: %s has no effect here, because it is %s; %s", place, name, homes[i].noun, homes[i].hint)
	}
	return i >= 0
}

// isDistinctive reports whether a name is unlikely to be an agent's parameter or a user's own attribute by
// coincidence. The names "timeout" and "priority" are not distinctive.
func isDistinctive(name string) bool { return strings.Contains(name, "-") }

func (c *checker) checkNodeAttribute(place, name string, nv *etree.Element) {
	known := []string{"standby", "maintenance"}
	switch hint := nearest.Hint(name, known); {
	case slices.Contains(known, name), name == "cluster-name":
	case name == "maintenance-mode":
		c.advise(nv, "%s: maintenance-mode has no effect here, because it is a cluster option; did you mean maintenance?", place)
	case hint != "":
		c.advise(nv, "%s: the attribute %q means nothing to the cluster%s", place, name, hint)
	case isDistinctive(name):
		c.checkMisplaced(place, nv)
	}
}

func (c *checker) checkResourceSettings(e *etree.Element) {
	id, about := document.ID(e), c.metadataOf(e)
	for name, nv := range pairs(e, "meta_attributes") {
		switch {
		case slices.Contains(cloneOptions, name) && (e.Tag == "primitive" || e.Tag == "group"):
			c.advise(nv, "%s: %s has no effect on a %s; put it after the keyword meta of a clone", id, name, e.Tag)
		case hasParameter(about, name) && !metaHome.has(name):
			c.reportParameterAmongMeta(id, nv)
		default:
			c.checkOption(id, nv, metaHome)
		}
	}
	for name, nv := range pairs(e, "instance_attributes") {
		switch {
		case about != nil: // the agent's metadata allows a better check
		case !isDistinctive(name) && !slices.Contains(cloneOptions, name):
		case metaHome.has(name):
			c.advise(nv, "%s", metaAmongParameters(id, name))
		default:
			c.checkMisplaced(id, nv)
		}
	}
	for op := range document.Children(document.Child(e, "operations"), "op") {
		place := id + " " + document.Get(op, "name")
		for _, nv := range pairs(op, "meta_attributes") {
			c.checkOption(place, nv, operationHome)
		}
		for _, nv := range pairs(op, "instance_attributes") {
			c.checkOperationParameter(place, nv, about)
		}
	}
}

func (c *checker) reportParameterAmongMeta(id string, nv *etree.Element) {
	text := id + ": " + document.Get(nv, "name") + " has no effect here, because it is a parameter of the agent; " +
		"put it after the keyword params"
	c.addAt(nv, Finding{Severity: Warning, Kind: Agent, Text: text})
}

// checkOperationParameter checks an instance attribute of an operation. The shell stores each name that it does not
// know as such an attribute, so this is where a misspelled "interval" ends up.
func (c *checker) checkOperationParameter(place string, nv *etree.Element, about *metadata.Agent) {
	name := document.Get(nv, "name")
	if hasParameter(about, name) || slices.Contains(generalParameters, name) || name == "depth" {
		return
	}
	meant := resembled(name, operationHome.names())
	if meant == "" {
		meant = nearest.Word(name, operationHome.names())
	}
	switch {
	case meant == name:
		c.advise(nv, "%s: %s has no effect among the parameters of an operation; make it an attribute of the op", place, name)
	case meant != "":
		c.advise(nv, "%s: %q is not an attribute of operations: did you mean %q?", place, name, meant)
	case c.checkMisplaced(place, nv):
	case about != nil:
		text := place + ": " + name + " is neither an attribute of operations nor a parameter of the agent; correct or remove it"
		c.addAt(nv, Finding{Severity: Warning, Kind: Agent, Text: text, Word: name})
	}
}

// clusterActions lists the actions that the cluster runs.
var clusterActions = []string{
	"start", "stop", "monitor", "promote", "demote", "notify", "migrate_to", "migrate_from", "reload", "reload-agent",
}

// toolActions lists the other standard actions of resource agents and fence agents. Tools copy them from an agent's
// metadata into the configuration.
var toolActions = []string{"meta-data", "validate-all", "status", "methods", "recover", "restart", "on", "off", "reboot", "list"}

// checkOperationNames finds operations that the agent does not have.
func (c *checker) checkOperationNames() {
	for _, e := range c.resources.list {
		id, about := document.ID(e), c.metadataOf(e)
		for op := range document.Children(document.Child(e, "operations"), "op") {
			name := document.Get(op, "name")
			if slices.Contains(clusterActions, name) || slices.Contains(toolActions, name) ||
				about != nil && slices.ContainsFunc(about.Actions, func(a metadata.Action) bool { return a.Name == name }) {
				continue
			}
			if hint := nearest.Hint(strings.ToLower(name), clusterActions); hint != "" {
				c.advise(op, "%s: %q is not an operation%s", id, name, hint)
			} else if about != nil {
				text := id + ": the agent has no operation " + name + "; correct or remove it"
				c.addAt(op, Finding{Severity: Warning, Kind: Agent, Text: text, Word: name})
			}
		}
	}
}
