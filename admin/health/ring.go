// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/tokengap"
	"github.com/quorate/quorate/pengine/status"
)

// A diagnosis says why a link is down, and what to run to learn more.
type diagnosis struct {
	cause, command string
	isRemote       bool // the command must run on the other node
}

// An absence combines what the ring and the CIB say about a node that is not a member.
type absence struct {
	diagnosis
	isUnclean bool
}

func (c *checker) checkRings() {
	if len(c.Machines) > 0 && c.Machines[0].Ring != nil {
		c.checkMembership(c.Machines[0].Ring)
	}
	c.checkLinks()
	c.checkPauses()
	c.checkQuorumRules()
	var noVote, short, keyFiles groups[string]
	for _, m := range c.Machines {
		if m.Ring == nil {
			continue
		}
		keys := m.Ring.Keys
		if keys["runtime.votequorum.qdevice.cast"] == "0" {
			why := ""
			if state := keys["runtime.qdevice.net.state"]; state != "" && state != "Connected" {
				why = ", because there is no connection to " + keys["runtime.qdevice.net.host"]
			}
			noVote.add(why, m.Node)
		}
		if token := millis(keys["runtime.config.totem.token"]); tokengap.Short(token, longestRecentGap(keys)) {
			short.add(token.String(), m.Node)
		}
		if fault := keys["runtime.totem.key_file"]; fault != "" {
			keyFiles.add(fault, m.Node)
		}
		if who := keys["runtime.totem.multicast.unreached"]; who != "" {
			c.add(Warning, Link, []string{m.Node}, "multicast from %s does not reach %s", m.Node, who).next("quorate doctor").On = m.Node
		}
	}
	for fault, nodes := range keyFiles.all {
		c.add(Warning, Authkey, nodes, "%s could not rejoin after a restart: %s", list(nodes), fault).next("crm cluster health")
	}
	for why, nodes := range noVote.all {
		c.add(Warning, QuorumDevice, nodes, "the quorum device does not vote for %s%s", list(nodes), why).
			next("corosync-qdevice-tool -sv").On = nodes[0]
	}
	for token, nodes := range short.all {
		c.add(Warning, Token, nodes, "%s waited almost as long as the token timeout of %s during the last day, so a healthy node "+
			"might be fenced", list(nodes), token).next("quorate doctor").On = nodes[0]
	}
}

// checkQuorumRules reports the quorum settings that are refused, and the protections that are off.
func (c *checker) checkQuorumRules() {
	var refused, off groups[string]
	for _, m := range c.Machines {
		if m.Ring == nil {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(m.Ring.Keys)) {
			if strings.HasPrefix(key, messaging.RefusedPrefix) {
				refused.add(m.Ring.Keys[key], m.Node)
			} else if key == messaging.UnprotectedKey {
				off.add(m.Ring.Keys[key], m.Node)
			}
		}
	}
	for refusal, nodes := range refused.all {
		severity := Warning // messagingd uses a safe value instead
		if strings.Contains(refusal, string(conf.ArbiterOnNode)) {
			severity = Critical
		}
		c.add(severity, RingConfig, nodes, "%s: %s", list(nodes), refusal).next("crm corosync edit")
	}
	for settings, nodes := range off.all {
		c.add(Warning, ProtectionOff, nodes, "the guarantees do not hold with the quorum settings of %s: %s", list(nodes), settings).
			next("corosync-quorumtool -s")
	}
}

func millis(text string) time.Duration {
	n, _ := strconv.ParseFloat(text, 64) // a missing key counts as 0
	return time.Duration(n * float64(time.Millisecond))
}

func longestRecentGap(keys map[string]string) (longest time.Duration) {
	for key, value := range keys {
		if strings.HasPrefix(key, "stats.token_gap.") && strings.HasSuffix(key, ".delay") && !strings.Contains(key, ".worst.") {
			longest = max(longest, millis(value))
		}
	}
	return longest
}

func nodeName(n messaging.Node) string { return cmp.Or(n.Name, n.Addr, fmt.Sprint("node ", n.ID)) }

// checkMembership checks the observer's ring for quorum and for absent nodes.
func (c *checker) checkMembership(ring *machine.Ring) {
	for _, n := range ring.View.Nodes {
		if i := slices.IndexFunc(ring.Links, func(l messaging.Link) bool { return l.Peer == n.ID }); !n.Member && i >= 0 {
			c.absences[nodeName(n)] = absence{diagnosis: c.diagnose(ring, ring.Links[i])}
		}
	}
	isSilent := func(n messaging.Node) bool { return n.Member && n.ID != ring.Self && !c.hasReport(n.Name) }
	if c.isRingForming() && slices.ContainsFunc(ring.View.Nodes, isSilent) {
		c.add(Unknown, Unchecked, nil, "some nodes were not checked, because the membership is changing; if this lasts, "+
			"check that no firewall blocks UDP port %d in one direction", ring.Ports[0]).next("quorate check")
	}
	switch view := ring.View; {
	case view.Quorate:
	case view.WaitForAll:
		c.add(Critical, NoQuorum, nil, "there is no quorum until all nodes have been seen").next("corosync-quorumtool -s")
	default:
		c.add(Critical, NoQuorum, nil, "there is no quorum: this partition has %d of the %d votes that it needs",
			view.TotalVotes, view.Quorum).next("corosync-quorumtool -s")
	}
}

// isRingForming reports whether the observer is negotiating a new ring. No message is delivered until that ends, and the
// list of members is still that of the previous ring.
func (c *checker) isRingForming() bool {
	return c.hasRing() && slices.Contains([]string{"gather", "commit", "recovery"}, c.Machines[0].Ring.State)
}

// diagnose explains a link that is down. The evidence can be incomplete, so some explanations name two causes.
func (c *checker) diagnose(ring *machine.Ring, l messaging.Link) diagnosis {
	const journal = "journalctl -e -u quorate-messagingd"
	port := ring.Ports[l.Number]
	answers, wasTried := c.Answering[l.PeerAddr]
	switch fault := ring.Keys[fmt.Sprintf("runtime.totem.link_fault.%d.%d", l.Peer, l.Number)]; {
	case fault == string(auth.OtherCluster):
		return diagnosis{"packets arrive, but the authkey or the cluster name differs", "crm cluster health", false}
	case fault == "port_closed":
		return diagnosis{fmt.Sprintf("messagingd is not running there, or a firewall rejects UDP port %d", port), journal, true}
	case fault != "":
		return diagnosis{"packets arrive, but are rejected (" + fault + ")", journal, false}
	case l.Connected:
		return diagnosis{
			fmt.Sprintf("packets arrive from there, so the node is just joining or leaving, or a firewall blocks UDP port %d "+
				"in one direction", port),
			"quorate check", true,
		}
	case answers:
		return diagnosis{
			fmt.Sprintf("TCP gets through but UDP port %d does not, so a firewall on one of the nodes probably blocks that port", port),
			"nft list ruleset", true,
		}
	case wasTried:
		return diagnosis{"nothing answers on the network, so the machine is off, cut off or behind a firewall", "corosync-cfgtool -n", false}
	}
	return diagnosis{fmt.Sprintf("nothing arrives on UDP port %d", port), "quorate check", false}
}

// checkLinks reports the links that are down between members. If all such links end at one node, it reports that node once.
func (c *checker) checkLinks() {
	type end struct {
		node   string
		number int
	}
	var down groups[end]
	why := map[end]diagnosis{}
	for _, m := range c.Machines {
		if m.Ring == nil {
			continue
		}
		for _, l := range m.Ring.Links {
			i := slices.IndexFunc(m.Ring.View.Nodes, func(n messaging.Node) bool { return n.ID == l.Peer && n.Member })
			if i >= 0 && l.Enabled && !l.Connected && l.Peer != m.Ring.Self {
				key := end{nodeName(m.Ring.View.Nodes[i]), l.Number}
				down.add(key, m.Node)
				why[key] = cmp.Or(why[key], c.diagnose(m.Ring, l))
			}
		}
	}
	slices.SortStableFunc(down.keys, func(a, b end) int { return len(down.subjects[b]) - len(down.subjects[a]) })
	reported := map[end]bool{}
	for key, from := range down.all {
		from = slices.DeleteFunc(slices.Clone(from), func(node string) bool { return reported[end{node, key.number}] })
		if len(from) > 0 {
			reported[key] = true
			c.add(Warning, Link, []string{key.node}, "link %d of %s is down for %s: %s", key.number, key.node, list(from), why[key].cause).
				next("corosync-cfgtool -n").On = key.node
		}
	}
}

// lacksQuorum reports whether the partition has no quorum and needs it to run services.
func (c *checker) lacksQuorum() bool { return slices.ContainsFunc(c.findings, isNoQuorum) }

func isNoQuorum(f Finding) bool { return f.Code == NoQuorum && f.Severity == Critical }

// reportAbsences reports the nodes that are not members, with one finding for each cause.
func (c *checker) reportAbsences() {
	var absent groups[absence]
	for _, node := range slices.SortedFunc(maps.Keys(c.absences), status.CompareNames) {
		absent.add(c.absences[node], node)
	}
	for a, nodes := range absent.all {
		severity, code, text := Warning, NodeOffline, subject(nodes, "is", "are")+" offline"
		if a.isUnclean {
			severity, code, text = Critical, NodeUnclean, subject(nodes, "is", "are")+" lost and not fenced yet"
		}
		if c.lacksQuorum() {
			severity = Critical // monitoring systems show only the first line, which must give the cause
		}
		if a.cause == "" {
			c.add(severity, code, nodes, "%s", text).next("crm history node", nodes[0])
			continue
		}
		// If several nodes are absent for the same reason, the fault is probably on the observer's side.
		if f := c.add(severity, code, nodes, "%s: %s", text, a.cause).next(a.command); a.isRemote && len(nodes) == 1 {
			f.On = nodes[0]
		}
	}
}
