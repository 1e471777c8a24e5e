// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// A stop must cancel a recurring monitor even if the monitor has not reported its first result.
func TestStoppingAResourceCancelsItsPendingMonitor(t *testing.T) {
	v := view.New(view.DefaultConfig(1, "node1", func() string { return "0ff25b6c-8ee4-4878-b36a-99f2d58b0d9f" }), step.Time{})
	l := newNode(v)
	op := func(action string, every time.Duration, id int) lrmd.Op {
		return lrmd.Op{
			Resource: "r0", Agent: lrmd.Agent{Class: "ocf", Provider: "pacemaker", Type: "Dummy"}, Action: action, Interval: every,
			Params: map[string]string{}, UserData: graph.Key{ActionID: id, TransitionID: -1, UUID: v.Cfg.NewID()}.String(),
		}
	}
	l.invokeOp(op("start", 0, 1))
	l.invokeOp(op("monitor", 10*time.Second, 2))
	l.invokeOp(op("monitor", 7*time.Second, 3))
	l.invokeOp(op("stop", 0, 4))
	var got []string
	for _, a := range v.Take() {
		switch a := a.(type) {
		case step.Execute:
			got = append(got, a.Op.Action)
		case step.CancelOp:
			got = append(got, fmt.Sprint("cancel ", a.Action, " ", a.Interval))
		}
	}
	want := []string{"start", "monitor", "monitor", "cancel monitor 10s", "cancel monitor 7s", "stop"}
	if !slices.Equal(got, want) {
		t.Errorf("the executor got the requests %q, want %q", got, want)
	}
}
