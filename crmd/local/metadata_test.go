// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

var upgradedAgent = strings.Replace(reloadingAgent, "<parameters>", `<parameters><parameter name="port"/>`, 1)

func answerMetadata(l *Node, text string) {
	for _, a := range l.Take() {
		if m, ok := a.(step.Metadata); ok {
			l.GotMetadata(m.Agent, text, nil)
		}
	}
}

func TestNewMetadataIsUsedAfterAgentUpgrade(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	for i, text := range []string{reloadingAgent, upgradedAgent} {
		l.Now.Mono += metadataInterval
		start := opOfFS("start", i+1, 0)
		l.recordPending(start)
		l.LRMResult(lrmd.Result{Op: start, CallID: i + 1})
		answerMetadata(l, text)
	}
	if got := document.Get(l.history.Resource("fs").Last(), "op-force-restart"); !strings.Contains(got, " port ") {
		t.Errorf("the parameters that need a restart are %q", got)
	}
}

func TestReloadWaitsForFreshAgentMetadata(t *testing.T) {
	nothing := func(*Node) {}
	for title, c := range map[string]struct {
		metadata  string
		meanwhile func(*Node)
		runs      bool
	}{
		"same agent":    {reloadingAgent, nothing, true},
		"new parameter": {upgradedAgent, nothing, false},
		"no reloads":    {strings.ReplaceAll(reloadingAgent, `"reload-agent"`, `"notify"`), nothing, false},
		"new DC":        {reloadingAgent, func(l *Node) { l.DC.Node++ }, false},
		"failure":       {reloadingAgent, func(l *Node) { l.LRMResult(lrmd.Result{Op: opOfFS("asyncmon", 3, 0), ExitCode: 1}) }, false},
		"stop":          {reloadingAgent, func(l *Node) { orderAction(l, "stop", "fs") }, false},
	} {
		l, start := joinedNode(t, orderedConfig), opOfFS("start", 1, 0)
		l.Quorum.Quorate = true
		l.recordPending(start)
		l.GotMetadata(start.Agent, reloadingAgent, nil)
		l.LRMResult(lrmd.Result{Op: start, CallID: 1})
		deliverOrder(l, &wire.Invoke{To: l.Cfg.Self, Key: opOfFS("reload-agent", 2, 0).UserData, Action: graph.Action{
			Kind: graph.RscOp, Operation: "reload-agent", OnNode: l.name,
			Primitive:  &graph.Primitive{ID: "fs", Class: start.Agent.Class, Provider: start.Agent.Provider, Type: start.Agent.Type},
			Attributes: []graph.Attr{{Name: "port", Value: "8080"}},
		}})
		if len(takeRequests(l)) > 0 {
			t.Errorf("%s: the reload did not wait for the metadata", title)
		}
		c.meanwhile(l)
		l.GotMetadata(start.Agent, c.metadata, nil)
		if got := len(takeRequests(l)) > 0; got != c.runs {
			t.Errorf("%s: the reload runs: %t, want %t", title, got, c.runs)
		}
	}
}
