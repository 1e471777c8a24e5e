// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agenttest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/pengine/status"
)

const monitorInterval = 10 * time.Second

var (
	probe = step{"monitor", "as a probe", agents.NotRunning}
	start = step{action: "start"}
	stop  = step{action: "stop"}
)

func (t *testRun) testResourceAgent(ctx context.Context) error {
	t.call, t.defaultTimeout = t.callResource, status.DefaultTimeoutMS*time.Millisecond
	id, err := t.findDuplicate(ctx)
	switch {
	case cibsource.Code(err) == exit.Disconnect:
		t.printLine("skip", "cluster", "cibd is not running here; make sure that no other node runs this service")
	case err != nil:
		return exit.Errorf(exit.Unsafe, "cannot check whether the cluster already runs this service: %s", cibsource.Words(err))
	case id != "":
		return exit.Errorf(exit.Unsafe, "the cluster already runs this service as %s, "+
			"so the test would start it twice: run crm resource stop %[1]s, or test with other parameters", id)
	}
	found := t.runStep(ctx, probe)
	if start.passed(found) || (step{want: agents.RunningPromoted}).passed(found) {
		return exit.Errorf(exit.Unsafe,
			"%s reports that the service is already running, and the test would stop it: stop the service first, "+
				"or fix the agent's monitor action", t.spec)
	}
	if !t.checkResult(probe, found) || t.agent.Class == "ocf" && !t.validate(ctx) {
		return nil
	}
	t.runSteps(ctx, step{action: "stop", when: "when stopped"})
	started := t.runSteps(ctx, start, step{action: "monitor"})
	if started {
		t.testWhileRunning(ctx)
	}
	if t.shutDown(ctx, stop) && started && t.forceTimeout(ctx, start, func() { t.runStep(context.WithoutCancel(ctx), stop) }) {
		t.shutDown(ctx, step{action: "stop", when: "after the timeout"})
	}
	return nil
}

// validate runs the validate-all action whether or not the metadata lists it. Many agents
// list the action without implementing it, or implement it without listing it.
func (t *testRun) validate(ctx context.Context) bool {
	s := step{action: "validate-all"}
	r := t.runStep(ctx, s)
	if r.Exit == agents.Unimplemented {
		t.printLine("skip", s.action, "the agent does not support this action")
		return true
	}
	return t.checkResult(s, r)
}

// shutDown stops the tested resource, even if the user has interrupted the test.
func (t *testRun) shutDown(ctx context.Context, s step) bool {
	ok := t.runSteps(context.WithoutCancel(ctx), s, probe)
	if !ok {
		t.io.Errorf("%s may still be running: check the service and stop it manually\n", t.spec)
	}
	return ok
}

func (t *testRun) testWhileRunning(ctx context.Context) {
	t.runSteps(ctx, step{action: "start", when: "when started"})
	if t.agent.Class != "ocf" {
		return
	}
	reload := cmp.Or(t.meta.ReloadAction(), "reload")
	t.runIfAdvertised(ctx, step{action: reload}, step{action: "monitor", when: "after " + reload})
	if t.promotable {
		t.runIfAdvertised(ctx, step{action: "notify"})
		t.runSteps(ctx, step{action: "promote"}, step{"monitor", "when promoted", agents.RunningPromoted},
			step{action: "promote", when: "when promoted"})
		t.runSteps(ctx, step{action: "demote"}, step{action: "monitor", when: "after demote"}, step{action: "demote", when: "when demoted"})
	} else if t.meta.Supports("promote") {
		t.printLine("skip", "promote, demote", "--promotable tests them")
	}
}

func (t *testRun) callResource(ctx context.Context, s step, limit time.Duration) agents.Result {
	req := agents.Request{Provider: t.agent.Provider, Type: t.agent.Type, Instance: t.name, Action: s.action, Timeout: limit}
	if s.action == "monitor" && s != probe {
		req.Interval = monitorInterval
	}
	req.Params = map[string]string{
		"crm_feature_set":   document.FeatureSet,
		"CRM_meta_timeout":  strconv.FormatInt(limit.Milliseconds(), 10),
		"CRM_meta_interval": strconv.FormatInt(req.Interval.Milliseconds(), 10),
	}
	if t.promotable {
		for name, value := range map[string]string{
			"promotable": "true", "globally_unique": "false", "clone": "0", "clone_max": "2", "clone_node_max": "1",
			"promoted_max": "1", "promoted_node_max": "1", "master_max": "1", "master_node_max": "1",
			"notify": "true", "notify_type": "post", "notify_operation": "start",
		} {
			req.Params["CRM_meta_"+name] = value
		}
	}
	maps.Copy(req.Params, t.params)
	return t.class.Run(ctx, req)
}

// findDuplicate looks for a running cluster resource that the agent test could interfere with. It returns the
// resource's ID, or "" if there is no such resource. The resource must use the agent under test. It must also match the
// test resource in one of three ways: the same name, the same value for every parameter, or the same value for a
// parameter that must be unique.
func (t *testRun) findDuplicate(ctx context.Context) (string, error) {
	root, err := cibsource.Load(ctx, t.io)
	if err != nil {
		return "", err
	}
	c, err := status.Unpack(root, status.Settings{Now: time.Now()})
	if err != nil {
		return "", err
	}
	for _, n := range c.Nodes {
		for _, r := range n.Running {
			if document.Get(r.XML, "type") == t.agent.Type && (r.XMLID() == t.name || t.overlaps(c.Params(r, n))) {
				return r.XMLID(), nil
			}
		}
	}
	return "", nil
}

func (t *testRun) overlaps(params map[string]string) bool {
	return maps.Equal(params, t.params) || slices.ContainsFunc(t.meta.Parameters, func(p metadata.Parameter) bool {
		// Treat the "device" parameter as unique. The Filesystem agent does not mark it as
		// unique, but mounting a device twice corrupts the file system.
		return (p.Unique || p.Name == "device") && params[p.Name] != "" && params[p.Name] == t.params[p.Name]
	})
}
