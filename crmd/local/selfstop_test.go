// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// orderedConfig is a configuration with the resources "fs", "log" and "app". A mandatory constraint orders "app"
// after "fs", and an optional constraint orders "app" after "log".
const orderedConfig = `<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes/><resources>
<template id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>
<primitive id="fs" template="dummy">
  <instance_attributes id="p"><nvpair id="p1" name="device" value="/dev/vdb"/></instance_attributes></primitive>
<primitive id="log" template="dummy"/>
<primitive id="app" template="dummy"><operations><op id="s" name="stop" interval="0" timeout="9s"/></operations></primitive>
</resources><constraints>
<rsc_order id="mandatory" first="fs" then="app"/><rsc_order id="optional" first="log" then="app" kind="Optional"/>
</constraints></configuration></cib>`

// runOperations acts as the node's executor, and returns the operations that it ran. The
// argument failing names a resource whose operations all fail.
func runOperations(l *Node, failing string) (ops []lrmd.Op, names []string) {
	for actions := l.Take(); len(actions) > 0; actions = l.Take() {
		for _, a := range actions {
			switch x := a.(type) {
			case step.Execute:
				ops, names = append(ops, x.Op), append(names, x.Op.Action+" "+x.Op.Resource)
				res := lrmd.Result{Op: x.Op, CallID: 10 + len(ops)}
				if x.Op.Resource == failing {
					res.ExitCode = 1
				}
				l.Answered(x.Token, res.CallID, nil)
				l.LRMResult(res)
			case step.Metadata:
				l.GotMetadata(x.Agent, "", errors.New("none"))
			}
		}
	}
	return ops, names
}

// This test checks which resources a node without quorum still stops after the stop of "app" has failed. The node
// must stop "log", which has only an optional ordering with "app". It must leave "fs" running because of the
// mandatory ordering, unless the stop of "app" has on-fail=ignore.
func TestNodeWithoutQuorumObeysOrderingAfterFailedStop(t *testing.T) {
	ignored := strings.Replace(orderedConfig, `timeout="9s"`, `on-fail="ignore"`, 1)
	for name, tc := range map[string]struct {
		config string
		want   []string
	}{
		"default":        {orderedConfig, []string{"stop app", "stop log"}},
		"on-fail=ignore": {ignored, []string{"stop app", "stop fs", "stop log"}},
	} {
		l := nodeRunning(t, tc.config, "fs", "log", "app")
		l.Now.Wall = time.Unix(1600000000, 0)
		l.QuorumLost()
		_, got := runOperations(l, "app")
		slices.Sort(got)
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: ran %q, want %q", name, got, tc.want)
		}
	}
}

func TestNodeWithoutDCAlsoStopsUnprobedResources(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	l.Now.Wall = time.Unix(1600000000, 0)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Strays: []string{"fs", "app", "deleted"}})
	l.OnHolds(hold.Update{Seal: "s", Holds: []hold.Hold{{Resource: "app"}, {Resource: "deleted"}, {Resource: "fs"}}})
	l.QuorumLost()
	ops, got := runOperations(l, "")
	if want := []string{"stop app", "stop fs"}; !slices.Equal(got, want) {
		t.Fatalf("ran %q, want %q", got, want)
	}
	if fs := ops[1]; fs.Params["device"] != "/dev/vdb" || fs.Agent.Type != "Dummy" {
		t.Errorf("fs is stopped by %+v", fs)
	}
}
