// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package haexporter

import (
	"math"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// addPacemaker adds the metrics of ha_cluster_exporter that are derived from the CIB.
func (s *scrape) addPacemaker(c *status.Cluster) {
	s.gauge("pacemaker_stonith_enabled", "Whether or not stonith is enabled", number(c.Options.FencingEnabled))
	s.gauge("pacemaker_maintenance_mode_enabled", "Whether or not cluster wide maintenance-mode is enabled",
		number(c.Options.Maintenance))
	if t, err := time.ParseInLocation(time.ANSIC, document.Get(c.Root, "cib-last-written"), time.Local); err == nil {
		s.metric(prometheus.CounterValue, "ha_cluster_pacemaker_config_last_change",
			"The timestamp of the last change of the cluster configuration",
			float64(t.Unix()), nil)
	}
	for _, n := range c.Nodes {
		s.addNode(n)
	}
	for _, r := range c.Resources {
		s.addResource(r, "", "")
	}
	s.addFailCounts(c)
	s.addLocations(c)
}

func (s *scrape) addNode(n *status.Node) {
	typ := "member"
	if n.Remote {
		typ = "remote"
	}
	for _, st := range []struct {
		name string
		on   bool
	}{
		{"online", n.Online},
		{"standby", n.Standby},
		{"standby_onfail", n.StandbyOnFail},
		{"maintenance", n.Maintenance},
		{"pending", n.Pending},
		{"unclean", n.Unclean},
		{"shutdown", n.Shutdown},
		{"expected_up", n.ExpectedUp},
		{"dc", n.IsDC},
	} {
		s.gauge("pacemaker_nodes", "The status of each node in the cluster; 1 means the node is in that status, 0 otherwise",
			number(st.on), "node", n.Name, "type", typ, "status", st.name)
	}
	for name, value := range n.Attrs {
		if !n.Online || s.isHidden(name) {
			continue
		}
		s.gauge("pacemaker_node_attributes", "The raw values of some common node attributes",
			1, "node", n.Name, "name", name, "value", value)
	}
}

// isHidden reports whether a node attribute is omitted from the metrics. An attribute is omitted if the
// configuration hides it. The internal attributes that crm_mon does not list are omitted too. This matches
// ha_cluster_exporter, which gets its data from crm_mon.
func (s *scrape) isHidden(name string) bool {
	for _, pattern := range s.hide {
		if ok, _ := path.Match(pattern, name); ok {
			return true
		}
	}
	switch name {
	case "standby", "shutdown", "terminate", "probe_complete":
		return true
	}
	return strings.HasPrefix(name, "#") || strings.HasPrefix(name, "fail-count-") || strings.HasPrefix(name, "last-failure-")
}

// addResource adds the metrics of r and all its descendants.
func (s *scrape) addResource(r *status.Resource, group, clone string) {
	switch r.Variant {
	case status.Group:
		group = r.XMLID()
	case status.Clone:
		clone = r.ID
	case status.Primitive:
		s.addPrimitive(r, group, clone)
		return
	}
	for _, k := range r.Children {
		s.addResource(k, group, clone)
	}
}

func (s *scrape) addPrimitive(r *status.Resource, group, clone string) {
	role := r.Role
	if role == status.RoleStarted && r.Top(false).Is(status.Promotable) {
		role = status.RoleUnpromoted
	}
	nodes := []string{""}
	if len(r.ActiveOn) > 0 {
		nodes = nil
		for _, n := range r.ActiveOn {
			nodes = append(nodes, n.Name)
		}
	}
	for _, node := range nodes {
		for _, st := range []struct {
			name string
			on   bool
		}{
			{"active", r.Active(true)},
			{"orphaned", r.Is(status.Removed)},
			{"blocked", r.Is(status.Blocked)},
			{"failed", r.Is(status.Failed)},
			{"failure_ignored", r.Is(status.IgnoreFailure)},
		} {
			s.gauge("pacemaker_resources",
				"The status of each resource in the cluster; 1 means the resource is in that status, 0 otherwise",
				number(st.on), "node", node, "resource", r.PrintableID(), "role", strings.ToLower(role.String()),
				"managed", strconv.FormatBool(r.Is(status.Managed)), "status", st.name, "agent", r.Agent(), "group", group,
				"clone", clone)
		}
	}
}

// addFailCounts adds the metrics for fail counts and migration thresholds. It adds them for each pair of node and
// resource that has operation history in the CIB.
func (s *scrape) addFailCounts(c *status.Cluster) {
	for state := range document.Children(document.Child(c.Root, "status"), "node_state") {
		n := c.FindNodeID(document.Get(state, "id"))
		if n == nil {
			continue
		}
		for e := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			r := c.FindResource(document.ID(e), status.MatchAnonBasename)
			if r == nil {
				continue
			}
			count, _ := c.FailCount(n, r, status.FailAll, nil)
			s.gauge("pacemaker_fail_count", "The Fail count number per node and resource id",
				scoreNumber(count), "node", n.Name, "resource", document.ID(e))
			s.gauge("pacemaker_migration_threshold", "The migration_threshold number per node and resource id",
				float64(r.MigrationThreshold), "node", n.Name, "resource", document.ID(e))
		}
	}
}

func (s *scrape) addLocations(c *status.Cluster) {
	for loc := range document.Children(document.At(c.Root, "configuration", "constraints"), "rsc_location") {
		score, ok := status.ParseScore(document.Get(loc, "score"), 0)
		if !ok {
			continue
		}
		s.gauge("pacemaker_location_constraints", "Resource location constraints. The value indicates the score.", scoreNumber(score),
			"constraint", document.ID(loc), "node", document.Get(loc, "node"), "resource", document.Get(loc, "rsc"),
			"role", document.Get(loc, "role"))
	}
}

func scoreNumber(s status.Score) float64 {
	switch {
	case s >= status.Infinity:
		return math.Inf(1)
	case s <= -status.Infinity:
		return math.Inf(-1)
	}
	return float64(s)
}
