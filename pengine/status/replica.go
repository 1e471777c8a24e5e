// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// createReplicaResources creates the resources of one bundle replica.
func (s *bundleSpec) createReplicaResources(rep *BundleReplica) error {
	r := s.r
	add := func(e *etree.Element) (*Resource, error) {
		k, err := s.c.unpackResource(e, r, "")
		if err == nil {
			r.Children = append(r.Children, k)
		}
		return k, err
	}
	var err error
	if rep.Container, err = add(s.containerXML(rep)); err != nil {
		return err
	}
	rep.Container.Set(ReplicaContainer)
	if rep.Address != "" {
		if rep.IP, err = add(s.addressXML(rep)); err != nil {
			return err
		}
	}
	if rep.Child == nil {
		return nil
	}
	name := s.createGuestNode(rep)
	if rep.Remote, err = add(s.remoteXML(rep, name)); err != nil {
		return err
	}
	for _, n := range s.c.Nodes {
		if n.Remote && rep.Remote.Allowed.On(n) != nil {
			rep.Remote.Allowed.at(n, 0).Score = -Infinity
		}
	}
	rep.Node.Connection = rep.Remote
	rep.Node.Attrs["#kind"] = "container"
	rep.Remote.Launcher = rep.Container
	if rep.Address != "" {
		rep.Child.Meta["external-ip"] = rep.Address
	}
	rep.Container.Utilization, rep.Child.Utilization = rep.Child.Utilization, rep.Container.Utilization
	return nil
}

// createGuestNode creates the guest node of a replica and restricts the replica's clone
// instance to it.
func (s *bundleSpec) createGuestNode(rep *BundleReplica) (name string) {
	c := s.c
	name = s.r.ID + "-" + strconv.Itoa(rep.Offset)
	if c.FindResource(name, MatchHistory) != nil {
		name = "pcmk-internal-" + rep.Child.ID + "-remote-" + strconv.Itoa(rep.Offset)
	}
	n := c.FindNode(name)
	if n == nil {
		n = c.createNode(name, name, "remote", -Infinity)
	} else {
		n.Base = -Infinity
	}
	n.BaseProbe = ProbeNever
	for _, r := range c.Resources {
		r.disallow(n)
	}
	if c.IsRunByQuorate() {
		for _, r := range s.r.Children { // Pacemaker probes the bundle's own IP addresses inside the replica
			r.disallow(n)
		}
	}
	rep.Node = n
	rep.Child.Allowed = Places{}
	rep.Child.Allowed.put(n,
		Allowed{Score: 500, Probe: ProbeExclusive, Why: []Reason{{500, "this node is the replica's container"}}})
	rep.Child.Parent.Allowed.put(n, Allowed{
		Score: -Infinity,
		Probe: ProbeExclusive,
		Why:   []Reason{{-Infinity, "bundle replicas are assigned individually"}},
	})
	return name
}

func (r *Resource) disallow(n *Node) {
	if r.Allowed.On(n) != nil {
		a := r.Allowed.at(n, 0)
		a.Score, a.Probe = -Infinity, ProbeNever
	}
	for _, k := range r.Children {
		k.disallow(n)
	}
}

func (s *bundleSpec) remoteXML(rep *BundleReplica, name string) *etree.Element {
	e := document.New("primitive", "id", name, "class", "ocf", "provider", "pacemaker", "type", "remote")
	m := document.Add(e, "meta_attributes", "id", name+"-meta_attributes")
	addPair(m, "internal_rsc", "true")
	addPair(m, "container", rep.Container.ID)
	p := document.Add(e, "instance_attributes", "id", name+"-instance_attributes")
	addr := rep.Address
	if addr == "" {
		addr = "#uname"
	}
	addPair(p, "addr", addr)
	addPair(p, "port", s.remotePort())
	document.Add(document.Add(e, "operations"), "op", "id", name+"-monitor-30s", "interval", "30s", "name", "monitor",
		"timeout", "30s")
	return e
}

// agentXML returns the XML element of an implicit resource and its instance_attributes block.
func (s *bundleSpec) agentXML(id, agent string, offset int) (e, params *etree.Element) {
	id = strings.NewReplacer(":", ".", "#", ".").Replace(id)
	e = document.New("primitive", "id", id, "class", "ocf", "provider", "heartbeat", "type", agent)
	params = document.Add(e, "instance_attributes", "id", s.r.ID+"-attributes-"+strconv.Itoa(offset))
	document.Add(document.Add(e, "operations"), "op", "id", id+"-monitor-60s", "interval", "60s", "name", "monitor")
	return e, params
}

func (s *bundleSpec) addressXML(rep *BundleReplica) *etree.Element {
	e, p := s.agentXML(s.r.ID+"-ip-"+rep.Address, "IPaddr2", rep.Offset)
	addPair(p, "ip", rep.Address)
	if v, has := document.Lookup(s.network, "host-interface"); has {
		addPair(p, "nic", v)
	}
	mask, has := document.Lookup(s.network, "host-netmask")
	if !has {
		mask = "32"
	}
	addPair(p, "cidr_netmask", mask)
	return e
}

func (s *bundleSpec) containerXML(rep *BundleReplica) *etree.Element {
	agent := s.r.Bundle.Agent
	e, p := s.agentXML(s.r.ID+"-"+agent+"-"+strconv.Itoa(rep.Offset), agent, rep.Offset)
	if v, has := document.Lookup(s.launch, "image"); has {
		addPair(p, "image", v)
	}
	addPair(p, "allow_pull", "true")
	addPair(p, "force_kill", "false")
	addPair(p, "reuse", "false")
	options, dirs := s.runOptions(rep)
	addPair(p, "run_opts", options)
	addPair(p, "mount_points", strings.Join(dirs, ","))
	command, has := document.Lookup(s.launch, "run-command")
	if !has && rep.Child != nil {
		command, has = remoteCommand, true
	}
	if has {
		addPair(p, "run_cmd", command)
	}
	addPair(p, "monitor_cmd", "/bin/true")
	return e
}

// runOptions returns the options for the container runtime and the host directories that must
// exist.
func (s *bundleSpec) runOptions(rep *BundleReplica) (options string, dirs []string) {
	var b strings.Builder
	name := s.r.ID + "-" + strconv.Itoa(rep.Offset)
	if s.r.Bundle.Agent == "docker" {
		b.WriteString(" --restart=no")
	}
	if _, has := s.rangeStart(); has {
		b.WriteString(" -h " + name)
	}
	b.WriteString(" -e PCMK_stderr=1")
	network, hasNetwork := document.Lookup(s.launch, "network")
	if hasNetwork {
		b.WriteString(" --net=" + network)
	}
	b.WriteString(" -e PCMK_remote_port=" + s.remotePort())
	for i, m := range s.mounts {
		source := m[0]
		if s.subdirs[i] {
			source += "/" + name
			dirs = append(dirs, source)
		}
		b.WriteString(" -v " + source + ":" + m[1])
		if m[2] != "" {
			b.WriteString(":" + m[2])
		}
	}
	for _, p := range s.ports {
		switch {
		case rep.Address != "":
			b.WriteString(" -p " + rep.Address + ":" + p[0] + ":" + p[1])
		case network != "host":
			b.WriteString(" -p " + p[0] + ":" + p[1])
		}
	}
	if v, has := document.Lookup(s.launch, "options"); has {
		b.WriteString(" " + v)
	}
	b.WriteString(" " + s.hosts)
	return b.String(), dirs
}
