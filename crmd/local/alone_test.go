// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/devices"
	"github.com/quorate/quorate/crmd/guard"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
)

const quorumLossConfig = `<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="%s"/>
<nvpair id="o2" name="no-quorum-policy" value="%s"/></cluster_property_set></crm_config><nodes/><resources>
<group id="g"><primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><operations><op id="fss" name="stop" interval="0" timeout="5 minutes"/></operations></primitive>
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/></group>
<primitive id="free" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="fm"><nvpair id="fm1" name="is-managed" value="No"/></meta_attributes></primitive>
<clone id="c"><meta_attributes id="cm"><nvpair id="cm1" name="requires" value="nothing"/></meta_attributes><primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/></clone>
</resources></configuration></cib>`

// nodeRunning returns a node on which the given resources were started in the given order.
func nodeRunning(t *testing.T, cib string, resources ...string) *Node {
	t.Helper()
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "0ff25b6c-8ee4-4878-b36a-99f2d58b0d9f" }), step.Time{})
	root, err := document.Parse([]byte(cib))
	if err != nil {
		t.Fatal(err)
	}
	v.Root = root
	v.ReadOptions()
	v.Peers.Get(2).Name = "node2" // absent, so it may be in another partition
	l := newNode(v)
	for i, r := range resources {
		l.LRMResult(lrmd.Result{Op: lrmd.Op{
			Resource: r, Agent: lrmd.Agent{Class: "ocf", Provider: "pacemaker", Type: "Dummy"}, Action: "start",
			Params: map[string]string{}, UserData: fmt.Sprintf("%d:1:0:0ff25b6c-8ee4-4878-b36a-99f2d58b0d9f", i),
		}, CallID: i + 1})
	}
	v.Take()
	return l
}

// This test checks that a duplicate stop result does not start the next stop early. A node that has lost quorum
// stops its resources one at a time, in reverse start order. If the node is also the DC, the DC's transition stops
// the same resources, so a resource can have two stop results. Here, the second result for "web" arrives while
// "ip" is stopping, and must not start the stop of "fs".
func TestDuplicateStopResultDoesNotStopTheNextResourceEarly(t *testing.T) {
	l := nodeRunning(t, fmt.Sprintf(quorumLossConfig, "false", "stop"), "fs", "ip", "web")
	next := func() (x step.Execute) {
		t.Helper()
		for _, a := range l.Take() {
			if e, ok := a.(step.Execute); ok {
				if x.Op.Resource != "" {
					t.Fatalf("%s is stopped in parallel with %s", e.Op.Resource, x.Op.Resource)
				}
				x = e
			}
		}
		return x
	}
	end := func(op lrmd.Op, call int) { l.LRMResult(lrmd.Result{Op: op, CallID: call}) }
	l.QuorumLost()
	web := next()
	l.Answered(web.Token, 10, nil)
	l.GotMetadata(web.Op.Agent, "", errors.New("none"))
	planned := web.Op
	planned.UserData = "3:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f"
	end(web.Op, 10)
	ip := next()
	l.Answered(ip.Token, 12, nil)
	end(planned, 11)
	if x := next(); x.Op.Resource != "" {
		t.Errorf("%s is stopped while %s is being stopped", x.Op.Resource, ip.Op.Resource)
	}
	end(ip.Op, 12)
	if x := next(); x.Op.Resource != "fs" {
		t.Errorf("the stop after ip is of %q, want fs", x.Op.Resource)
	}
}

// runStops acts as the node's executor, and returns the requested operations
// with their timeouts.
func runStops(l *Node) []string {
	var list []string
	for actions := l.Take(); len(actions) > 0; actions = l.Take() {
		for _, a := range actions {
			switch x := a.(type) {
			case step.Execute:
				list = append(list, x.Op.Action+" "+x.Op.Resource+" "+x.Op.Timeout.String())
				l.Answered(x.Token, 10+len(list), nil)
				l.LRMResult(lrmd.Result{Op: x.Op, CallID: 10 + len(list)})
			case step.Metadata:
				l.GotMetadata(x.Agent, "", errors.New("none"))
			}
		}
	}
	return list
}

func TestLosingQuorumStopsResourcesIfFencingIsDisabled(t *testing.T) {
	for _, tc := range []struct {
		fencing, policy string
		want            []string
	}{
		{"Off", "stop", []string{"stop ip " + time.Minute.String(), "stop fs " + (5 * time.Minute).String()}},
		{"true", "stop", nil}, // the other nodes wait for the fencing
		{"false", "ignore", nil},
		{"false", "freeze", nil},
	} {
		l := nodeRunning(t, fmt.Sprintf(quorumLossConfig, tc.fencing, tc.policy), "fs", "free", "dlm:0", "ip")
		l.QuorumLost()
		if got := runStops(l); !slices.Equal(got, tc.want) {
			t.Errorf("stonith-enabled=%s no-quorum-policy=%s: %q, want %q", tc.fencing, tc.policy, got, tc.want)
		}
	}
}

// This test checks that a controller waits for the executor's snapshot before it leaves the cluster. A controller
// that is told to shut down right after a restart does not know yet which resources are running on its node.
func TestShutdownWaitsForExecutorSnapshot(t *testing.T) {
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "0ff25b6c-8ee4-4878-b36a-99f2d58b0d9f" }), step.Time{})
	root, err := document.Parse([]byte(quorumLossConfig))
	if err != nil {
		t.Fatal(err)
	}
	v.Root = root
	l := newNode(v)
	l.Now.Wall = time.Unix(1600000000, 0)
	l.Shutdown(7)
	for _, a := range v.Take() {
		if _, leaves := a.(step.LeaveGroup); leaves {
			t.Fatal("the node left before it had the executor's snapshot")
		}
	}
	ip := lrmd.Op{
		Resource: "ip", Agent: lrmd.Agent{Class: "ocf", Provider: "heartbeat", Type: "IPaddr2"}, Action: "start",
		UserData: "1:1:0:0ff25b6c-8ee4-4878-b36a-99f2d58b0d9f",
	}
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: []lrmd.Result{{Op: ip, CallID: 3}}})
	l.Timer(timerAlone) // no DC appears in time
	if got, want := runStops(l), []string{"stop ip 20s"}; !slices.Equal(got, want) || !l.Left() {
		t.Errorf("%q, want %q; left %v", got, want, l.Left())
	}
	// If the executor never answers, the node leaves without the executor's snapshot.
	l = newNode(view.New(v.Cfg, step.Time{}))
	l.Shutdown(7)
	l.Timer(timerAlone)
	if !l.Left() {
		t.Error("the node keeps waiting for an executor that does not answer")
	}
}

func newNode(v *view.Cluster) *Node {
	g := guard.New(v)
	return New(v, g, devices.New(v, g))
}

// deliverOrder delivers an order from the node's DC.
func deliverOrder(l *Node, m *wire.Invoke) {
	sender := l.Peers.Get(l.DC.Node)
	sender.Member = l.DC
	l.OnInvoke(sender, m, false)
}
