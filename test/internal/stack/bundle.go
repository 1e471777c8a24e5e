// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "fmt"

// addBundle adds the containers of a "bundle" line. They have the names that the scheduler gives them.
func (c *config) addBundle(l Line) {
	name := l.text("name", "box")
	for i := range l.number("replicas", 1) {
		c.resources = append(c.resources, &resource{
			line: l, name: fmt.Sprintf("%s-podman-%d", name, i), kind: "primitive", bundle: name, isContainer: true,
		})
	}
}

// containersOf returns the containers of a bundle.
func (c *config) containersOf(bundle string) []*resource {
	var list []*resource
	for _, r := range c.resources {
		if r.bundle == bundle && r.isContainer {
			list = append(list, r)
		}
	}
	return list
}

// putInBundle makes a resource the primitive of a bundle. The bundle's containers then have guest nodes.
func (c *config) putInBundle(r *resource, bundle string) {
	r.bundle = bundle
	containers := c.containersOf(bundle)
	for i, container := range containers {
		container.guest = fmt.Sprintf("%s-%d", bundle, i)
	}
	if len(containers) > 1 && !r.cloned() {
		r.kind = "clone"
	}
}

// writeBundle writes the bundle to which a container belongs.
func (c *config) writeBundle(x *xmlText, container *resource) {
	var inner *resource
	for _, r := range c.resources {
		if r.bundle == container.bundle && !r.isContainer {
			inner = r
		}
	}
	l, promoted := container.line, ""
	if inner != nil && inner.kind == "promotable" {
		promoted = ` promoted-max="1"`
	}
	x.add(`<bundle id="%s"><podman image="image" replicas="%d"%s/>`, container.bundle, l.number("replicas", 1), promoted)
	if inner != nil {
		x.add(`<network control-port="9999"/>`)
		inner.writePrimitive(x)
	}
	x.add(`<meta_attributes id="%s-meta">`, container.bundle)
	x.pairsIn(container.bundle, l.text("meta", ""))
	x.add(`</meta_attributes></bundle>`)
}
