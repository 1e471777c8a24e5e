// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

const second = 1000 // corosync.conf uses milliseconds

func (c *converter) convertNodes() {
	for i, e := range c.findAll(c.root, "clusternodes", "clusternode") {
		n := plan.Node{
			Name:  c.requiredText(e, "name"),
			ID:    c.number(e, "nodeid", i+1),
			Votes: c.number(e, "votes", 1),
			Why:   c.withLocation(e, "clusternode"),
		}
		if slices.ContainsFunc(c.Nodes, func(m plan.Node) bool { return m.ID == n.ID || strings.EqualFold(m.Name, n.Name) }) {
			c.Errorf(c.locationOf(e), "clusternode %s (nodeid %d) has the same name or nodeid as an earlier node; "+
				"both must be unique", n.Name, n.ID)
		}
		n.AddLink(n.Name, "the node name serves as the address, as it did under cman")
		for _, alt := range c.findAll(e, "altname") {
			n.AddLink(c.requiredText(alt, "name"), c.withLocation(alt, "altname"))
		}
		c.Nodes = append(c.Nodes, n)
	}
	if len(c.Nodes) == 0 {
		c.Errorf(c.locationOf(c.root), "no nodes: <clusternodes> needs a <clusternode> for each machine")
	}
}

func (c *converter) convertTotem() {
	c.Ring.Set("totem.cluster_name", c.requiredText(c.root, "name"), c.withLocation(c.root, "the cluster's name and version"))
	c.Ring.Set("totem.config_version", c.number(c.root, "config_version", 0), "")
	c.markRead(c.root, "alias")
	e := c.section("totem")
	token := c.number(e, "token", 10*second)
	consensus := token + 2*second
	if len(c.Nodes) <= 2 {
		consensus = min(max(token/5, 200), 2*second)
	}
	c.Ring.Set("totem.token", token, c.withLocation(e, "the timers of <totem>, or cman's defaults"))
	c.Ring.Set("totem.consensus", c.number(e, "consensus", consensus), "")
	totemOptions := []string{
		"join", "token_retransmits_before_loss_const", "fail_recv_const", "window_size",
		"max_messages", "netmtu",
	}
	for _, name := range totemOptions {
		c.Ring.Set("totem."+name, c.text(e, name), "")
	}
	c.Ring.Set("totem.token_coefficient", 0, "under cman, the token timeout did not grow with the number of nodes")

	e = c.section("cman")
	c.Port = c.number(e, "port", 0)
	c.markRead(e, "broadcast", "transport", "cluster_id") // ignored, because Quorate sends unicast packets to each node
	for _, m := range c.findAll(e, "multicast") {
		c.markRead(m, "addr", "ttl")
		c.Port = c.number(m, "port", c.Port)
	}
	c.Notef(c.locationOf(nil), "cluster.conf contains no secret to derive a key from, so a random authkey is generated: "+
		"copy the authkey to the other nodes")
}

func (c *converter) convertQuorum() {
	e := c.section("cman")
	two, expected := c.flag(e, "two_node", false), c.number(e, "expected_votes", 0)
	if two && len(c.Nodes) > 2 {
		c.Errorf(c.locationOf(e), "two_node is set, but there are %d nodes: remove two_node", len(c.Nodes))
	}
	if disks := c.findAll(c.root, "quorumd"); len(disks) > 0 {
		c.convertQuorumDisk(disks[0])
	} else if two {
		c.Ring.Set("quorum.two_node", 1, c.withLocation(e, "if one of the two nodes fails, the other keeps quorum"))
		c.Ring.Set("quorum.wait_for_all", 0, "one node may start alone, after it has fenced the other")
	}
	if expected > 0 && !two {
		c.Ring.Set("quorum.expected_votes", expected, c.withLocation(e, "expected_votes"))
	}
}

func (c *converter) convertQuorumDisk(e *etree.Element) {
	path, label := c.text(e, "device"), c.text(e, "label")
	if path == "" {
		path = "/dev/disk/by-id/FILL-IN"
		c.Obstacle = c.withLocation(e, `the quorum disk has no path: add device="…" to <quorumd>`)
		c.Warnf(c.locationOf(e), `the quorum disk has the label %q but no path: add device="…" to <quorumd>; `+
			`mkqdisk -L shows the path`, label)
	}
	c.Notef(c.locationOf(e), "once qdiskd has stopped on all nodes, "+
		"fill the first 2 MB of the quorum disk with zeros, because Quorate uses a different disk format")
	interval, misses := c.number(e, "interval", 1)*second, max(c.number(e, "tko", 10), 1)
	lease := interval * misses
	misses = max(misses, 4) // the minimum that the quorum device accepts
	c.Ring.Set("quorum.device.model", "disk", c.withLocation(e, "quorumd"))
	c.Ring.Set("quorum.device.votes", c.number(e, "votes", max(len(c.Nodes)-1, 1)), "")
	c.Ring.Set("quorum.device.sync_timeout", max(4*lease, 30*second),
		"this timeout must exceed the time that another node needs to take over the quorum disk")
	c.Ring.Set("quorum.device.disk.path", path, "")
	c.Ring.Set("quorum.device.disk.interval", lease/misses, "interval and tko")
	c.Ring.Set("quorum.device.disk.misses", misses, "")
	c.markRead(e, "master_wins") // ignored: the node that holds the quorum disk always wins
	c.convertHeuristics(e)
}

func (c *converter) convertHeuristics(disk *etree.Element) {
	var scores, periods []int
	total := 0
	for i, e := range c.findAll(disk, "heuristic") {
		program := c.requiredText(e, "program")
		if strings.ContainsAny(program, "|&;<>$`*?(") { // qdiskd ran the program in a shell
			program = "/bin/sh -c '" + strings.ReplaceAll(program, "'", `'\''`) + "'"
		}
		c.Ring.Set(fmt.Sprintf("quorum.device.heuristics.exec_%d", i+1), program, c.withLocation(e, "heuristic"))
		scores, periods = append(scores, c.number(e, "score", 1)), append(periods, c.number(e, "interval", 2)*c.number(e, "tko", 1))
		total += scores[i]
	}
	needed := cmp.Or(c.number(disk, "min_score", 0), (total+1)/2)
	if len(scores) == 0 {
		return
	}
	c.Ring.Set("quorum.device.heuristics.mode", "on", "")
	c.Ring.Set("quorum.device.heuristics.interval", max(slices.Min(periods), 1)*second,
		"the old interval multiplied by tko: a heuristic now fails on its first failed run, "+
			"whereas qdiskd waited for tko failed runs")
	if needed <= total-slices.Min(scores) {
		c.Warnf(c.locationOf(disk),
			"min_score has no effect: all heuristics must pass; to require only one of several commands, join them with ||")
	}
}

func (c *converter) convertLogging() {
	e := c.section("logging")
	if c.text(e, "logfile") != "" {
		c.Ring.Set("logging.to_logfile", "yes", "cman's default")
	}
	for _, name := range []string{"to_syslog", "to_logfile", "logfile", "syslog_facility", "syslog_priority", "logfile_priority", "debug"} {
		c.Ring.Set("logging."+name, c.text(e, name), c.withLocation(e, name))
	}
}
