// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/pengine/status"
)

// forceTimeout is the default timeout of an action that bypasses the cluster.
const forceTimeout = 20 * time.Second

// An agentCall is an action that runs directly, bypassing the cluster. It acts on a configured
// resource, or on an agent with parameters from the command line.
type agentCall struct {
	agents.Request

	rsc       string // the resource ID, or "" if only an agent is given
	class     string
	operation string // the operation name to display
}

// namesAgent reports whether the user gave --class, --provider or --agent, which select an agent
// instead of a configured resource.
func (o *options) namesAgent() bool { return o.class != "" || o.provider != "" || o.agent != "" }

// checkAgent rejects invalid combinations of --class, --provider, --agent and --option.
func (o *options) checkAgent() error {
	wrong := func(text string) error { return exit.Errorf(exit.Usage, "crm_resource: %s", text) }
	runs := o.verb == "validate" || strings.HasPrefix(o.verb, "force-")
	if _, err := strconv.Atoi(o.arg); err != nil && (o.verb == "validate" || o.verb == "force-check") {
		return wrong("Invalid check level setting: " + o.arg)
	}
	switch {
	case !o.namesAgent():
		if len(o.option) > 0 {
			return wrong("--option must be used with --validate and without -r")
		}
		return nil
	case o.resource != "":
		return wrong("--class, --agent, and --provider cannot be used with -r/--resource")
	case !runs:
		return wrong("--class, --agent, and --provider can only be used with --validate and --force-*")
	case o.class == "ocf" && (o.provider == "" || o.agent == ""):
		return wrong("--provider and --agent are required with --class=ocf")
	case o.class == "ocf":
		return nil
	case o.provider != "":
		return wrong("--provider is supported only with --class=ocf")
	case o.agent == "":
		return wrong("--agent is required with --class")
	case o.class == "":
		return wrong("--class is required with --agent")
	}
	return nil
}

// agentOfOptions builds an agentCall from --class, --provider, --agent and --option.
func (k *invocation) agentOfOptions() (agentCall, error) {
	params := map[string]string{}
	for _, o := range k.o.option {
		name, v, ok := strings.Cut(o, "=")
		if !ok || name == "" {
			return agentCall{}, exit.Errorf(exit.Usage, "crm_resource: Invalid option: --option %s is not name=value", o)
		}
		params[name] = v
	}
	return agentCall{class: k.o.class, Provider: k.o.provider, Type: k.o.agent, Params: params}, nil
}

// agentOfResource builds an agentCall from the agent and parameters of the configured resource.
func (k *invocation) agentOfResource() (agentCall, error) {
	r := k.r
	for r.Variant != status.Primitive && len(r.Children) == 1 {
		r = r.Children[0]
	}
	if r.Variant == status.Clone && len(r.Children) > 0 {
		r = r.Children[0]
	}
	if r.Variant != status.Primitive {
		return agentCall{}, exit.Errorf(exit.UnimplementFeature,
			"crm_resource: Cannot perform operation %s on a group or clone: name one of its primitives", k.o.verb)
	}
	params := maps.Clone(k.c.Params(r, nil))
	if params == nil {
		params = map[string]string{}
	}
	return agentCall{
		rsc: r.ID, class: document.Get(r.XML, "class"),
		Provider: document.Get(r.XML, "provider"), Type: document.Get(r.XML, "type"), Params: params,
	}, nil
}

// runAgentAction runs one action of an agent on this node, bypassing the cluster.
func (k *invocation) runAgentAction() error {
	prepare := k.agentOfResource
	if k.o.namesAgent() {
		prepare = k.agentOfOptions
	}
	a, err := prepare()
	if err != nil {
		return err
	}
	if a.Timeout, err = parseDuration("--timeout", k.o.timeout); err != nil {
		return err
	}
	return k.runPrepared(a)
}

// runPrepared runs the action that the command selects, with the agent, parameters and timeout of the given call.
func (k *invocation) runPrepared(a agentCall) error {
	a.operation = k.o.verb
	switch a.Action = strings.TrimPrefix(k.o.verb, "force-"); a.Action {
	case "check":
		a.Action = "monitor"
	case "validate":
		a.Action = "validate-all"
	}
	if _, err := strconv.ParseUint(k.o.arg, 10, 31); err == nil && k.o.arg != "0" {
		a.Params["OCF_CHECK_LEVEL"] = k.o.arg
	}
	for _, kv := range os.Environ() { // parameters may also be passed as OCF_RESKEY_* variables
		if name, v, _ := strings.Cut(kv, "="); k.o.namesAgent() && strings.HasPrefix(name, "OCF_RESKEY_") {
			if name = strings.TrimPrefix(name, "OCF_RESKEY_"); a.Params[name] == "" {
				a.Params[name] = v
			}
		}
	}
	maps.Copy(a.Params, k.o.overrides)
	err := k.runAgent(a)
	if a.rsc != "" && (a.Action == "start" || a.Action == "promote") {
		k.probeIfUnmanaged(a.rsc) // Even a failed action may have left the service running.
	}
	return err
}

// probeIfUnmanaged asks the cluster to probe a resource on this node, if the resource is unmanaged on this node.
// It is called after the user has started or promoted the resource by hand. The probe tells the cluster that the
// service is running, and which parameters the service uses. Without the probe, the cluster could start a second
// copy of the service when the resource becomes managed again.
func (k *invocation) probeIfUnmanaged(id string) {
	r := k.c.FindResource(id, status.MatchExact)
	isUnmanagedOn := func(n *status.Node) bool { return n != nil && (n.Maintenance || !r.Is(status.Managed)) }
	if cibsource.File(k.io) != "" || r == nil || !slices.ContainsFunc(k.c.Nodes, isUnmanagedOn) {
		return
	}
	err := k.withController(func(c crmd.Controller) error {
		ctx, cancel := context.WithTimeout(k.ctx, cleanupTimeout)
		defer cancel()
		self, err := c.Status(ctx)
		if err != nil || !isUnmanagedOn(k.c.FindNode(self.Node)) {
			return err
		}
		if len(k.o.overrides) > 0 {
			k.io.Errorf("crm_resource: warning: the parameters that you gave on the command line " +
				"are not known to the cluster; before the cluster manages the resource again, " +
				"stop the instance that you started or add the parameters to the configuration\n")
		}
		return c.Cleanup(ctx, crmd.CleanupRequest{Resource: status.StripInstance(id), Node: self.Node})
	})
	if err != nil {
		k.io.Errorf("crm_resource: warning: could not tell the cluster about this action; "+
			"run crm_resource --refresh -r %s before the cluster manages the resource again (%v)\n", status.StripInstance(id), err)
	}
}

func (k *invocation) runAgent(a agentCall) error {
	c, err := classes.Local(k.io.Paths).Class(a.class)
	if err != nil {
		return exit.Errorf(exit.NotInstalled, "crm_resource: %w", err)
	}
	if a.Timeout == 0 {
		a.Timeout = forceTimeout
	}
	ctx, cancel := context.WithTimeout(k.ctx, a.Timeout+time.Second)
	defer cancel()
	a.Instance = a.rsc
	if a.Instance == "" {
		a.Instance = "test"
	}
	res := c.Run(ctx, a.Request)
	k.showResult(a, res)
	if res.Exit == agents.OK {
		return nil
	}
	code := exit.Code(res.Exit)
	return exit.Errorf(code, "crm_resource: Error performing operation: %s", res.Exit)
}

// showResult shows the result of an agent action.
func (k *invocation) showResult(a agentCall, res agents.Result) {
	if k.o.as == "xml" {
		k.body = []*etree.Element{a.element(k.o.overrides, res)}
		return
	}
	what, agent := a.operation, a.class+":"+a.Type
	if a.Provider != "" {
		agent = a.class + ":" + a.Provider + ":" + a.Type
	}
	if a.rsc != "" {
		what += " for " + a.rsc
	}
	reason := ""
	if res.Reason != "" {
		reason = ": " + res.Reason
	}
	if res.Status != agents.StatusDone {
		k.io.Errorf("Operation %s (%s) could not be executed (%s%s)\n", what, agent, res.Status.String(), reason)
		return
	}
	k.io.Printf("Operation %s (%s) returned %d (%s%s)\n", what, agent, int(res.Exit), res.Exit.Word(), reason)
	if k.o.verbose > 0 {
		k.io.Printf("%s", res.Stdout)
		k.io.Errorf("%s", res.Stderr)
	}
}

func (a agentCall) element(overrides map[string]string, res agents.Result) *etree.Element {
	e := document.New("resource-agent-action", "action", a.operation, "class", a.class, "type", a.Type)
	if a.rsc != "" {
		document.Set(e, "rsc", a.rsc)
	}
	if a.Provider != "" {
		document.Set(e, "provider", a.Provider)
	}
	list := document.Add(e, "overrides")
	for name, v := range overrides { // any order: the overrides are independent
		o := document.Add(list, "override", "name", name, "value", v)
		if a.rsc != "" {
			document.Set(o, "rsc", a.rsc)
		}
	}
	st := document.Add(e, "agent-status", "code", strconv.Itoa(int(res.Exit)), "message", res.Exit.Word(),
		"execution_code", strconv.Itoa(int(res.Status)), "execution_message", res.Status.String())
	if res.Reason != "" {
		document.Set(st, "reason", res.Reason)
	}
	return e
}
