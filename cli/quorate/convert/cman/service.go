// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/nearest"
)

const (
	memberScore  = 50000
	priorityStep = 400
	lastPriority = 101 // ranks below all valid priorities, which are 1 to 100
	noFailback   = memberScore + 1
)

func (c *converter) convertServices() {
	rm := c.section("rm")
	// Mark the <resources> and <failoverdomains> sections as read. If they contain unused entries, the conversion
	// then warns about each entry instead of about the whole section.
	c.findAll(rm, "resources", "ip")
	c.findAll(rm, "failoverdomains", "failoverdomain")
	elements := slices.DeleteFunc(rm.ChildElements(), func(e *etree.Element) bool { return e.Tag != "service" && e.Tag != "vm" })
	// Assign IDs to the services first, so that they keep the names that users know. Otherwise a resource with the
	// same name as a service could take the ID.
	named := map[string]*plan.Service{}
	for _, e := range elements {
		name := c.requiredText(e, "name")
		if named[e.Tag+":"+name] != nil {
			c.Errorf(c.locationOf(e), "more than one %s is named %q; names must be unique", e.Tag, name)
		}
		s := &plan.Service{ID: c.ID(name), Why: c.withLocation(e, "the service's resources, in rgmanager's start order")}
		if s.ID != name && name != "" {
			c.Warnf(c.locationOf(e), "%q is not a valid ID: the %s is now named %s", name, e.Tag, s.ID)
		}
		named[e.Tag+":"+name], c.Services = s, append(c.Services, s)
	}
	for i, e := range elements {
		c.convertService(c.Services[i], e)
	}
	for i, e := range elements {
		c.convertDependency(c.Services[i], e, named)
	}
	c.convertExclusive(elements)
	c.Services = slices.DeleteFunc(c.Services, func(s *plan.Service) bool { return len(s.Members) == 0 })
	if len(c.Services) > 0 {
		c.Notef(c.locationOf(rm), "start, stop and status operations now time out after %v, "+
			"whereas rgmanager applied timeouts only if __enforce_timeouts was set", timeout)
	}
}

func (c *converter) convertService(s *plan.Service, e *etree.Element) {
	s.Members = c.members(s.ID, e)
	if len(s.Members) == 0 {
		c.Warnf(c.locationOf(e), "%s has no resources and is left out", s.ID)
	}
	if !c.flag(e, "autostart", true) {
		s.Meta.Set("target-role", "Stopped", "autostart=0")
	}
	c.convertRecovery(s, e)
	s.Placement = "on any node"
	s.Meta.Set("resource-stickiness", 1, "the service moves only to a node with a higher score")
	name := c.text(e, "domain")
	if name == "" {
		return
	}
	if domain := find(c.findAll(c.root, "rm", "failoverdomains", "failoverdomain"), "name", name); domain != nil {
		c.convertDomain(s, domain)
	} else {
		c.Warnf(c.locationOf(e), "failoverdomain %q does not exist, so %s may run on any node, as it did under rgmanager",
			name, s.ID)
	}
}

func (c *converter) convertRecovery(s *plan.Service, e *etree.Element) {
	restarts, expiry := c.number(e, "max_restarts", 0), c.duration(e, "restart_expire_time")
	policy := strings.ToLower(c.text(e, "recovery"))
	switch policy {
	case "", "restart", "restart-disable":
		if restarts > 0 {
			s.Meta.Set("migration-threshold", restarts+1, "the service is restarted up to max_restarts times, "+
				"and moves on the next failure")
		}
		if expiry > 0 {
			s.Meta.Set("failure-timeout", expiry, "restart_expire_time")
		}
	case "relocate":
		s.Meta.Set("migration-threshold", 1,
			"recovery=relocate; after failing on a node, the service cannot return there until you run clusvcadm -e or -r")
	case "disable":
	default:
		c.Errorf(c.locationOf(e), "recovery=%q: expected restart, relocate, disable or restart-disable", policy)
	}
	for _, r := range s.Members {
		if strings.HasSuffix(policy, "disable") {
			r.Start.OnFail = "stop"
		}
		if policy == "disable" {
			r.Monitor.OnFail = "stop"
		}
	}
}

func (c *converter) convertDomain(s *plan.Service, domain *etree.Element) {
	name, ordered := c.text(domain, "name"), c.flag(domain, "ordered", false)
	outside := c.Names()
	for _, e := range c.findAll(domain, "failoverdomainnode") {
		node, score := c.requiredText(e, "name"), memberScore
		priority, err := strconv.Atoi(c.text(e, "priority"))
		same := func(n string) bool { return strings.EqualFold(n, node) }
		if !slices.ContainsFunc(c.Names(), same) {
			c.Warnf(c.locationOf(e), "member %q of domain %s is left out, because it is not a clusternode%s",
				node, name, nearest.Aside(node, c.Names()))
			continue
		}
		i := slices.IndexFunc(outside, same)
		if i < 0 {
			c.Warnf(c.locationOf(e), "%s is listed twice in domain %s, so the members after it are ignored, "+
				"as they were by rgmanager", node, name)
			break
		}
		if ordered {
			if err != nil || priority < 1 || priority >= lastPriority {
				c.Warnf(c.locationOf(e), "the priority of %s is missing or not between 1 and 100, "+
					"so the node comes last in domain %s", node, name)
				priority = lastPriority
			}
			score -= priorityStep * priority
		}
		s.Locations = append(s.Locations, plan.Location{
			Node:  outside[i],
			Score: strconv.Itoa(score),
			Why:   c.withLocation(e, "a member of domain "+name),
		})
		outside = slices.Delete(outside, i, i+1)
	}
	s.Placement = "prefers domain " + name
	if c.flag(domain, "restricted", false) {
		s.Placement = "only in domain " + name
		if len(s.Locations) == 0 {
			c.Warnf(c.locationOf(domain), "the restricted domain %s has no members, so %s never starts", name, s.ID)
		}
		for _, node := range outside {
			s.Locations = append(s.Locations, plan.Location{
				Node:  node,
				Score: "-INFINITY",
				Why:   c.withLocation(domain, "the domain is restricted"),
			})
		}
	}
	if c.flag(domain, "nofailback", false) {
		s.Placement += ", does not fail back"
		s.Meta.Set("resource-stickiness", noFailback,
			c.withLocation(domain, "nofailback: the stickiness exceeds the score of every domain member"))
	}
}

func (c *converter) convertDependency(s *plan.Service, e *etree.Element, named map[string]*plan.Service) {
	name := c.text(e, "depend")
	s.Soft = c.text(e, "depend_mode") == "soft"
	if name == "" {
		return
	}
	if !strings.Contains(name, ":") {
		name = "service:" + name
	}
	if first := named[name]; first == nil || first == s {
		c.Errorf(c.locationOf(e), "depend=%q does not name another service", name)
	} else if len(first.Members) > 0 {
		s.After = first.ID
	}
}

// convertExclusive converts rgmanager's exclusive services, which must not share a node with any other service. It
// gives each exclusive service a utilization equal to a node's whole capacity. A negative colocation would also keep
// the services apart, but it could force a running service off its node to make room for another.
func (c *converter) convertExclusive(elements []*etree.Element) {
	for i, e := range elements {
		if c.flag(e, "exclusive", false) {
			c.Slots, c.Services[i].Slots = len(elements), len(elements)
			c.Options.Set("placement-strategy", "utilization", c.withLocation(e, "exclusive"))
		}
	}
	for _, s := range c.Services {
		s.Slots = max(s.Slots, min(c.Slots, 1))
	}
}
