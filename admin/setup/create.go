// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/messaging/conf"
)

// DefaultName is the cluster name used if none is given.
const DefaultName = "hacluster"

// Options describes the cluster to create.
type Options struct {
	Name       string
	Hosts      []string // the nodes besides this one
	Interfaces []string // this machine's interface or address for each link
	IPv6       bool
	Multicast  bool
}

// Init returns a plan that creates a cluster from this machine and o.Hosts. If a cluster is already
// running here, the plan adds the missing hosts to it.
func (c Cluster) Init(ctx context.Context, o Options) (Plan, error) {
	machines, err := c.probeWithSelf(ctx, o.Hosts)
	if err != nil {
		return nil, err
	}
	if machines[0].running {
		return c.addNodes(ctx, machines[0], machines[1:], o)
	}
	// Refuse to initialize a node that belongs to a stopped cluster. Otherwise a
	// provisioning script that runs twice would overwrite the node's configuration.
	if f, err := c.conf(ctx, c.Fleet.Self); err == nil && f.Index(c.Fleet.Self) >= 0 {
		if _, err := c.Fleet.ReadFile(ctx, c.Fleet.Self, "/var/lib/pacemaker/cib/cib.xml"); err == nil {
			return nil, fmt.Errorf("%s already belongs to the cluster %q: start it with crm cluster start, "+
				"or move %s away to create a new cluster",
				c.Fleet.Self, f.Value("totem.cluster_name"), ringconf.Path)
		}
	}
	return c.createCluster(machines, o)
}

// Join returns a plan that adds this machine to the cluster running on host.
func (c Cluster) Join(ctx context.Context, host string, o Options) (Plan, error) {
	both, err := c.probe(ctx, []string{host, c.Fleet.Self})
	if err != nil {
		return nil, err
	}
	return c.addNodes(ctx, both[0], both[1:], o)
}

// Add returns a plan that adds hosts to the cluster running on this machine.
func (c Cluster) Add(ctx context.Context, hosts []string) (Plan, error) {
	machines, err := c.probeWithSelf(ctx, hosts)
	if err != nil {
		return nil, err
	}
	return c.addNodes(ctx, machines[0], machines[1:], Options{})
}

// probeWithSelf collects facts about this machine and the given hosts. If several host names lead
// to the same machine, that machine is returned only once.
func (c Cluster) probeWithSelf(ctx context.Context, hosts []string) ([]machine, error) {
	all, err := c.probe(ctx, append([]string{c.Fleet.Self}, hosts...))
	if err != nil {
		return nil, err
	}
	var machines []machine
	for _, m := range all {
		i := slices.IndexFunc(machines, func(o machine) bool { return o.name == m.name })
		if i < 0 {
			machines = append(machines, m)
		} else if !slices.Equal(machines[i].addrs, m.addrs) {
			return nil, fmt.Errorf("%s and %s both have the host name %s: rename one of them", machines[i].host, m.host, m.name)
		}
	}
	return machines, nil
}

func (c Cluster) conf(ctx context.Context, host string) (*ringconf.File, error) {
	text, err := c.Fleet.ReadFile(ctx, host, ringconf.Path)
	f := ringconf.Edit(text)
	return f, errors.Join(err, f.Err())
}

// nodeEntry returns the corosync.conf node list entry for a new machine.
func (c Cluster) nodeEntry(f *ringconf.File, m machine, o Options) (ringconf.Node, error) {
	if m.running {
		return ringconf.Node{}, fmt.Errorf("%s is running another cluster: run crm cluster stop on that host first", m.host)
	}
	var wanted, peer []string
	if m.host == c.Fleet.Self {
		wanted = o.Interfaces
	}
	if nodes := f.Nodes(); len(nodes) > 0 {
		peer = nodes[0].Addrs
	}
	addrs, err := m.chooseLinkAddresses(wanted, peer, o.IPv6)
	return ringconf.Node{Name: m.name, Addrs: addrs}, err
}

func (c Cluster) createCluster(machines []machine, o Options) (Plan, error) {
	transport := conf.Knet
	if o.Multicast {
		transport = conf.UDP
	}
	f := ringconf.New(cmp.Or(o.Name, DefaultName), transport)
	var hosts []string
	for _, m := range machines {
		n, err := c.nodeEntry(f, m, o)
		if err != nil {
			return nil, err
		}
		f.AddNode(n)
		hosts = append(hosts, m.host)
	}
	plan := chooseToken(f, machines, hosts)
	text, err := f.Text()
	if err != nil {
		return nil, err
	}
	plan = append(plan,
		c.backUpFilesStep(hosts),
		c.configure(hosts, text),
		Step{what: "generate the cluster key", nodes: hosts[:1], do: c.command("corosync-keygen")},
	)
	if len(hosts) > 1 {
		plan = append(plan, c.copySecrets(hosts[0], authkey, hosts[1:]))
	}
	unfenced := "set stonith-enabled=false; set it to true once there is a fence device"
	if len(hosts) == 2 {
		unfenced += " (WARNING: until then, both nodes run every service after a network split)"
	}
	return append(plan, c.start(hosts, false), c.await(hosts[0], f.Names()), Step{
		what: unfenced, nodes: hosts[:1],
		do: c.command("crm_attribute", "--type", "crm_config", "--name", "stonith-enabled", "--update", "false"),
	}), nil
}

func (c Cluster) configure(hosts []string, text string) Step {
	what := []string{"write corosync.conf for"}
	for _, n := range ringconf.Edit(text).Nodes() {
		what = append(what, n.Name, fmt.Sprint(n.Addrs))
	}
	return Step{
		what:  strings.Join(what, " "),
		nodes: hosts,
		do:    func(ctx context.Context, host string) error { return c.WriteConf(ctx, host, text) },
	}
}

func (c Cluster) start(hosts []string, isManual bool) Step {
	what := "start the cluster services and enable them at boot"
	if isManual {
		what = "start the cluster services, and keep them from starting at boot, as on the other nodes"
	}
	return Step{what: what, nodes: hosts, do: c.switchOn(isManual), undo: c.switchOff}
}

// addNodes returns a plan that adds machines to an existing cluster. The "member" argument is any
// running node of that cluster. The plan adds one machine at a time, so that the cluster keeps quorum.
func (c Cluster) addNodes(ctx context.Context, member machine, machines []machine, o Options) (Plan, error) {
	if !member.running {
		return nil, fmt.Errorf("no cluster runs on %s: run crm cluster init or crm cluster start on that host", member.host)
	}
	f, err := c.conf(ctx, member.host)
	if err != nil {
		return nil, err
	}
	if name := f.Value("totem.cluster_name"); o.Name != "" && o.Name != name {
		return nil, fmt.Errorf("the cluster %q is already running on %s; use 'crm cluster rename' to change its name",
			name, member.host)
	}
	machines = slices.DeleteFunc(machines, func(m machine) bool { return m.running && f.Index(m.name) >= 0 })
	if len(machines) == 0 {
		return nil, nil
	}
	hosts := f.Names()
	if len(hosts) == 0 {
		return nil, fmt.Errorf("%s: %s has no nodelist section, so nodes cannot be added", member.host, ringconf.Path)
	}
	if i := f.Index(member.name); i >= 0 {
		hosts[i] = member.host
	}
	if err := checkArbiterIsOutside(f, f.Value("quorum.device.net.host"), machines); err != nil {
		return nil, err
	}
	r, _, err := c.inspectMembers(ctx, slices.DeleteFunc(hosts, func(h string) bool {
		return slices.ContainsFunc(machines, func(m machine) bool { return m.name == h })
	}))
	if err != nil {
		return nil, err
	}
	var plan Plan
	for _, m := range machines {
		steps, err := c.addNodeSteps(r, f, member.host, m, o)
		if err != nil {
			return nil, err
		}
		plan = append(plan, steps...)
	}
	return plan, nil
}

// addNodeSteps returns the steps that add one machine to the cluster. If the node list in corosync.conf already
// has an entry for the machine, for example because the machine was reinstalled, addNodeSteps reuses that entry.
// Otherwise it creates a new entry. It also adds the new entry to the arguments r and f, which are the caller's
// in-memory copies of corosync.conf.
func (c Cluster) addNodeSteps(r *memberConfigs, f *ringconf.File, via string, m machine, o Options) (Plan, error) {
	var announce Plan
	if i := f.Index(m.name); i >= 0 {
		if addr := cmp.Or(f.Nodes()[i].Addrs...); m.lacksAddress(addr) {
			return nil, fmt.Errorf("the cluster already has a node named %s, at %s: "+
				"remove that node, or change the host name of the new machine", m.name, addr)
		}
	} else {
		n, err := c.nodeEntry(f, m, o)
		if err != nil {
			return nil, err
		}
		f.AddNode(n)
		step, err := c.editConfStep(r, via, "add "+m.name, func(f *ringconf.File) { f.AddNode(n) })
		if err != nil {
			return nil, err
		}
		announce = Plan{step}
	}
	text, err := f.Text()
	r.hosts, r.texts = append(slices.Clip(r.hosts), m.host), append(slices.Clip(r.texts), text)
	host := []string{m.host}
	return slices.Concat(
		Plan{
			c.backUpFilesStep(host),
			c.configure(host, text),
			c.copySecrets(via, cmp.Or(f.Value("totem.keyfile"), authkey), host),
			c.copySBD(via, host),
		},
		announce,
		Plan{c.start(host, r.isManual()), c.await(via, []string{m.name})},
	), err
}
