// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

func (c *checker) checkServices(in sched.Input, cluster *status.Cluster) {
	in.Trace = true
	plan, err := sched.Schedule(in)
	var e *explain.Explainer
	if err == nil {
		e, err = explain.New(in)
	}
	if err != nil {
		c.add(Unknown, Unchecked, nil, "the services were not checked, because the scheduler failed: %v", err).next("crm_verify -LV")
		return
	}
	for _, text := range plan.Blocks {
		c.add(Critical, Blocked, nil, "%s", text).next("crm_mon -1")
	}
	c.checkOutages(e, cluster)
	var unmanaged []string
	for _, top := range cluster.Resources {
		for _, r := range primitives(top) {
			if len(r.ActiveOn) > 1 && r.MigrationTarget == nil && r.HandedTo == nil && !c.has(Duplicate, r.XMLID()) {
				c.add(Critical, Duplicate, []string{r.XMLID()}, "%s is active on %s at once", r.ID, list(nodeNames(r.ActiveOn))).
					next("crm resource why", r.XMLID())
			}
			isInMaintenance := cluster.Options.Maintenance || slices.ContainsFunc(r.ActiveOn, func(n *status.Node) bool { return n.Maintenance })
			if !r.Is(status.Managed) && !r.Is(status.Blocked) && !isInMaintenance && !slices.Contains(unmanaged, top.ID) {
				unmanaged = append(unmanaged, top.ID)
			}
		}
	}
	if len(unmanaged) > 0 {
		c.add(Warning, Maintenance, unmanaged, "%s not managed and will not be recovered", subject(unmanaged, "is", "are")).
			next("crm resource why", unmanaged[0])
	}
	c.checkFailures(cluster, exclusions(plan))
}

func primitives(r *status.Resource) []*status.Resource {
	if r.Variant == status.Primitive {
		return []*status.Resource{r}
	}
	var all []*status.Resource
	for _, child := range r.Children {
		all = append(all, primitives(child)...)
	}
	return all
}

func nodeNames(nodes []*status.Node) []string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return names
}

// checkOutages reports the services that should run and do not.
func (c *checker) checkOutages(e *explain.Explainer, cluster *status.Cluster) {
	var down groups[explain.Diagnosis]
	var stranded []string
	for _, top := range cluster.Resources {
		d, err := e.Diagnose(top.ID)
		if err != nil || top.Is(status.Removed) || d.Condition != explain.Down && d.Condition != explain.Starting {
			continue
		}
		switch {
		case c.lacksQuorum():
			stranded = append(stranded, top.ID)
		case isFailedFenceDevice(cluster, top):
			// Fence agents rarely say that a login has failed, although that is the usual cause.
			c.add(Critical, FenceDevice, []string{top.ID}, "the fence device %s does not work, so check its address, user name and "+
				"password: %s", top.ID, d.Cause).next("crm configure show", top.ID)
		default:
			down.add(d, top.ID)
		}
		for _, r := range primitives(top) {
			c.explained[r.XMLID()] = true
		}
	}
	if len(stranded) > 0 {
		// An administrator who believed that these services are down might start a second copy.
		c.add(Critical, ServiceDown, stranded, "%s cannot run in this partition, but may be running on the absent nodes; "+
			"do not start anything by hand", list(stranded))
	}
	for d, ids := range down.all {
		state := " down"
		if d.Condition == explain.Starting {
			state = " not running yet"
		}
		f := c.add(Critical, ServiceDown, ids, "%s%s: %s", subject(ids, "is", "are"), state, d.Cause).next(d.Command)
		f.referToAgentLog(slices.DeleteFunc(slices.Clone(cluster.Failed), func(op *status.FailedOp) bool {
			return op.Rsc == nil || op.Task != "start" || !slices.Contains(ids, op.Rsc.Top(true).ID)
		}))
	}
}

// referToAgentLog makes reading the agent's log the next step if an OCF agent has failed without giving a reason. Many
// agents only log the reason, and the name of their exit code, such as "Not installed" for a syntax error, can mislead.
func (f *Finding) referToAgentLog(failed []*status.FailedOp) {
	if len(failed) == 0 || slices.ContainsFunc(failed, func(op *status.FailedOp) bool { return op.Reason != "" }) {
		return
	}
	op := failed[0]
	agent := strings.Split(op.Rsc.Agent(), ":")
	if agent[0] != "ocf" || op.Status != status.ExecDone && op.Status != status.ExecError {
		return
	}
	f.Text += "; the agent gave no reason, so read its log and fix the cause"
	if f.Command != "" {
		f.Text += " before you run " + f.Command
	}
	// The OCF shell library logs under the tag TYPE(ID), and lrmd logs what an agent prints.
	f.next("journalctl -e -t lrmd -t", agent[len(agent)-1]+"("+op.Rsc.XMLID()+")").On = op.Node.Name
}

// showsMissingSoftware reports whether a failure means that an agent or its software is not installed. Only a probe
// counts if the agent has run, because agents return the same code from a start if their configuration file is invalid.
func showsMissingSoftware(f *status.FailedOp) bool {
	isProbe := f.Task == "monitor" && f.IntervalMS == 0
	return f.Exit == status.ExitNotInstalled && (isProbe || f.Status == status.ExecNotInstalled)
}

func isFailedFenceDevice(cluster *status.Cluster, top *status.Resource) bool {
	return slices.ContainsFunc(cluster.Failed, func(f *status.FailedOp) bool {
		return f.Rsc != nil && f.Rsc.Is(status.FenceDevice) && f.Rsc.Top(true) == top && f.Exit != status.ExitNotInstalled
	})
}

// checkFailures reports the failed operations and missing agents of the resources that have not been reported as down.
func (c *checker) checkFailures(cluster *status.Cluster, isExcluded func(r *status.Resource, node string) bool) {
	type failure struct{ resource, task, reason string }
	var failures groups[failure]
	ops := map[failure][]*status.FailedOp{}
	var missing groups[string] // by resource
	agents := map[string]string{}
	// It is normal for a node to lack the software of a resource that may not run there.
	lacks := func(r *status.Resource, node string) {
		if !c.explained[r.XMLID()] && !slices.Contains(missing.subjects[r.XMLID()], node) && !isExcluded(r, node) {
			agents[r.XMLID()] = r.Agent()
			missing.add(r.XMLID(), node)
		}
	}
	for _, f := range cluster.Failed {
		switch {
		case f.Rsc == nil || c.explained[f.Rsc.XMLID()]:
		case showsMissingSoftware(f):
			lacks(f.Rsc, f.Node.Name)
		case cluster.FailedProbe(f.Rsc, f.Node.Name) != f || !isExcluded(f.Rsc, f.Node.Name):
			key := failure{f.Rsc.XMLID(), f.Task, cmp.Or(f.Reason, f.Exit.Word())}
			failures.add(key, f.Node.Name)
			ops[key] = append(ops[key], f)
		}
	}
	for _, top := range cluster.Resources {
		for _, r := range primitives(top) {
			for _, m := range c.Machines {
				if slices.Contains(m.MissingAgents, r.Agent()) && !r.InBundle() {
					lacks(r, m.Node)
				}
			}
		}
	}
	for id, nodes := range missing.all {
		c.add(Warning, AgentMissing, []string{id}, "%s cannot run on %s until you install the agent %s and the software that it needs",
			id, list(nodes), agents[id]).next("crm resource refresh", id)
	}
	for f, nodes := range failures.all {
		c.add(Warning, Failure, []string{f.resource}, "the %s operation of %s failed on %s: %s",
			f.task, f.resource, list(nodes), f.reason).next("crm resource cleanup", f.resource).referToAgentLog(ops[f])
	}
}

// exclusions returns a function that reports whether location constraints keep a resource away from a node. A
// constraint on one member of a group counts for the whole group.
func exclusions(plan *sched.Result) func(r *status.Resource, node string) bool {
	type place struct{ top, node string }
	banned, named := map[place]bool{}, map[place]bool{}
	for _, t := range plan.Trace() {
		for _, p := range t.Places {
			key := place{t.Resource.Top(true).ID, p.Node}
			for _, step := range p.Steps {
				named[key] = named[key] || step.Kind == sched.CauseLocation
				banned[key] = banned[key] || step.Kind == sched.CauseLocation && step.Score <= -status.Infinity
			}
		}
	}
	return func(r *status.Resource, node string) bool {
		key := place{r.Top(true).ID, node}
		return banned[key] || !named[key] && (!plan.Cluster.Options.SymmetricCluster || r.Is(status.ExclusiveProbes))
	}
}
