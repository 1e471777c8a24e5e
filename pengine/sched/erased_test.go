// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
)

// scheduleWithActiveList is like [scheduleOnTwoNodes], but also sets the list of resources that node n1 reports as
// possibly active.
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

func TestRemovedResourceIsStoppedEvenIfNeverProbed(t *testing.T) {
	const listed = "gone/ocf/pacemaker/Dummy"
	for name, history := range map[string]string{
		"no history":      "",
		"pending probe":   "ran n1 gone monitor rc=193 status=-1",
		"pending monitor": "ran n1 gone monitor rc=193 status=-1 interval=10s",
		"pending stop":    "ran n1 gone stop rc=193 status=-1",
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

func TestPromotionWaitsForStopOfRemovedReplica(t *testing.T) {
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

func TestResourceWithOnlyNotifyHistoryIsStillProbed(t *testing.T) {
	const listed, notified = "p/ocf/pacemaker/Dummy", "ran n1 p notify"
	w := scheduleWithActiveList(t, "", listed, "option enable-startup-probes=false\nprimitive p\nlocation l p n2 100\n"+notified)
	w.checkOrder(t, "p_monitor_0@n1", "p_start_0@n2")
	if w = scheduleWithActiveList(t, "", listed, notified); w["p_stop_0@n1"] == nil {
		t.Errorf("the removed resource is not stopped in %v", w)
	}
}

func TestPossiblyActiveResourceWithObsoleteIDIsStopped(t *testing.T) {
	const unique = "clone c meta.globally-unique=true meta.clone-max=2\n  primitive p"
	for name, tc := range map[string]struct{ id, config, want string }{
		"surplus instance":            {"p:2", unique, "stop"},
		"primitive became a clone":    {"p", unique, "stop"},
		"clone became a primitive":    {"p:1", "primitive p", "stop"},
		"group has taken the ID":      {"p", "group p\n  primitive q", "stop"},
		"primitive moved to a bundle": {"p", oneReplica, "stop"},
		"unique instance":             {"p:1", unique, "monitor"},
		"anonymous instance":          {"p", "clone c\n  group g\n    primitive p", "monitor"},
		"container of a bundle":       {"b-podman-0", oneReplica, "monitor"},
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleWithActiveList(t, "", tc.id+"/ocf/pacemaker/Dummy", tc.config)
			var tasks []string
			for key := range w {
				if id, task, _ := strings.Cut(key, "_"); strings.HasPrefix(id, tc.id) && strings.HasSuffix(task, "_0@n1") {
					tasks = append(tasks, strings.TrimSuffix(task, "_0@n1"))
				}
			}
			if !slices.Contains(tasks, tc.want) || tc.want != "stop" && slices.Contains(tasks, "stop") {
				t.Errorf("the actions are %v, want a %s", tasks, tc.want)
			}
		})
	}
}

func TestPrerequisiteRunsUntilTheNodeOfAnUnprobedDependentIsFenced(t *testing.T) {
	const listed, after = "p/ocf/pacemaker/Dummy", stoppingBase + "order o base top\n"
	for name, tc := range map[string]struct{ list, text string }{
		"no history":     {listed, "group top\n  primitive p\n"},
		"pending probe":  {listed, "group top\n  primitive p\nran n1 p monitor rc=193 status=-1 target=7\n"},
		"clone instance": {listed, "clone top\n  primitive p\n"},
		"pending reload": {"", "group top\n  primitive p\nran n1 p monitor rc=193 status=-1 target=0\n"},
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleWithActiveList(t, "lost", tc.list, tc.text+after)
			w.checkOrder(t, "stonith-n1-reboot@n1", "base_stop_0@n2")
		})
	}
	t.Run("the dependent is not listed", func(t *testing.T) {
		w := scheduleWithActiveList(t, "lost", "q/ocf/pacemaker/Dummy", "primitive q\nprimitive top\n"+after)
		if w["base_stop_0@n2"] == nil || w.waits("base_stop_0@n2", "stonith-n1-reboot@n1", map[string]bool{}) {
			t.Errorf("the stop is missing or waits for the fencing in %v", w)
		}
	})
}
