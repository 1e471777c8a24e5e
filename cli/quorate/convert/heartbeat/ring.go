// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/messaging/conf"
)

const hostCharacters = "abcdefghijklmnopqrstuvwxyz0123456789.-_"

func (c *converter) convertNodes() {
	name := c.config.last("cluster")
	c.Ring.Set("totem.cluster_name", cmp.Or(name.value(), "linux-ha"), name.withLocation("the cluster's name under heartbeat"))
	for _, d := range c.config.all("node") {
		for _, name := range d.args {
			c.node(d, strings.ToLower(name))
		}
	}
	if d := c.config.last("autojoin"); d.name != "" && !strings.EqualFold(d.value(), "none") {
		tell := c.Warnf
		if c.parseChoice(c.config.last("crm", "pacemaker", "release2"), "respawn", "manual") == off {
			tell = c.Errorf
		}
		tell(d.at, "autojoin is not supported: list each machine in a node line")
	}
	switch len(c.Nodes) {
	case 0:
		c.Errorf(plan.Place{File: configFile}, "no nodes defined: add a node line with the `uname -n` of each machine")
	case 2:
		c.Ring.Set("quorum.two_node", 1, "if one of the two nodes fails, the other keeps quorum")
		c.Ring.Set("quorum.wait_for_all", 0, "a node that starts alone runs all services once initdead has passed")
	}
	c.self = slices.Index(c.Names(), strings.ToLower(c.in.Hostname))
	if c.self < 0 {
		c.Obstacle = fmt.Sprintf("current node [%s] not in configuration: a node line of ha.cf must have this machine's `uname -n`",
			c.in.Hostname)
	}
}

func (c *converter) node(d directive, name string) {
	switch {
	case slices.Contains(c.Names(), name):
	case strings.Trim(name, hostCharacters) != "":
		c.Errorf(d.at, "node %+q is not a host name: use the output of `uname -n`, without quotes", name)
	case len(c.Nodes) == conf.MaxNodes:
		c.Errorf(d.at, "a cluster cannot have more than %d nodes", conf.MaxNodes)
	default:
		c.Nodes = append(c.Nodes, plan.Node{
			Name:  name,
			ID:    len(c.Nodes) + 1,
			Votes: 1,
			Why:   d.withLocation("nodes are numbered in the order in which ha.cf lists them"),
		})
		if len(c.Nodes) == 3 {
			c.Warnf(d.at, "the cluster has more than two nodes: "+
				"a partition without a majority now stops its services, whereas heartbeat ran them in both partitions")
		}
	}
}

// convertTimeouts converts heartbeat's timeouts and returns the value of the deadping directive.
func (c *converter) convertTimeouts() time.Duration {
	keep, keepLine := c.parseDuration("keepalive", time.Second)
	dead, deadLine := c.parseDuration("deadtime", 30*time.Second)
	if dead <= 2*keep {
		at := plan.Place{File: configFile, Line: cmp.Or(deadLine.at.Line, keepLine.at.Line)}
		c.Errorf(at, "deadtime %v is too small: it must be more than twice keepalive %v", dead, keep)
	}
	consensus := dead * 12 / 22 // 1.2 times the token timeout, which is corosync's default ratio
	if len(c.Nodes) <= 2 {
		consensus = min(max(dead/6, 200*time.Millisecond), 2*time.Second, dead/2)
	}
	token := dead - consensus.Truncate(time.Millisecond)
	c.Ring.Set("totem.token", token.Milliseconds(),
		deadLine.withLocation(fmt.Sprintf("the token and consensus timeouts add up to deadtime %v", dead)))
	c.Ring.Set("totem.consensus", consensus.Milliseconds(), "")
	c.Ring.Set("totem.token_coefficient", 0, "like deadtime, the token timeout does not grow with the number of nodes")
	c.Ring.Set("totem.node_down_timeout", dead.Milliseconds(), "a node is declared down only after it has been silent for deadtime")

	warn, warnLine := c.parseDuration("warntime", dead/2)
	if warn > dead {
		c.Warnf(warnLine.at, "warntime %v is above deadtime %v, so a node would be declared dead before the warning: lower warntime",
			warn, dead)
	}
	c.Ring.Set("totem.token_warning", min(max(int64(100*warn/token), 1), 100),
		warnLine.withLocation("warntime, as a percentage of the token timeout"))

	usual := dead
	if dead <= 10*time.Second {
		usual = max(2*dead, 12*time.Second)
	}
	first, firstLine := c.parseDuration("initdead", usual)
	if first < dead {
		c.Errorf(firstLine.at, "initdead %v is smaller than deadtime %v: raise initdead", first, dead)
	}
	c.Options.Set("dc-deadtime", first, firstLine.withLocation("initdead: how long a node waits for the other nodes at startup"))
	deadping, _ := c.parseDuration("deadping", dead)
	return deadping
}

func (c *converter) convertLogging() {
	file, debugFile := c.config.last("logfile"), c.config.last("debugfile")
	if file.name == "" {
		file = debugFile
	} else if debugFile.name != "" {
		c.Notef(debugFile.at, "debugfile has no effect: there is one log file, %s", file.value())
	}
	if file.name != "" {
		c.Ring.Set("logging.to_logfile", "yes",
			file.withLocation("membership changes are still logged to this file; resource events go to the journal"))
		c.Ring.Set("logging.logfile", file.value(), "")
	}
	if d := c.config.last("use_logd"); c.parseChoice(d) == on {
		c.Ring.Set("logging.to_syslog", "yes", d.withLocation("syslog takes the place of logd; logd.cf is not read"))
	}
	if d := c.config.last("logfacility"); strings.EqualFold(d.value(), "none") {
		c.Ring.Set("logging.to_syslog", "no", d.withLocation("logfacility none"))
	} else if d.name != "" {
		if !slices.Contains(conf.Facilities(), strings.ToLower(d.value())) {
			c.Errorf(d.at, "logfacility %q is not a syslog facility%s", d.value(), nearest.Aside(d.value(), conf.Facilities()))
		}
		c.Ring.Set("logging.to_syslog", "yes", d.withLocation("logfacility"))
		c.Ring.Set("logging.syslog_facility", strings.ToLower(d.value()), "")
	}
	if d := c.config.last("debug"); d.name != "" && d.value() != "0" {
		c.Ring.Set("logging.debug", on, d.withLocation("debug"))
	}
}

// checkRespawnPrograms warns about helper programs in ha.cf that the new cluster will not run. It
// returns the directive that starts ipfail, if there is one.
func (c *converter) checkRespawnPrograms() (ipfail directive) {
	for _, d := range c.config.all("respawn", "failfast") {
		if len(d.args) < 2 {
			c.Errorf(d.at, "%s needs a user and a program", d.name)
			continue
		}
		switch path.Base(d.args[1]) {
		case "ipfail":
			ipfail = d
		case "ccm": // ccm is not needed, because messagingd tracks membership
		case "dopd":
			c.Warnf(d.at, "Quorate does not run dopd, so DRBD's drbd-peer-outdater has no effect: "+
				"use ocf:linbit:drbd with crm-fence-peer.sh")
		default:
			c.Warnf(d.at, "%s has no effect: write a systemd unit with Restart=always for %s, or make it a clone", d.name, d.args[1])
		}
	}
	if d := c.config.last("watchdog"); d.name != "" {
		c.Ring.Set("resources.watchdog_device", d.value(), d.withLocation("copied for reference only; this setting has no effect"))
		c.Warnf(d.at, "watchdog %s has no effect: systemd restarts a daemon that dies or hangs; "+
			"to reset a machine that hangs, set RuntimeWatchdogSec= in system.conf", d.value())
	}
	if d := c.config.last("compression"); d.name != "" && d.value() != "zlib" && d.value() != "bz2" {
		c.Warnf(d.at, "compression %q is neither zlib nor bz2; the setting is ignored", d.value())
	}
	for _, d := range c.config.all("hbaping", "quorum_server") {
		c.Warnf(d.at, "%s has no effect: configure a quorum device with heuristics instead", d.name)
	}
	return ipfail
}
