// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
)

// scheduleWithActiveList is like [scheduleOnTwoNodes], but the first node has listed active resources.
func scheduleWithActiveList(t *testing.T, firstNode, list, text string) waitingGraph {
	t.Helper()
	root, err := terse.CIB("option dc-version=2.1.5-quorate\nnode n2\nnode n1 " + firstNode +
		"\nprimitive f stonith:fence_x\nran n2 f start\nran n1 f monitor rc=7\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	document.Set(root.FindElement("//node_state[@uname='n1']/lrm"), activelist.Attr, list)
	res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return waitingGraphOf(res.Graph)
}

func TestResourceThatIsRemovedBeforeItsProbeIsStopped(t *testing.T) {
	const listed = "gone/ocf/pacemaker/Dummy"
	for name, history := range map[string]string{
		"no history":    "",
		"pending probe": "ran n1 gone monitor rc=193 status=-1",
		"pending stop":  "ran n1 gone stop rc=193 status=-1",
	} {
		t.Run(name, func(t *testing.T) {
			if w := scheduleWithActiveList(t, "", listed, history); w["gone_stop_0@n1"] == nil {
				t.Errorf("there is no stop in %v", w)
			}
		})
	}
	t.Run("it has stopped", func(t *testing.T) {
		scheduleWithActiveList(t, "", listed, "ran n1 gone stop").checkAbsent(t, "gone_stop")
	})
	t.Run("its node is down", func(t *testing.T) {
		w := scheduleWithActiveList(t, "offline", listed, "")
		w.checkAbsent(t, "gone_stop")
		w.checkAbsent(t, "stonith")
	})
}

func TestPromotionWaitsForRemovedUnprobedReplica(t *testing.T) {
	const (
		container  = "ran n1 b-podman-1 start\n"
		connection = "ran n1 b-1 start type=remote container=b-podman-1\n"
		listed     = "b-podman-1/ocf/heartbeat/podman b-1/ocf/pacemaker/remote/b-podman-1"
	)
	for name, edits := range map[string][]string{
		"the container has no history":      {container, ""},
		"the connection has none either":    {container, "", connection, ""},
		"another node holds the connection": {container, "", "ran n1 b-1", "ran n2 b-1"},
		"only the instance has no history":  {"ran n1 b-1", "ran n2 b-1"},
	} {
		t.Run(name, func(t *testing.T) {
			list := listed
			if edits[len(edits)-1] != "" {
				list, _, _ = strings.Cut(list, " ")
			}
			text := oneReplica + strings.NewReplacer(edits...).Replace(runningReplicas)
			scheduleWithActiveList(t, "", list, text).checkOrder(t, "b-podman-1_stop_0@n1", "p_promote_0@b-0")
		})
	}
}
