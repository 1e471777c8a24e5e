// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd/records"
)

// This file holds the entry points for other front ends, such as the crm shell. Each function prints what the
// corresponding command of crm_resource prints, and returns the tool's error instead of printing it.

// A Report is something that [Show] can print.
type Report int

// These are the reports.
const (
	List        Report = iota // all resources with their state
	Location                  // the nodes on which a resource runs
	Definition                // the XML of a resource
	Constraints               // the constraints of a resource
	Operations                // the current operations
	Reasons                   // why resources are not running
	Explanation               // the scheduler's explanation of a resource's placement
)

var reportVerbs = map[Report]string{
	List:        "list",
	Location:    "locate",
	Definition:  "query-xml",
	Constraints: "constraints",
	Operations:  "list-operations",
	Reasons:     "why",
	Explanation: "explain",
}

// A Selection names the resource and the node that a command acts on. Either name may be empty if the command allows
// that.
type Selection struct{ Resource, Node string }

// call runs the command that o selects. If run is not nil, it replaces the step of the command that interprets the
// command line.
func call(ctx context.Context, io *cli.IO, o *options, run func(*invocation) error) error {
	v, ok := verbs[o.verb]
	if !ok {
		return exit.Errorf(exit.Usage, "crm_resource: unknown command %q", o.verb)
	}
	if run != nil {
		v.run = run
	}
	k := &invocation{o: o, io: io, ctx: ctx}
	return k.do(v)
}

// Show prints a report. Unlike crm_resource, it masks the secrets in a resource's definition.
func Show(ctx context.Context, io *cli.IO, r Report, s Selection) error {
	var run func(*invocation) error
	if r == Definition {
		run = func(k *invocation) error {
			k.r.XML = document.Clone(k.r.XML)
			records.Mask(k.r.XML)
			return k.queryXML()
		}
	}
	return call(ctx, io, &options{verb: reportVerbs[r], resource: s.Resource, node: s.Node}, run)
}

func attributeOptions(verb, id string, a resource.Attribute) *options {
	return &options{
		verb:          verb,
		resource:      id,
		attributeKind: a.Kind,
		arg:           a.Name,
		set:           a.Set,
		id:            a.ID,
		force:         a.Exact,
		recursive:     a.Dependents,
	}
}

// ShowAttribute prints the value of a resource's attribute.
func ShowAttribute(ctx context.Context, io *cli.IO, id string, a resource.Attribute) error {
	return call(ctx, io, attributeOptions("get-parameter", id, a), nil)
}

// SetAttribute sets an attribute of a resource.
func SetAttribute(ctx context.Context, io *cli.IO, id string, a resource.Attribute, value string) error {
	o := attributeOptions("set-parameter", id, a)
	o.value = value
	return call(ctx, io, o, nil)
}

// DeleteAttribute deletes an attribute of a resource.
func DeleteAttribute(ctx context.Context, io *cli.IO, id string, a resource.Attribute) error {
	return call(ctx, io, attributeOptions("delete-parameter", id, a), nil)
}

// Cleanup clears the failures or the operation history of the selected resources.
func Cleanup(ctx context.Context, io *cli.IO, s Selection, o resource.CleanupOptions) error {
	return call(ctx, io, &options{verb: "cleanup", resource: s.Resource, node: s.Node},
		func(k *invocation) error { return k.runCleanup(o) })
}

// Restart restarts a resource and waits until it runs again.
func Restart(ctx context.Context, io *cli.IO, s Selection) error {
	return call(ctx, io, &options{verb: "restart", resource: s.Resource, node: s.Node}, nil)
}

// Wait waits until the cluster is idle. After the timeout, it returns an error that lists the pending actions.
func Wait(ctx context.Context, io *cli.IO, timeout time.Duration) error {
	return call(ctx, io, &options{verb: "wait"}, func(k *invocation) error { return k.waitUpTo(timeout) })
}

// RunAction runs an action of a resource's agent on this node, bypassing the cluster, and prints the agent's output.
// The action is start, stop, monitor, promote, demote or validate-all. The error carries the agent's exit code.
func RunAction(ctx context.Context, io *cli.IO, id, action string, timeout time.Duration) error {
	verb := cmp.Or(map[string]string{"monitor": "force-check", "validate-all": "validate"}[action], "force-"+action)
	return call(ctx, io, &options{verb: verb, resource: id, verbose: 1}, func(k *invocation) error {
		a, err := k.agentOfResource()
		if err != nil {
			return err
		}
		a.Timeout = timeout
		return k.runPrepared(a)
	})
}

// An Agent names a resource agent. Only the class ocf has providers.
type Agent struct{ Class, Provider, Type string }

// Validate asks an agent to validate parameters.
func Validate(ctx context.Context, io *cli.IO, a Agent, params map[string]string) error {
	o := &options{verb: "validate", arg: "0", class: a.Class, provider: a.Provider, agent: a.Type}
	if err := o.checkAgent(); err != nil {
		return err
	}
	own := map[string]string{}
	maps.Copy(own, params)
	return call(ctx, io, o, func(k *invocation) error {
		return k.runPrepared(agentCall{class: a.Class, Provider: a.Provider, Type: a.Type, Params: own})
	})
}
