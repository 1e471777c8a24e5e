// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	cibrule "github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/value"
)

// resourceRules keep each service tied to exactly one resource.
func resourceRules() []rule {
	return []rule{
		{name: "active-resource", change: activeResources},
		{name: "same-service", state: sameServices, reads: identifiesService},
	}
}

// activeResources finds the active resources that a change takes away without stopping them first. The cluster knows a
// service only by its resource's ID and agent.
func activeResources(c *change) []Hazard {
	if !c.removesAgent() {
		return nil
	}
	gone, added := differences(c.before.primitives(), c.after.primitives())
	if len(gone) == 0 {
		return nil
	}
	successors := map[string]*primitive{}
	for _, p := range added {
		successors[p.id] = p
	}
	names, active := newNames(added), c.before.activeNodes()
	var found []Hazard
	for _, p := range gone {
		if len(active[p.id]) == 0 || p.class == "stonith" {
			continue
		}
		problem := ""
		if next := successors[p.id]; next != nil {
			problem = fmt.Sprintf("%s would take over without a probe of its own", next.agent)
		} else if name := names.of(p); name != "" {
			problem = fmt.Sprintf("%s would be a second resource for the same service, which could then stop or run twice", name)
		} else if cause := c.after.keepsRunning(active[p.id]); cause != "" {
			problem = "would keep running without a resource, because " + cause
		} else {
			continue
		}
		found = append(found, Hazard{
			Object:  p.id,
			Problem: fmt.Sprintf("%s is active on %s, and %s", p.id, document.Get(active[p.id][0], "uname"), problem),
			Remedy:  fmt.Sprintf("stop it first with 'crm -w resource stop %s'", p.id),
		})
	}
	return found
}

// differences returns the primitives that are only in the first list, and those that are only in the second. A primitive
// with a new agent is in both results.
func differences(before, after []*primitive) (gone, added []*primitive) {
	type identity struct {
		id string
		agent
	}
	only := func(list, other []*primitive) []*primitive {
		inOther := make(map[identity]bool, len(other))
		for _, p := range other {
			inOther[identity{p.id, p.agent}] = true
		}
		return slices.DeleteFunc(slices.Clone(list), func(p *primitive) bool { return inOther[identity{p.id, p.agent}] })
	}
	return only(before, after), only(after, before)
}

// names maps what identifies a service to the ID of a resource that a change adds for it.
type names map[string]string

func newNames(added []*primitive) names {
	n := names{}
	for _, p := range added {
		n[p.fingerprint()] = p.id
	}
	return n
}

// of returns the new name of a deleted resource's service, or "".
func (n names) of(p *primitive) string { return n[p.fingerprint()] }

// fingerprint returns a text that is equal for two resources that control the same service.
func (p *primitive) fingerprint() string {
	if service := p.service(); service != "" {
		return service
	}
	if p.class == "systemd" || p.class == "service" || p.class == "lsb" {
		return "the service " + strings.TrimSuffix(p.kind, ".service")
	}
	return fmt.Sprint(p.class, " ", p.kind, " ", p.params()) // fmt sorts the keys
}

// service describes the address or mount point by which a standard agent identifies its service, or returns "".
func (p *primitive) service() string {
	switch p.kind {
	case "Filesystem":
		if dir := path.Clean(p.params()["directory"]); path.IsAbs(dir) {
			return "the mount point " + dir
		}
	case "IPaddr", "IPaddr2":
		params := p.params()
		if ip, err := netip.ParseAddr(params["ip"]); err == nil && !ip.IsLinkLocalUnicast() {
			return strings.TrimSpace("the address " + ip.String() + " " + params["network_namespace"])
		}
	}
	return ""
}

// keepsRunning returns the reason why the cluster would not stop a deleted resource on the given nodes, or "".
func (c *config) keepsRunning(states []*etree.Element) string {
	in, defaults := &cibrule.Input{Now: c.now}, map[string]string{}
	cibrule.Blocks(document.Resolved(c.root, document.Section(c.root, "rsc_defaults")), "meta_attributes", "", in, defaults)
	isManaged, isSet := value.Bool(defaults["is-managed"])
	switch {
	case c.options.Bool("maintenance-mode"):
		return "maintenance mode is on"
	case !c.options.Bool("stop-orphan-resources"):
		return "stop-orphan-resources is false"
	case isSet && !isManaged || value.True(defaults["maintenance"]):
		return "rsc_defaults leaves it unmanaged"
	}
	for _, state := range states {
		attrs := map[string]string{}
		cibrule.Blocks(document.Child(state, "transient_attributes"), "instance_attributes", "", in, attrs)
		node := document.ChildWith(document.Section(c.root, "nodes"), "node", "id", document.ID(state))
		cibrule.Blocks(node, "instance_attributes", "", in, attrs)
		if value.True(attrs["maintenance"]) {
			return document.Get(state, "uname") + " is in maintenance"
		}
	}
	return ""
}

// sameServices finds resources that have the address or mount point of another. The probe of each would find the other's
// service, and its stop would end that service. The resources are harmless while both are disabled, or if
// resource-discovery keeps their probes apart.
func sameServices(c *config) []Hazard {
	var found []Hazard
	first := map[string]*primitive{}
	for _, p := range c.primitives() {
		service := p.service()
		if service == "" || len(p.parents) > 0 && p.parents[0].Tag == "bundle" {
			continue
		}
		other := first[service]
		if other == nil {
			first[service] = p
			continue
		}
		if p.isDisabled() && other.isDisabled() || c.limitsProbes(p) || c.limitsProbes(other) {
			continue
		}
		found = append(found, Hazard{
			Object:  max(p.id, other.id), // The order in the document must not matter.
			Problem: fmt.Sprintf("%s and %s both control %s, so each can stop the other's service", other.id, p.id, service),
			Remedy:  "give each its own, or keep both disabled until location constraints with resource-discovery separate them",
		})
	}
	return found
}

// identifiesService reports whether [sameServices] depends on an element.
func identifiesService(e *etree.Element) bool {
	return slices.Contains([]string{"Filesystem", "IPaddr", "IPaddr2"}, document.Get(e, "type")) ||
		e.Tag == "tag" || document.Get(e, "resource-discovery") != ""
}

func (p *primitive) isDisabled() bool { return strings.EqualFold(p.meta()["target-role"], "Stopped") }

// limitsProbes reports whether a location constraint may keep the probes of a resource from some nodes.
func (c *config) limitsProbes(p *primitive) bool {
	ids := []string{p.id, document.ID(p.template)}
	for _, parent := range p.parents {
		ids = append(ids, document.ID(parent))
	}
	names := func(e *etree.Element) bool { return document.ID(e) != "" && slices.Contains(ids, document.ID(e)) }
	for tag := range document.Children(document.Section(c.root, "tags"), "tag") {
		if slices.ContainsFunc(tag.ChildElements(), names) {
			ids = append(ids, document.ID(tag))
		}
	}
	for location := range document.Children(document.Section(c.root, "constraints"), "rsc_location") {
		if discovery := document.Get(location, "resource-discovery"); discovery == "" || discovery == "always" {
			continue
		}
		rsc := document.Get(location, "rsc")
		if document.Get(location, "rsc-pattern") != "" || rsc != "" && slices.Contains(ids, rsc) ||
			slices.ContainsFunc(slices.Collect(document.All(location, "resource_ref")), names) {
			return true
		}
	}
	return false
}
