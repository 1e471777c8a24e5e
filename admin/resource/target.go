// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package resource

import (
	"fmt"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A Target is the resource, and optionally the node, that an operation acts on.
type Target struct {
	CIB     *etree.Element  // the CIB that the writes will be applied to
	Cluster *status.Cluster // the unpacked CIB, with the operation history
	// Name is the resource's name as the user gave it. It tells "db", which stands for all instances of a cloned
	// resource, from the single instance "db:0".
	Name     string
	Resource *status.Resource
	Node     *status.Node // nil if the user named no node
}

// Select looks up a resource and a node in a CIB. The node's name may be empty.
func Select(root *etree.Element, name, node string, now time.Time) (Target, error) {
	c, err := status.Unpack(root, status.Settings{Now: now})
	if err != nil {
		return Target{}, err
	}
	t := Target{CIB: root, Cluster: c, Name: name, Resource: Find(c, name)}
	if t.Resource == nil {
		return t, refuse(NotFound, name, "resource %s does not exist", name)
	}
	if node != "" {
		if t.Node = c.FindNode(node); t.Node == nil {
			return t, refuse(NotFound, node, "node %s is not known to the cluster", node)
		}
	}
	return t, nil
}

// Find looks up a resource by ID. If the ID names a cloned resource and has no instance number, Find returns the
// first instance of that resource. It returns nil if there is no such resource.
func Find(c *status.Cluster, id string) *status.Resource {
	if r := c.FindResource(id, status.MatchExact); r != nil {
		return r
	}
	return c.FindResource(id, status.MatchAnonBasename)
}

// Primitives lists the primitives in a resource, or the resource itself if it is a primitive.
func Primitives(r *status.Resource) []*status.Resource {
	if r.Variant == status.Primitive {
		return []*status.Resource{r}
	}
	var out []*status.Resource
	for _, c := range r.Children {
		out = append(out, Primitives(c)...)
	}
	return out
}

// Definition returns a resource's element in the configuration, without template expansion. It returns nil for a
// resource that exists only in the status section or that the scheduler creates for a bundle.
func Definition(root *etree.Element, r *status.Resource) *etree.Element {
	resources := document.Section(root, "resources")
	for _, tag := range []string{"primitive", "group", "clone", "master", "bundle"} {
		if e := document.ByID(resources, tag, r.XMLID()); e != nil {
			return e
		}
	}
	return nil
}

// Instances returns the instances of the resource. If the resource is a clone or a clone's child, the result has one
// entry for each instance of the clone. If the user named a single instance, or a resource that is not cloned, the
// result contains only that resource.
func (t Target) Instances() []*status.Resource {
	r, top := t.Resource, t.Resource.Top(false)
	if top.Variant != status.Clone || t.Name == r.ID && r != top && strings.Contains(r.ID, ":") {
		return []*status.Resource{r}
	}
	if top == r {
		return top.Children
	}
	var out []*status.Resource
	for _, c := range top.Children {
		if f := c.Find(r.XMLID(), status.MatchBasename); f != nil {
			out = append(out, f)
		} else if f := c.Find(r.XMLID(), status.MatchAnonBasename); f != nil {
			out = append(out, f)
		}
	}
	return out
}

// isImplicitClone reports whether r is the clone that the scheduler creates to hold the instances of a
// bundle's primitive.
func isImplicitClone(r *status.Resource) bool { return r.Variant == status.Clone && r.Parent != nil }

// A Reason says why an operation was refused.
type Reason int

// These are the reasons for refusing an operation.
const (
	NotFound     Reason = iota + 1 // the resource or node is not in the configuration
	NotRunning                     // the resource is not running, or not on the given node
	NotManaged                     // the cluster would not stop the resource
	Stopping                       // the resource is already being stopped or restarted
	Unsuitable                     // the operation does not apply to this kind of resource or node
	AlreadyThere                   // the resource already runs on the destination of a move
	NoSource                       // no node was given, and the resource does not run on exactly one node
	ActiveTwice                    // a resource that is not cloned runs on several nodes
	IDTaken                        // the constraint's ID belongs to a constraint of another resource
	Ambiguous                      // several attributes have the given name
	MetaExists                     // a parameter would get the name of a meta attribute
	NoValue                        // the new value is the mask of a secret, and there is no current value to keep
)

// An Error is a refusal of an operation. Its text is meant for the user.
type Error struct {
	Reason Reason
	Object string // the resource, node or attribute that the refusal is about
	text   string
}

// Error implements error.
func (e *Error) Error() string { return e.text }

func refuse(reason Reason, object, format string, args ...any) error {
	return &Error{Reason: reason, Object: object, text: fmt.Sprintf(format, args...)}
}
