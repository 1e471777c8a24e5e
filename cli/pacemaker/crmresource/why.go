// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// showWhy implements --why. It shows which resources are running, and why the
// others are not.
func (k *invocation) showWhy() error {
	if k.o.as == "xml" {
		k.body = []*etree.Element{k.whyXML()}
		return nil
	}
	explainer := sync.OnceValues(func() (*explain.Explainer, error) {
		return explain.New(sched.Input{CIB: k.root, Now: k.c.Now, TransitionID: 1})
	})
	switch {
	case k.r != nil && k.n != nil:
		k.whyOn(k.r, explainer)
	case k.n != nil:
		for r := range k.primitives() {
			if slices.Contains(r.ActiveOn, k.n) {
				k.printLine("Resource %s is running on host %s", r.ID, k.n.Name)
			}
		}
	case k.r != nil:
		k.whyNot(k.r, explainer)
	default:
		for _, r := range k.c.Resources {
			k.whyNot(r, explainer)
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

// whyOn prints whether a resource runs on the selected node, and lists the causes if it does not.
func (k *invocation) whyOn(r *status.Resource, explainer func() (*explain.Explainer, error)) {
	if slices.Contains(r.Nodes(false), k.n) {
		k.printLine("Resource %s is running on host %s", r.ID, k.n.Name)
		return
	}
	k.printLine("Resource %s is not running on host %s", r.ID, k.n.Name)
	var a *explain.Answer
	e, err := explainer()
	if err == nil {
		a, err = e.Ask(explain.Question{Resource: r.ID, Node: k.n.Name})
	}
	if err != nil {
		k.printLine("The cause is unknown: %s", err)
		return
	}
	for _, c := range a.MergedCauses() {
		k.printLine("Cause: %s", c.Text)
	}
}

// whyNot prints whether a resource runs. If the resource does not provide its service, it adds the root cause.
func (k *invocation) whyNot(r *status.Resource, explainer func() (*explain.Explainer, error)) {
	if r.Active(false) {
		k.printLine("Resource %s is running", r.ID)
	} else {
		k.printLine("Resource %s is not running", r.ID)
		if k.printSettings(r) {
			return
		}
	}
	var d explain.Diagnosis
	e, err := explainer()
	if err == nil {
		d, err = e.Diagnose(r.ID)
	}
	switch {
	case err != nil && !r.Active(false):
		k.printLine("The cause is unknown: %s", err)
	case err == nil && d.Condition != explain.Running:
		k.printLine("Cause: %s", d.Cause)
		k.printLine("Next: %s", d.Command)
	}
}

// printSettings prints the resource's own settings that keep the cluster from starting it, and reports whether there
// are any.
func (k *invocation) printSettings(r *status.Resource) (found bool) {
	for p := r; p != nil && !found; p = p.Parent {
		if found = status.ParseRole(p.Meta["target-role"]) == status.RoleStopped; found {
			k.printLine("Configuration specifies '%s' should remain stopped", p.ID)
		}
	}
	if !r.Is(status.Managed) && !r.Is(status.Blocked) {
		k.printLine("Configuration specifies '%s' should not be managed", r.ID)
		return true
	}
	return found
}
