// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/ringconf"
	"github.com/quorate/quorate/internal/ssh"
	"github.com/quorate/quorate/messaging/conf"
)

// Remove returns a plan that removes a node from the cluster. It returns an error if the node is unreachable, if
// the node is the cluster's only node, or if the cluster would lose quorum without the node. In addition, the plan
// fails if resources might still be running on the node after the node's cluster daemons have stopped. If force is
// true, all of these checks are skipped.
func (c Cluster) Remove(ctx context.Context, name string, force bool) (Plan, error) {
	f, err := c.conf(ctx, c.Fleet.Self)
	if err != nil {
		return nil, err
	}
	if i := f.Index(name); i >= 0 {
		name = f.Names()[i]
	}
	shiftsOthers, breaksTie := f.Index(name) < len(f.Names())-1, isTieBreakerOfPair(f, name)
	f.RemoveNode(name)
	if f.Err() != nil {
		return nil, f.Err()
	}
	var stop, tidy Plan
	host, running := []string{name}, false
	if found, err := c.probe(ctx, host); err == nil {
		stop = Plan{{
			what:  "move the resources to other nodes, then stop and disable the cluster services",
			nodes: host,
			do:    c.switchOff,
		}}
		running = found[0].running
		if running {
			stop[0].undo = c.switchOn(found[0].isManual)
		}
		tidy = Plan{c.backUpFilesStep(host)}
	} else if !force {
		return nil, fmt.Errorf("%w\nif %s is permanently switched off, remove it with --force", err, name)
	}
	if len(f.Names()) == 0 {
		if !force {
			return nil, fmt.Errorf("%s is the last node: use --force to remove it, which deletes the cluster", name)
		}
		return append(stop, tidy...), nil
	}
	r, via, err := c.inspectMembers(ctx, f.Names())
	if err != nil {
		return nil, err
	}
	if left := len(r.hosts) - len(r.stopped); running && len(r.stopped) > 0 && 2*left <= len(r.hosts)+1 && !force {
		return nil, fmt.Errorf("without %s the cluster would lose quorum: start %s first, or use --force",
			name, strings.Join(r.stopped, ", "))
	}
	if running && breaksTie && !force {
		return nil, fmt.Errorf("%s is the tie-breaker, so %s would lose quorum during the removal: "+
			"stop the resources first, and then use --force", name, via)
	}
	if shiftsOthers {
		// Check that the removal does not break fencing with fence_scsi. Do not skip this check for --force. A dead
		// node can be removed only with --force, and its removal must be checked too.
		if root, err := c.readCIB(ctx, via); err != nil {
			return nil, err
		} else if err := checkStableKeys(root, c.Now); err != nil {
			return nil, fmt.Errorf("cannot remove %s: %w", name, err)
		}
	}
	if !force {
		stop = append(stop, c.checkVacatedStep(via, name))
	}
	drop, err := c.editConfStep(r, via, "remove "+name, func(f *ringconf.File) { f.RemoveNode(name) })
	root, _ := c.readCIB(ctx, via) // needed only for the notices, which assume the worst without it
	drop.what += c.twoNodeNotice(root, f)
	forget := Step{
		what:  "remove " + name + " from the CIB" + c.deviceNotice(root, name),
		nodes: []string{via},
		final: true,
		do:    c.command("crm_node", "--force", "--remove", name),
	}
	return slices.Concat(stop, Plan{drop, forget}, tidy), err
}

// inspectMembers returns each host's copy of corosync.conf, and the name of one host on which the cluster is
// running. It returns an error if the cluster is not running on any of the hosts.
func (c Cluster) inspectMembers(ctx context.Context, hosts []string) (r *memberConfigs, via string, err error) {
	machines, err := c.probe(ctx, hosts)
	if err != nil {
		return nil, "", err
	}
	i := slices.IndexFunc(machines, func(m machine) bool { return m.running })
	if i < 0 {
		return nil, "", fmt.Errorf("the cluster is not running on %s: run crm cluster start first", strings.Join(hosts, ", "))
	}
	r, err = c.readMemberConfigs(ctx, hosts)
	r.machines = machines
	for _, m := range machines {
		if !m.running {
			r.stopped = append(r.stopped, m.host)
		}
	}
	return r, hosts[i], err
}

// Rename returns a plan that renames the cluster. The packet encryption key depends on the name, so
// all nodes must restart together.
func (c Cluster) Rename(ctx context.Context, name string) (Plan, error) {
	f, err := c.conf(ctx, c.Fleet.Self)
	if err != nil || f.Value("totem.cluster_name") == name {
		return nil, err
	}
	if f.Value("quorum.device.model") != "" {
		return nil, errors.New("cannot rename the cluster while it uses a quorum device, " +
			"which identifies the cluster by name: run 'crm cluster remove --qdevice' first")
	}
	r, via, err := c.inspectMembers(ctx, f.Names())
	if err != nil {
		return nil, err
	}
	if root, err := c.readCIB(ctx, via); err != nil {
		return nil, err
	} else if err := checkKeysCanChange(root, c.Now); err != nil {
		return nil, fmt.Errorf("cannot rename the cluster: %w", err)
	}
	write, err := c.editConfStep(r, "", "set the cluster name to "+name, func(f *ringconf.File) { f.Set("totem.cluster_name", name) })
	return Plan{
		write,
		{
			what:  "set the property cluster-name",
			nodes: []string{via},
			do:    c.command("crm_attribute", "--type", "crm_config", "--name", "cluster-name", "--update", name),
		},
		{
			what:  "stop all resources and the cluster services on all nodes",
			nodes: []string{c.Fleet.Self},
			final: true,
			do:    func(ctx context.Context, _ string) error { return c.Stop(ctx, r.hosts...) },
		},
		{what: "start the cluster", nodes: r.hosts, do: c.command("systemctl", "start", Unit)},
		c.await(via, r.hosts),
	}, err
}

// SetArbiter returns a plan that makes the cluster use an arbitration server, or stop using one if
// a.Host is empty.
func (c Cluster) SetArbiter(ctx context.Context, a ringconf.Arbiter) (Plan, error) {
	f, err := c.conf(ctx, c.Fleet.Self)
	if err != nil {
		return nil, err
	}
	r, via, err := c.inspectMembers(ctx, f.Names())
	if err != nil {
		return nil, err
	}
	if err := checkArbiterIsOutside(f, a.Host, r.machines); err != nil {
		return nil, err
	}
	before, what := r.texts, "set the quorum device"
	if a.Host == "" {
		what = "remove the quorum device"
	}
	write, err := c.editConfStep(r, via, what, func(f *ringconf.File) { f.SetArbiter(a) })
	if err != nil || slices.Equal(before, r.texts) {
		return nil, err
	}
	if a.Host == "" {
		f.SetArbiter(a)
		root, _ := c.readCIB(ctx, via) // needed only for the notice, which assumes the worst without it
		write.what += c.twoNodeNotice(root, f)
		return Plan{write}, nil
	}
	if err := c.command("systemctl", "cat", "corosync-qnetd")(ctx, a.Host); err != nil {
		return nil, err
	}
	var plan Plan
	if a.Host != f.Value("quorum.device.net.host") {
		plan = c.certificateSteps(f.Value("totem.cluster_name"), a.Host, r.hosts)
	}
	serve := Step{
		what:  "start the arbitration server and enable it at boot",
		nodes: []string{a.Host},
		do:    c.command("systemctl", "enable", "--now", "corosync-qnetd"),
	}
	return append(plan, serve, write), nil
}

// checkArbiterIsOutside returns an error if the arbitration server is one of the machines. It finds that out before the
// plan changes anything. Only messagingd resolves the server's name, so the reload may refuse further cases.
func checkArbiterIsOutside(f *ringconf.File, server string, machines []machine) error {
	i := slices.IndexFunc(machines, func(m machine) bool { return m.isCalled(server) })
	if server == "" || i < 0 || strings.Contains(f.Value("quorum.waived_rules"), string(conf.ArbiterOnNode)) {
		return nil
	}
	return fmt.Errorf("%s cannot be both a node and the arbitration server; refused by %s", machines[i].name, conf.ArbiterOnNode.Refusal())
}

// certificateSteps returns the steps that create the qdevice certificate for the cluster's nodes. The arbitration
// server (qnetd) signs this certificate.
func (c Cluster) certificateSteps(cluster, server string, hosts []string) Plan {
	const dir = `d=$QUORATE_ROOT/etc/corosync/qdevice/net/nssdb; `
	return Plan{{
		what: "back up and remove any existing qdevice certificates", nodes: hosts,
		do:   c.command(ssh.Script(dir+`[ ! -e "$d" ] || mv -T "$d" "$d.$1"`, c.stamp())...),
		undo: c.command(ssh.Script(dir+`[ ! -e "$d.$1" ] || { rm -rf "$d"; mv -T "$d.$1" "$d"; }`, c.stamp())...),
	}, {
		what: "create certificates for " + server + " and all nodes", nodes: []string{c.Fleet.Self},
		do: c.command(append([]string{"corosync-qdevice-net-certutil", "-Q", "-n", cluster, server}, hosts...)...),
	}}
}
