// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"strings"
	"time"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

// These scores determine where services run. Each score is greater than the sum of the
// scores listed before it.
const (
	homeScore     = "100"
	stickiness    = 1000 // multiplied by the number of resources in the service's group
	handOverScore = "50000"
	pingScore     = "100000"
	maxPings      = 9 // with 10 ping nodes, the sum of their pingScore values would reach INFINITY
)

// hb_standby and hb_takeover move services by setting transient node attributes. Services that prefer
// the same node share one attribute, so they move together.
const (
	// HandOver is the name prefix of the node attributes that hb_standby and hb_takeover set.
	// For example, the attribute heartbeat-node1 moves the services that prefer node1.
	HandOver = "heartbeat-"
	// Gives is the value of a [HandOver] attribute on the node that gives the services up.
	Gives = "gives"
	// Takes is the value of a [HandOver] attribute on the node that receives the services.
	Takes = "takes"
)

func (c *converter) failback() bool {
	for _, d := range c.config.all("nice_failback") {
		c.Warnf(d.at, "nice_failback is obsolete, and heartbeat 1 and 3 treat it differently: "+
			"set auto_failback to on or off instead")
	}
	d := c.config.last("auto_failback")
	choice := c.parseChoice(d, "legacy")
	if d.name == "" || choice == "legacy" {
		c.Warnf(d.at, "services will move back to their preferred node, because auto_failback is not set or is legacy: "+
			"set it to on or off")
		return true
	}
	return choice == on
}

// addPlacement adds location constraints for a service. One makes the service prefer its home node,
// which is the node that haresources lists for it. The other is a rule that lets hb_standby and
// hb_takeover move the service.
//
// The rule for hb_standby and hb_takeover only adds a positive score, which favors the node that receives the services.
// The node that gives the services up gets no negative score. A negative score would keep that node from taking the
// services back if its peer died.
//
// The rule tests a transient node attribute, so a handover lasts until a restart clears the attribute. With automatic
// failback, the rule matches every node on which the attribute is not [Gives]. The handover then lasts until the giving
// node restarts. Without automatic failback, the rule matches the node on which the attribute is [Takes]. The handover
// then lasts until the receiving node restarts.
func addPlacement(s *plan.Service, home string, failback bool) {
	handOver := plan.Location{Score: handOverScore, Attribute: HandOver + home, Why: "hb_standby and hb_takeover set this attribute"}
	if failback {
		s.Placement = "prefers node " + home + ", fails back"
		s.Meta.Set("resource-stickiness", 0, "auto_failback on: no stickiness, so the service returns to its preferred node")
		handOver.Operation, handOver.Value = "ne", Gives
	} else {
		s.Placement = "prefers node " + home + ", does not fail back"
		s.Meta.Set("resource-stickiness", stickiness,
			"auto_failback off: the service does not return to its preferred node, "+
				"but it still moves if another node can reach more ping nodes")
		handOver.Operation, handOver.Value = "eq", Takes
	}
	s.Locations = []plan.Location{{
		Score: homeScore,
		Node:  home,
		Why:   "the preferred node, which is the first word of the line in haresources",
	}, handOver}
}

// convertPingNodes adds an ocf:pacemaker:ping clone for each of heartbeat's ping nodes. It
// returns the location rules to add to every service.
func (c *converter) convertPingNodes(ipfail directive, deadping time.Duration) []plan.Location {
	var rules []plan.Location
	seen := map[string]bool{}
	add := func(d directive, name string, hosts ...string) {
		if !seen[name] {
			seen[name] = true
			rules = append(rules, c.ping(d, name, hosts, deadping))
		}
	}
	for _, d := range c.config.all("ping", "ping6", "ping_group") {
		switch {
		case d.name == "ping_group" && len(d.args) < 2:
			c.Errorf(d.at, "ping_group needs a name and at least one address")
		case ipfail.name == "" && !c.in.Ping:
			c.Warnf(d.at, "%s has no effect without ipfail (the same was true under heartbeat): "+
				"to move services when connectivity is lost, add `respawn hacluster ipfail` or use --ping", d.name)
		case d.name == "ping_group":
			add(d, d.args[0], d.args[1:]...)
		default:
			for _, host := range d.args {
				add(d, host, host)
			}
		}
	}
	switch {
	case ipfail.name != "" && len(rules) == 0:
		c.Warnf(ipfail.at, "ipfail has no effect without a ping or ping_group line")
	case len(rules) > maxPings:
		c.Errorf(c.config.last("ping", "ping6", "ping_group").at,
			"at most %d ping nodes are supported: combine some of them in a ping_group", maxPings)
	}
	return rules
}

func (c *converter) ping(d directive, name string, hosts []string, deadping time.Duration) plan.Location {
	for _, host := range hosts {
		if c.checkHost(d, host) && c.self >= 0 && len(c.resolve(host)) == 0 {
			c.Errorf(d.at, "ping node %q does not resolve: specify its address", host)
		}
	}
	const attempts = 2 // each ping attempt takes one second
	interval := max(deadping/4, time.Second).Truncate(time.Second)
	r := &plan.Resource{
		ID:          c.ID("ping", name),
		Class:       "ocf",
		Provider:    "pacemaker",
		Type:        "ping",
		Description: name,
		Why:         d.withLocation("a ping node"),
	}
	r.Params.Set("name", r.ID, "")
	r.Params.Set("host_list", strings.Join(hosts, " "), "")
	r.Params.Set("attempts", attempts, "")
	r.Params.Set("timeout", 1, "")
	// Delay the attribute change until every node has had time to notice a dead router.
	// Otherwise services would move to a node that simply has not pinged the router yet.
	round := interval + attempts*time.Second
	r.Params.Set("dampen", max(deadping-attempts*time.Second, round+time.Second),
		"this delay is deadping minus the duration of the ping attempts, extended if necessary so that every node can ping once")
	r.Watch(interval, time.Minute)
	c.Clones = append(c.Clones, r)
	return plan.Location{
		Score: pingScore, Attribute: r.ID, Operation: "gt", Value: "0",
		Why: d.withLocation("ipfail: services move to the node that can reach the most ping nodes; in a tie, " +
			"they stay where they are"),
	}
}
