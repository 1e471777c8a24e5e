// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

func (c *checker) checkCIB() {
	in := sched.Input{CIB: schema.Current(c.CIB), Now: c.Now}
	cluster, err := status.Unpack(in.CIB, status.Settings{Now: c.Now})
	if err != nil {
		c.add(Unknown, Unchecked, nil, "the CIB cannot be interpreted: %v", err).next("crm_verify -LV")
		return
	}
	c.checkBans(cluster)
	hasStatus := document.At(in.CIB, "status", "node_state") != nil
	c.checkStatus(cluster, hasStatus)
	switch {
	case hasStatus:
		c.checkFencing(cluster)
		c.checkServices(in, cluster)
	case len(c.Machines) > 0:
		c.add(Unknown, Unchecked, nil, "the services were not checked, because the CIB has no status yet").next("crm_mon -1")
	}
	c.checkConfiguration(cluster)
}

// checkStatus makes the checks that need only the unpacked CIB.
func (c *checker) checkStatus(cluster *status.Cluster, hasStatus bool) {
	if !cluster.Options.FencingEnabled {
		c.add(Warning, NoFencing, nil, "there is no fencing, so a service can run on two nodes if one of them hangs; "+
			"add a fence device and set stonith-enabled=true").next("crm ra list stonith")
	}
	if off := hazard.ProtectionsOff(cluster.Root, c.Now); len(off) > 0 {
		c.add(Warning, ProtectionOff, nil, "the guarantees do not hold with these settings: %s", list(off)).next("crm configure show")
	}
	if !hasStatus {
		return
	}
	if !cluster.Quorate && !c.hasRing() {
		c.add(Critical, NoQuorum, nil, "there is no quorum").next("corosync-quorumtool -s")
	}
	if i := slices.IndexFunc(c.findings, isNoQuorum); i >= 0 && cluster.Options.NoQuorum == status.NoQuorumIgnore {
		c.findings[i].Severity = Warning
	}
	c.checkNodes(cluster)
}

func (c *checker) hasRing() bool { return len(c.Machines) > 0 && c.Machines[0].Ring != nil }

// isMember reports whether the node is in the observer's ring.
func (c *checker) isMember(node string) bool {
	return c.hasRing() && slices.ContainsFunc(c.Machines[0].Ring.View.Nodes, func(n messaging.Node) bool { return n.Member && n.Name == node })
}

func (c *checker) checkNodes(cluster *status.Cluster) {
	var standby, maintenance []string
	for _, n := range cluster.Nodes {
		switch {
		case n.IsGuest() && !n.Unclean && !n.Online:
			continue // the resource that provides the guest shows whether it should run
		case n.Online && !n.Unclean:
			c.checkNodeAttributes(cluster, n)
			c.checkController(n)
		case c.isMember(n.Name) && !n.Unclean:
			c.checkController(n)
		case c.isMember(n.Name) || !c.hasRing() && n.Unclean && n.Member > 0:
			c.add(Critical, NodeUnclean, []string{n.Name}, "%s must be fenced", n.Name).next("stonith_admin --history", n.Name)
			c.checkController(n)
		default:
			c.absences[n.Name] = absence{c.absences[n.Name].diagnosis, n.Unclean}
		}
		if n.Standby {
			standby = append(standby, n.Name)
		}
		if n.Maintenance {
			maintenance = append(maintenance, n.Name)
		}
	}
	if len(standby) > 0 {
		c.add(Warning, Standby, standby, "%s in standby and cannot take over services", subject(standby, "is", "are")).
			next("crm node online", standby[0])
	}
	if len(maintenance) > 0 {
		c.add(Warning, Maintenance, maintenance, "%s in maintenance, so failures there are not recovered", subject(maintenance, "is", "are")).
			next("crm node ready", maintenance[0])
	}
	if cluster.Options.Maintenance {
		c.add(Warning, Maintenance, nil, "maintenance mode is on, so failures are not recovered").next("crm maintenance off")
	}
}

func (c *checker) hasReport(node string) bool {
	return slices.ContainsFunc(c.Machines, func(m machine.Report) bool { return m.Node == node })
}

// checkController reports a member of the ring that has given no report. The controller is the daemon that answers.
func (c *checker) checkController(n *status.Node) {
	hasReport := c.hasReport(n.Name)
	switch {
	case !c.isMember(n.Name) || c.has(Daemon, n.Name) || hasReport && n.Online:
	case hasReport:
		c.add(Warning, NodeOffline, []string{n.Name}, "%s has not finished joining the cluster", n.Name).
			next("journalctl -e -u quorate-crmd").On = n.Name
	case !n.Online || n.Controller == 0:
		c.reportDaemons(n.Name, []string{"crmd"})
	case !c.Machines[0].Clock.IsZero() && len(c.Unchecked) == 0 && !c.has(Daemon, c.Machines[0].Node) && !c.isRingForming():
		c.add(Unknown, Unchecked, []string{n.Name}, "%s gave no report, because one of its daemons is stuck",
			n.Name).next("quorate check").On = n.Name
	}
}

// checkNodeAttributes reports the problems that the daemons publish as node attributes.
func (c *checker) checkNodeAttributes(cluster *status.Cluster, n *status.Node) {
	who := []string{n.Name}
	if names := strings.Fields(n.Attrs[crmd.AttrUnusableDaemons]); len(names) > 0 && !c.has(Daemon, n.Name) {
		c.reportDaemons(n.Name, names)
	}
	if why := n.Attrs[cib.AttrStorage]; why != "" && (why != "disk full" || !c.has(Disk, n.Name)) {
		c.add(Critical, Disk, who, "%s cannot store the configuration: %s", n.Name, why).next("journalctl -e -u quorate-cibd").On = n.Name
	}
	if why := n.Attrs[crmd.AttrStartsRefused]; why != "" {
		c.add(Critical, Blocked, who, "%s starts no services, because %s", n.Name, why).
			next("journalctl -e -u quorate-crmd -u quorate-lrmd").On = n.Name
	}
	if what := n.Attrs[crmd.AttrBlocked]; what != "" {
		c.add(Critical, Blocked, who, "%s", what).next("journalctl -e -u quorate-crmd").On = n.Name
	}
	if n == cluster.DC && n.Attrs[crmd.AttrOutdatedCIB] != "" {
		c.add(Critical, Blocked, who, "nothing is started, promoted or fenced, because a node that is not running cibd might have "+
			"a newer configuration").next("crm cluster start --all")
	}
	if number, version, ok := strings.Cut(n.Attrs[cib.AttrDiscarded], " "); ok {
		c.add(Warning, Discarded, who, "%s holds configuration version %s as copy %s, which was discarded when partitions merged",
			n.Name, version, number).next("quorate cib discarded").On = n.Name
	}
}

func (c *checker) checkFencing(cluster *status.Cluster) {
	var faults groups[string]
	for _, r := range fencing.Ready(cluster) {
		if r.Fault != "" {
			faults.add(r.Fault, r.Node)
		}
	}
	for fault, nodes := range faults.all {
		c.add(Critical, Unfenceable, nodes, "%s cannot be fenced: %s", list(nodes), fault).next("stonith_admin --list", nodes[0])
	}
	if !cluster.Options.FencingEnabled || fencing.WatchdogWait(cluster.Options.Cluster) == 0 {
		return
	}
	var unarmed groups[string]
	for state := range document.Children(document.Section(cluster.Root, "status"), "node_state") {
		n := cluster.FindNodeID(document.ID(state))
		if n != nil && n.Online && !n.IsGuest() && fencing.Armed(state) == 0 && !c.has(Unfenceable, n.Name) {
			unarmed.add(cmp.Or(document.Get(state, fencing.WatchdogNote), "no watchdog has been reported"), n.Name)
		}
	}
	for why, nodes := range unarmed.all {
		c.add(Warning, Watchdog, nodes, "the watchdog is not armed on %s: %s", list(nodes), why).next("journalctl -e -u quorate-lrmd").On = nodes[0]
	}
}

// checkBans reports the constraints that a move or a ban has left. It skips those with a lifetime, which end by themselves.
func (c *checker) checkBans(cluster *status.Cluster) {
	type ban struct{ resource, kind string }
	var bans groups[ban]
	for l := range document.Children(document.Section(cluster.Root, "constraints"), "rsc_location") {
		id, resource, node := document.ID(l), document.Get(l, "rsc"), document.Get(l, "node")
		switch {
		case node == "":
		case strings.HasPrefix(id, "cli-ban-"):
			bans.add(ban{resource, "a ban or a move keeps %s away from %s"}, node)
		case strings.HasPrefix(id, "cli-prefer-"):
			bans.add(ban{resource, "an earlier move still ties %s to %s"}, node)
		}
	}
	for b, nodes := range bans.all {
		c.add(Warning, LeftoverBan, []string{b.resource}, b.kind, b.resource, list(nodes)).next("crm resource clear", b.resource)
	}
}

// maxConfigurationFindings limits the problems that are listed one by one.
const maxConfigurationFindings = 10

// checkConfiguration reports the findings of the configuration checker, except for settings that may be deliberate.
// It also leaves out blocked actions, bans and nodes that cannot be fenced, which have findings of their own.
func (c *checker) checkConfiguration(cluster *status.Cluster) {
	found := check.All(check.Input{CIB: c.CIB, Now: c.Now, Machine: check.Machine{Stat: c.Stat}})
	found = slices.DeleteFunc(found, func(f check.Finding) bool {
		n := cluster.FindNodeID(f.Object)
		isReported := strings.HasPrefix(f.Object, "cli-ban-") || n != nil && c.has(Unfenceable, n.Name)
		isBlock := slices.ContainsFunc(c.findings, func(o Finding) bool { return o.Code == Blocked && o.Text == f.Text })
		return f.Deliberate || f.Kind == check.Advice && isReported || isBlock
	})
	for i, f := range found {
		if i == maxConfigurationFindings {
			c.add(Warning, Configuration, nil, "the configuration has %d more problems", len(found)-i).next("crm_verify -LV")
			return
		}
		severity := Warning
		if f.Kind == check.Schema {
			severity = Critical // the scheduler does not run
		}
		c.add(severity, Configuration, strings.Fields(f.Object), "%s", f.Text).next("crm_verify -LV")
	}
}
