// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// A Bundle holds the parts of a bundle resource.
type Bundle struct {
	Agent    string // docker or podman
	Image    string
	Child    *Resource // the clone that runs inside the containers, or nil
	PerHost  int
	Replicas []*BundleReplica
	// RemovedContainers holds the containers that have a history but no longer belong to a replica. They are top-level
	// resources.
	RemovedContainers []*Resource
}

// A BundleReplica is one container of a bundle, together with its associated resources.
type BundleReplica struct {
	Offset    int
	Address   string // address of the IP resource, or empty
	Container *Resource
	IP        *Resource // nil if the replica has no IP address
	Remote    *Resource // the remote connection to the container, or nil
	Child     *Resource // the clone instance inside the container, or nil
	Node      *Node     // the container's guest node, or nil
	// Host is the node that the container is assigned to. The scheduler sets it.
	Host *Node
}

// The default port and the paths that Pacemaker Remote uses in a bundle.
const (
	remotePort    = "3121"
	remoteKey     = "/etc/pacemaker/authkey"
	bundleLogs    = "/var/log/pacemaker/bundles"
	remoteCommand = "/usr/sbin/pacemaker-remoted"
)

var containerRuntimes = []string{"docker", "podman"}

// Parts returns the replica's resources that are not nil.
func (rep *BundleReplica) Parts() []*Resource {
	var out []*Resource
	for _, r := range []*Resource{rep.IP, rep.Child, rep.Container, rep.Remote} {
		if r != nil {
			out = append(out, r)
		}
	}
	return out
}

// isActive reports whether the bundle is active. If the argument is true, the bundle counts as active only if all
// of its resources are active. If the argument is false, one active resource is enough.
func (b *Bundle) isActive(all bool) bool {
	for _, rep := range b.Replicas {
		for _, r := range rep.Parts() {
			if on := r.Active(all); on != all {
				return on
			}
		}
	}
	return all
}

// activeNode implements [Resource.ActiveNode] for a bundle.
func (b *Bundle) activeNode(r *Resource) (node *Node, all, clean int) {
	var used []*Resource
	for _, rep := range b.Replicas {
		if len(rep.Container.ActiveOn) > 0 {
			used = append(used, rep.Container)
		}
	}
	if len(used) == 1 {
		return used[0].ActiveNode()
	}
	seen := map[*Node]bool{}
	for _, k := range used {
		for _, n := range k.ActiveOn {
			if !seen[n] {
				seen[n] = true
				node, all, clean = r.countActive(n, node, all, clean)
			}
		}
	}
	return node, all, clean
}

// instanceOn returns the bundle's clone instance that runs on the guest node n. The caller applies the node's
// operation history to that instance.
//
// The node might belong to no replica, for example because its replica was removed. In that case, instanceOn
// creates an instance and marks it as removed. The new instance is part of the bundle's clone, so the clone's
// orderings apply to the instance.
func (b *Bundle) instanceOn(n *Node) *Resource {
	for _, rep := range b.Replicas {
		if rep.Node == n {
			return rep.Child
		}
	}
	return b.Child.Cluster.addInstance(b.Child)
}

// HasNode reports whether n is the guest node of one of the bundle's replicas.
func (b *Bundle) HasNode(n *Node) bool {
	for _, rep := range b.Replicas {
		if rep.Node == n && n != nil {
			return true
		}
	}
	return false
}

// replicaOf returns the replica whose remote connection is r, or nil if there is none.
func (r *Resource) replicaOf() *BundleReplica {
	if r.Parent == nil || r.Parent.Bundle == nil {
		return nil
	}
	for _, rep := range r.Parent.Bundle.Replicas {
		if rep.Remote == r {
			return rep
		}
	}
	return nil
}

// NeedsRemoteName reports whether r is a remote connection resource with addr="#uname". The address
// of such a connection is known only after its container has been assigned to a host.
func (c *Cluster) NeedsRemoteName(r *Resource) bool {
	is := isConnection(r.XML)
	if !is && !r.paramsVary() {
		return false
	}
	// Like Pacemaker, evaluate the rules in the resource's parameters even if r is not a remote
	// connection resource. The evaluation is needed for its side effect, which is to update the
	// cluster's next recheck time.
	return strings.EqualFold(c.Params(r, nil)["addr"], "#uname") && is
}

// BundleAddress returns the address for the remote connection resource of a bundle replica. The
// address is the name of the node that hosts the replica's container. The result is "" if that node
// is unknown or the connection has a fixed address.
func (c *Cluster) BundleAddress(r *Resource) string {
	if !c.NeedsRemoteName(r) {
		return ""
	}
	rep := r.replicaOf()
	if rep == nil {
		return ""
	}
	n := rep.Host
	if n == nil {
		n = rep.Container.CurrentNode()
	}
	if n == nil {
		return ""
	}
	return n.Name
}

// DiffersOnlyInHost reports whether a history entry of a replica's connection would match the configuration if the
// container were on another host. The move of a container is not a change that an administrator has made, and so must
// not clear the connection's failures. The result is always false for a CIB that comes from Pacemaker.
func (c *Cluster) DiffersOnlyInHost(r *Resource, op *etree.Element, n *Node) bool {
	rep := r.replicaOf()
	if rep == nil || !c.IsRunByQuorate() {
		return false
	}
	defer func(host *Node) { rep.Host = host }(rep.Host)
	return slices.ContainsFunc(c.Nodes, func(host *Node) bool {
		rep.Host = host
		d := c.digest(r, n, document.Get(op, "operation"), uintAttr(op, "interval"), op, false)
		return d.Same(document.Get(op, "op-digest"), d.All)
	})
}

// bundleSpec holds the configuration of a bundle during unpacking.
type bundleSpec struct {
	c                 *Cluster
	r                 *Resource
	launch, network   *etree.Element
	replicas, perHost int
	promoted          int
	lastIP, hosts     string
	mounts, ports     [][3]string
	subdirs           map[int]bool // indexes of the mounts that have a subdirectory for each replica
}

// unpackBundle creates the implicit resources of a bundle.
func (c *Cluster) unpackBundle(r *Resource) error {
	s := &bundleSpec{c: c, r: r, subdirs: map[int]bool{}}
	r.Bundle = &Bundle{}
	for _, agent := range containerRuntimes {
		s.launch = document.Child(r.XML, agent)
		if s.launch != nil {
			r.Bundle.Agent = agent
			break
		}
	}
	if s.launch == nil {
		return errInvalid
	}
	s.promoted = min(parseIntAtLeast(document.Get(s.launch, "promoted-max"), 0, 0), maxInstances)
	if v, has := document.Lookup(s.launch, "replicas"); !has && s.promoted > 0 {
		s.replicas = s.promoted
	} else {
		s.replicas = min(parseIntAtLeast(v, 1, 1), maxInstances)
	}
	s.perHost = parseIntAtLeast(document.Get(s.launch, "replicas-per-host"), 1, 1)
	if s.perHost == 1 {
		r.Clear(Unique)
	}
	if former := s.formerRuntime(); former != "" {
		c.warnf("bundle %s has to stop its %s containers before it can switch to %s", r.ID, former, r.Bundle.Agent)
		r.Bundle.Agent, c.Postponed = former, append(c.Postponed, r.ID)
		defer r.disable() // deferred because the bundle's parts are created below
	}
	r.Bundle.Image = document.Get(s.launch, "image")
	s.network = document.Child(r.XML, "network")
	s.storage()
	s.portMappings()
	if err := s.createReplicas(); err != nil {
		return err
	}
	r.Bundle.PerHost = s.perHost
	for _, rep := range r.Bundle.Replicas {
		if err := s.createReplicaResources(rep); err != nil {
			return err
		}
	}
	if r.Bundle.Child != nil {
		r.Children = append(r.Children, r.Bundle.Child)
	}
	return nil
}

func (s *bundleSpec) storage() {
	for m := range document.Children(document.Child(s.r.XML, "storage"), "storage-mapping") {
		source, has := document.Lookup(m, "source-dir")
		if !has {
			if source, has = document.Lookup(m, "source-dir-root"); has {
				s.subdirs[len(s.mounts)] = true
			}
		}
		target, hasTarget := document.Lookup(m, "target-dir")
		if !has || !hasTarget {
			s.c.errorf("invalid mount directive %s", document.ID(m))
			continue
		}
		s.mounts = append(s.mounts, [3]string{source, target, document.Get(m, "options")})
	}
}

func (s *bundleSpec) portMappings() {
	for m := range document.Children(s.network, "port-mapping") {
		source, has := document.Lookup(m, "port")
		target := ""
		if has {
			target = document.Get(m, "internal-port")
		} else {
			source = document.Get(m, "range")
		}
		if source == "" {
			s.c.errorf("invalid port directive %s", document.ID(m))
			continue
		}
		if target == "" {
			target = source
		}
		s.ports = append(s.ports, [3]string{source, target})
	}
}

func (s *bundleSpec) rangeStart() (string, bool) { return document.Lookup(s.network, "ip-range-start") }

func (s *bundleSpec) controlPort() (string, bool) { return document.Lookup(s.network, "control-port") }

// hasValidNetwork reports whether the network settings let the cluster connect to the containers.
func (s *bundleSpec) hasValidNetwork() bool {
	if _, has := s.rangeStart(); has {
		return true
	}
	if _, has := s.controlPort(); has {
		if s.perHost > 1 {
			s.c.errorf("specifying the 'control-port' for %s requires 'replicas-per-host=1'", s.r.ID)
			s.perHost = 1
		}
		return true
	}
	return false
}

// createReplicas creates the replicas and the clone that runs inside the containers.
func (s *bundleSpec) createReplicas() error {
	b, prim := s.r.Bundle, document.Child(s.r.XML, "primitive")
	if prim == nil {
		for i := range s.replicas {
			b.Replicas = append(b.Replicas, &BundleReplica{Offset: i, Address: s.nextAddress(i)})
		}
		return nil
	}
	if !s.hasValidNetwork() {
		s.c.errorf("cannot control %s inside %s without either ip-range-start or control-port", document.ID(prim),
			s.r.ID)
		return errInvalid
	}
	child, err := s.c.unpackResource(s.cloneXML(prim), s.r, "")
	if err != nil {
		return err
	}
	b.Child = child
	logs := true
	for _, m := range s.mounts {
		logs = logs && m[1] != "/var/log"
	}
	s.mounts = append(s.mounts, [3]string{remoteKey, remoteKey})
	if logs {
		s.subdirs[len(s.mounts)] = true
		s.mounts = append(s.mounts, [3]string{bundleLogs, "/var/log"})
	}
	s.ports = append(s.ports, [3]string{s.remotePort(), s.remotePort()})
	for i, k := range child.Children {
		k.Set(ExclusiveProbes)
		if k.Is(Notify) {
			child.Set(Notify)
		}
		b.Replicas = append(b.Replicas, &BundleReplica{Offset: i, Child: k, Address: s.nextAddress(i)})
		if v, has := k.Meta["container-attribute-target"]; has {
			s.r.Meta["container-attribute-target"] = v
			child.Meta["container-attribute-target"] = v
		}
	}
	return nil
}

func (s *bundleSpec) remotePort() string {
	if v, has := s.controlPort(); has {
		return v
	}
	return remotePort
}

// cloneXML returns the configuration of the bundle's implicit clone.
func (s *bundleSpec) cloneXML(prim *etree.Element) *etree.Element {
	suffix := "clone"
	if s.promoted > 0 {
		suffix = "master"
	}
	e := document.New("clone", "id", s.r.ID+"-"+suffix)
	m := document.Add(e, "meta_attributes", "id", s.r.ID+"-clone-meta")
	addPair(m, "ordered", "true")
	addPair(m, "clone-max", strconv.Itoa(s.replicas))
	addPair(m, "clone-node-max", strconv.Itoa(s.perHost))
	addPair(m, "globally-unique", strconv.FormatBool(s.perHost > 1))
	if s.promoted > 0 {
		addPair(m, "promotable", "true")
		addPair(m, "promoted-max", strconv.Itoa(s.promoted))
	}
	e.AddChild(document.Clone(prim))
	return e
}

// nextAddress returns the IP address of the next replica. Addresses are assigned sequentially.
func (s *bundleSpec) nextAddress(offset int) string {
	start, has := s.rangeStart()
	if !has {
		return ""
	}
	if offset == 0 {
		s.lastIP = start
	} else {
		s.lastIP = nextIP(s.lastIP)
	}
	if s.lastIP == "" {
		s.c.errorf(
			"ip-range-start=%s in bundle %s yields no address for replica %d; multiple replicas require an IPv4 address range",
			start,
			s.r.ID,
			offset,
		)
		return ""
	}
	name := s.r.ID + "-" + strconv.Itoa(offset)
	if v, has := document.Lookup(s.network, "add-host"); has {
		if on, ok := value.Bool(v); ok && !on {
			return s.lastIP
		}
	}
	s.hosts += " --add-host=" + name + ":" + s.lastIP
	return s.lastIP
}

// nextIP returns the IPv4 host address that follows ip, or "" if there is none.
func nextIP(ip string) string {
	parts := strings.Split(ip, ".")
	if len(parts) != 4 {
		return ""
	}
	third, err3 := strconv.Atoi(parts[2])
	last, err4 := strconv.Atoi(parts[3])
	switch {
	case err3 != nil || err4 != nil || third > 253:
		return ""
	case last > 253:
		third, last = third+1, 1
	default:
		last++
	}
	return parts[0] + "." + parts[1] + "." + strconv.Itoa(third) + "." + strconv.Itoa(last)
}
