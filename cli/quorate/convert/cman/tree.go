// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

// timeout is the operation timeout of converted resources. It is long because rgmanager
// had no timeout.
const timeout = 10 * time.Minute

// These are the values of rgmanager's resource attribute __independent_subtree.
const (
	restartsAlone = 1
	nonCritical   = 2
)

// A scope holds the settings that a resource in cluster.conf inherits from its enclosing elements.
type scope struct {
	service      string
	independence int
	path, fsid   string // the path and fsid of the file system that an nfsclient exports
}

type member struct {
	*plan.Resource
	independence int
}

// members returns the resources of a service in start order. Resources that are marked with __independent_subtree must
// be able to restart without affecting the other resources. They are moved to the end of the list, because the list
// becomes a group, and restarting a group member also restarts all later members.
func (c *converter) members(service string, e *etree.Element) []*plan.Resource {
	walk := c.children
	if e.Tag == "vm" {
		walk = c.subtree
	}
	list := walk(e, scope{service: service})
	order := func(a, b member) int { return cmp.Compare(a.independence, b.independence) }
	if !slices.IsSortedFunc(list, order) {
		c.Warnf(c.locationOf(e), "the start order of %s changes, because resources with __independent_subtree now start "+
			"last: remove that attribute from resources that others depend on", service)
		slices.SortStableFunc(list, order)
	}
	var out []*plan.Resource
	for _, m := range list {
		out = append(out, m.Resource)
	}
	return out
}

// startOrder returns a resource's position in rgmanager's start order, given the types of the resource and of its
// parent element. rgmanager starts the children with lower positions first. For example, inside a service, an lvm
// resource starts before an fs resource.
func startOrder(parent, child string) int {
	var order []string
	switch parent {
	case "service":
		order = strings.Fields("lvm fs clusterfs netfs nfsexport nfsclient ip smb script")
	case "fs":
		order, child = []string{"fs", "nfsexport"}, strings.TrimPrefix(child, "cluster")
	}
	return slices.Index(append(order, child), child)
}

func (c *converter) children(parent *etree.Element, in scope) []member {
	children := slices.DeleteFunc(parent.ChildElements(), func(e *etree.Element) bool { return e.Tag == "action" })
	slices.SortStableFunc(children, func(a, b *etree.Element) int {
		return startOrder(parent.Tag, a.Tag) - startOrder(parent.Tag, b.Tag)
	})
	var list []member
	for _, e := range children {
		list = append(list, c.subtree(e, in)...)
	}
	return list
}

func (c *converter) subtree(e *etree.Element, in scope) []member {
	def := c.resolveRef(e, in.service)
	if def == nil {
		return nil
	}
	switch strings.ToLower(c.text(e, "__independent_subtree")) {
	case "1", "yes":
		in.independence = max(in.independence, restartsAlone)
	case "2", "non-critical":
		in.independence = nonCritical
	}
	if slices.Contains([]string{"fs", "clusterfs", "netfs", "nfsexport", "nfsclient"}, e.Tag) {
		in.path = cmp.Or(c.text(def, "path"), c.text(def, "mountpoint"), in.path)
		in.fsid = cmp.Or(c.text(def, "fsid"), in.fsid)
	}
	name := c.text(def, "name")
	r := c.convertResource(def, in)
	if r == nil {
		return c.children(e, in)
	}
	r.ID, r.Why = c.ID(e.Tag, cmp.Or(name, r.Params.Get("ip"))), c.withLocation(def, e.Tag)
	c.operations(r, e, def)
	if in.independence == nonCritical {
		r.Meta.Set("critical", false, "__independent_subtree=2: the rest of the service keeps running if this resource fails")
	}
	return append([]member{{r, in.independence}}, c.children(e, in)...)
}

// resolveRef resolves an element's ref attribute to the shared definition in the <resources>
// section of cluster.conf.
func (c *converter) resolveRef(e *etree.Element, service string) *etree.Element {
	ref := c.text(e, "ref")
	if ref == "" {
		return e
	}
	shared := c.findAll(c.root, "rm", "resources", e.Tag)
	def := cmp.Or(find(shared, "name", ref), find(shared, "address", ref))
	switch other := c.usedBy[def]; {
	case def == nil:
		c.Errorf(c.locationOf(e), "ref=%q does not match any <%s> in <resources>", ref, e.Tag)
	case other == "" || e.Tag == "nfsexport" || e.Tag == "nfsclient":
		c.usedBy[def] = service
	case e.Tag == "ip" || e.Tag == "fs":
		c.Errorf(c.locationOf(e), "%s %s is also used by service %s, but it cannot be active on two nodes: "+
			"use it in only one service", e.Tag, ref, other)
	default:
		c.Warnf(c.locationOf(e), "%s %s is used by %s too, "+
			"so the two services will stop each other's instance of the resource: make the resource a clone", e.Tag, ref, other)
	}
	return def
}

func (c *converter) operations(r *plan.Resource, e, def *etree.Element) {
	interval := map[string]time.Duration{"IPaddr2": 20 * time.Second, "Filesystem": time.Minute}[r.Type]
	r.Watch(cmp.Or(interval, 30*time.Second), timeout)
	r.Stop.OnFail = "block" // like rgmanager, which left a service in the state "failed" after a failed stop
	if c.flag(def, "self_fence", false) {
		r.Stop.OnFail = "fence"
	}
	enforced := c.flag(e, "__enforce_timeouts", false)
	ops := map[string]*plan.Op{"start": &r.Start, "stop": &r.Stop, "status": &r.Monitor, "monitor": &r.Monitor}
	for _, action := range append(c.findAll(def, "action"), c.findAll(e, "action")...) {
		op := ops[c.text(action, "name")]
		if op == &r.Monitor {
			op.Interval = cmp.Or(c.duration(action, "interval"), op.Interval)
		}
		if op != nil && enforced {
			op.Timeout = cmp.Or(c.duration(action, "timeout"), op.Timeout)
		}
	}
}
