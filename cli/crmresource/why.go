// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/status"
)

// showWhy implements --why. It shows which resources are running, and why the
// others are not.
func (k *invocation) showWhy() error {
	if k.o.as == "xml" {
		k.body = []*etree.Element{k.whyXML()}
		return nil
	}
	switch {
	case k.r != nil && k.n != nil:
		k.whyOn(k.r)
	case k.n != nil:
		for r := range k.primitives() {
			if slices.Contains(r.ActiveOn, k.n) {
				k.printLine("Resource %s is running on host %s", r.ID, k.n.Name)
			}
		}
	case k.r != nil:
		k.whyNot(k.r)
	default:
		for _, r := range k.c.Resources {
			k.whyNot(r)
		}
	}
	return nil
}

// whyXML returns the XML form of --why: where resources run, and which settings prevent them from
// running.
func (k *invocation) whyXML() *etree.Element {
	reason := document.New("reason")
	resource := func(list *etree.Element, r *status.Resource) {
		e := document.Add(list, "resource", "id", r.ID, "running", strconv.FormatBool(r.Active(false)))
		if k.n != nil {
			document.Set(e, "host", k.n.Name)
		}
		e.AddChild(k.checkElement(r))
	}
	switch {
	case k.r != nil && k.n != nil:
		if slices.Contains(k.r.Nodes(false), k.n) {
			document.Set(reason, "running_on", k.n.Name)
		}
		reason.AddChild(k.checkElement(k.r))
	case k.r != nil:
		document.Set(reason, "running", strconv.FormatBool(k.r.Active(false)))
		reason.AddChild(k.checkElement(k.r))
	default:
		list := document.Add(reason, "resources")
		for _, r := range k.c.Resources {
			if k.n == nil {
				resource(list, r)
			}
		}
		for r := range k.primitives() {
			if k.n != nil && slices.Contains(r.ActiveOn, k.n) {
				resource(list, r)
			}
		}
	}
	return reason
}

// checkElement returns the <check> element of the XML output. Its attributes say what keeps the
// resource from running or being promoted.
func (k *invocation) checkElement(r *status.Resource) *etree.Element {
	e := document.New("check", "id", r.Top(false).ID)
	switch role := status.ParseRole(r.Meta["target-role"]); {
	case role == status.RoleStopped:
		document.Set(e, "remain_stopped", "true")
	case role == status.RoleUnpromoted && r.Top(false).Is(status.Promotable):
		document.Set(e, "promotable", "false")
	}
	if managed, set := r.Meta["is-managed"]; set && !value.True(managed) {
		document.Set(e, "unmanaged", "true")
	}
	if r.LockNode != nil {
		document.Set(e, "locked-to", r.LockNode.Name)
	}
	if k.isUnhealthy(k.n) {
		document.Set(e, "unhealthy", "true")
	}
	return e
}

// isUnhealthy reports whether a node's health score is so low that the node cannot run resources. If n is nil,
// isUnhealthy reports whether all nodes are unhealthy.
func (k *invocation) isUnhealthy(n *status.Node) bool {
	if n != nil {
		return k.c.HealthScore(n, 0) <= -status.Infinity
	}
	return len(k.c.Nodes) > 0 && !slices.ContainsFunc(k.c.Nodes, func(n *status.Node) bool { return !k.isUnhealthy(n) })
}

// printLine prints a line, escaping any control characters in names from the configuration.
func (k *invocation) printLine(format string, args ...any) {
	k.io.Printf("%s\n", quote.Line(fmt.Sprintf(format, args...)))
}

func (k *invocation) whyOn(r *status.Resource) {
	if slices.Contains(r.Nodes(false), k.n) {
		k.printLine("Resource %s is running on host %s", r.ID, k.n.Name)
		return
	}
	k.printLine("Resource %s is not running on host %s", r.ID, k.n.Name)
	for _, reason := range k.nodeReasons(r, k.n) {
		k.printLine("%s", reason)
	}
}

func (k *invocation) whyNot(r *status.Resource) {
	if r.Active(false) {
		k.printLine("Resource %s is running", r.ID)
		return
	}
	k.printLine("Resource %s is not running", r.ID)
	for _, reason := range k.reasons(r) {
		k.printLine("%s", reason)
	}
}

// reasons returns the causes that prevent a resource from running on any node, such as
// target-role=Stopped. It uses only information from the CIB.
func (k *invocation) reasons(r *status.Resource) []string {
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	for p := r; p != nil; p = p.Parent {
		if status.ParseRole(p.Meta["target-role"]) == status.RoleStopped {
			add("Configuration specifies '%s' should remain stopped", p.ID)
			break
		}
	}
	if !r.Is(status.Managed) {
		add("Configuration specifies '%s' should not be managed", r.ID)
	}
	if k.c.Options.StopAll {
		add("Cluster option stop-all-resources keeps every resource stopped")
	}
	if !k.c.Quorate && k.c.Options.NoQuorum != status.NoQuorumIgnore {
		add("The partition has no quorum, and no-quorum-policy is not set to ignore")
	}
	if unclean := k.unclean(); unclean != "" && k.c.Options.FencingEnabled {
		add("Node %s is unclean and has not been fenced", unclean)
	}
	if r.Is(status.Blocked) {
		add("Resource %s is blocked by a failure", r.ID)
	}
	for _, n := range k.c.Nodes {
		out = append(out, k.nodeReasons(r, n)...)
	}
	return slices.Compact(out)
}

func (k *invocation) unclean() string {
	for _, n := range k.c.Nodes {
		if n.Unclean {
			return n.Name
		}
	}
	return ""
}

// nodeReasons returns the reasons why a resource cannot run on a node.
func (k *invocation) nodeReasons(r *status.Resource, n *status.Node) []string {
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	switch {
	case !n.Online:
		add("Node %s is offline", n.Name)
	case n.Standby:
		add("Node %s is in standby", n.Name)
	}
	for _, p := range primitivesOf(r) {
		count, last := k.c.FailCount(n, p, status.FailEffective, nil)
		if count > 0 && p.MigrationThreshold > 0 && count >= p.MigrationThreshold {
			how := ""
			if cmd := (explain.Edit{Kind: explain.CleanUp, Resource: p.XMLID()}).Command(); cmd != "" {
				how = ": clean it up with " + cmd
			}
			add("Resource %s has failed %s times on node %s (last at %s)%s", p.ID, count, n.Name, last.Format("15:04:05"), how)
		}
	}
	for _, f := range k.c.Failed {
		if f.Node == n && f.Rsc != nil && f.Rsc.Top(false) == r.Top(false) {
			reason := f.Reason
			if reason == "" {
				reason = f.Exit.String()
			}
			add("Operation %s of %s failed on node %s: %s", f.Task, f.Rsc.ID, n.Name, reason)
		}
	}
	for _, b := range k.applicableBans(r) {
		if b.Node == n {
			add("Constraint %s keeps %s off node %s", b.ID, b.Resource, n.Name)
		}
	}
	return out
}
