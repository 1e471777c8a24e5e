// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// This test checks the conditions under which the record of a failed stop gets the attribute
// known-active=false. The attribute means that the resource was never seen active on the node.
// It must be set only if the probe was inconclusive and no start was attempted.
func TestRecordOfAFailedStopShowsWhetherTheResourceWasEverActive(t *testing.T) {
	probe, start, stop := op("monitor", 0, "1:1:7:"+uuid), op("start", 0, "2:1:0:"+uuid), op("stop", 0, "3:1:0:"+uuid)
	monitor := op("monitor", 10*time.Second, "4:1:0:"+uuid)
	for name, tc := range map[string]struct {
		before []lrmd.Result
		marked bool
	}{
		"the probe failed":                        {[]lrmd.Result{result(probe, 1, 1, 0)}, true},
		"the probe timed out":                     {[]lrmd.Result{result(probe, 1, 0, lrmd.StatusTimeout)}, false},
		"the stop was announced":                  {[]lrmd.Result{result(probe, 1, 1, 0), Pending(stop, time.Unix(1, 0))}, true},
		"no probe is known":                       {nil, false},
		"the probe found it":                      {[]lrmd.Result{result(probe, 1, 0, 0)}, false},
		"the probe found it promoted":             {[]lrmd.Result{result(probe, 1, 8, 0)}, false},
		"the probe found it failed as promoted":   {[]lrmd.Result{result(probe, 1, 9, 0)}, false},
		"the probe found that it does not run":    {[]lrmd.Result{result(probe, 1, 7, 0)}, false},
		"it was started since":                    {[]lrmd.Result{result(probe, 1, 1, 0), result(start, 2, 0, 0)}, false},
		"a start was tried":                       {[]lrmd.Result{result(probe, 1, 1, 0), result(start, 2, 1, 0)}, false},
		"a start has begun":                       {[]lrmd.Result{result(probe, 1, 1, 0), Pending(start, time.Unix(1, 0))}, false},
		"it was monitored since the probe failed": {[]lrmd.Result{result(probe, 1, 1, 0), result(monitor, 2, 0, 0)}, false},
	} {
		n := NewNode("1", "node1")
		for _, r := range tc.before {
			n.Add(r, OriginUpdate, nil)
		}
		for _, e := range n.Add(result(stop, 9, 1, 0), OriginUpdate, nil) {
			if marked := document.Get(e, "known-active") == "false"; marked != tc.marked {
				t.Errorf("%s: %s marked %v", name, document.ID(e), marked)
			}
		}
	}
}

// This test checks that a refresh does not hide the fact that a resource was started. The resource is started and
// then refreshed. After the refresh, both the probe and the stop fail. The resource must still count as active.
func TestStartedResourceCountsAsActiveAfterRefresh(t *testing.T) {
	n := NewNode("1", "node1")
	n.Add(result(op("start", 0, "1:1:0:"+uuid), 1, 0, 0), OriginUpdate, nil)
	n.Forget("web")
	n.Add(result(op("monitor", 0, "1:2:7:"+uuid), 2, 1, 0), OriginUpdate, nil)
	n.Add(result(op("stop", 0, "1:3:0:"+uuid), 3, 1, 0), OriginUpdate, nil)
	if !n.Resource("web").Active() {
		t.Error("the resource counts as never active")
	}
}

// This test checks that a resource does not count as stopped if its probe could not run.
func TestResourceMayBeRunningAfterFailedProbe(t *testing.T) {
	probe, stop := op("monitor", 0, "1:1:7:"+uuid), op("stop", 0, "3:1:0:"+uuid)
	for name, tc := range map[string]struct {
		results []lrmd.Result
		runs    bool
	}{
		"it runs":                     {[]lrmd.Result{result(probe, 1, 0, 0)}, true},
		"promoted and failed":         {[]lrmd.Result{result(probe, 1, 9, 0)}, true},
		"degraded":                    {[]lrmd.Result{result(probe, 1, 190, 0)}, true},
		"it does not run":             {[]lrmd.Result{result(probe, 1, 7, 0)}, false},
		"not installed":               {[]lrmd.Result{result(probe, 1, 5, 0)}, false},
		"no agent":                    {[]lrmd.Result{result(probe, 1, 5, lrmd.StatusNotInstalled)}, false},
		"an error":                    {[]lrmd.Result{result(probe, 1, 1, 0)}, true},
		"timed out":                   {[]lrmd.Result{result(probe, 1, 1, lrmd.StatusTimeout)}, true},
		"could not be run":            {[]lrmd.Result{result(probe, 1, 1, lrmd.StatusError)}, true},
		"has not ended":               {[]lrmd.Result{Pending(probe, time.Unix(1, 0))}, false},
		"probe and stop both fail":    {[]lrmd.Result{result(probe, 1, 1, 0), result(stop, 2, 1, 0)}, false},
		"it runs, and the stop fails": {[]lrmd.Result{result(probe, 1, 0, 0), result(stop, 2, 1, 0)}, true},
	} {
		n := NewNode("1", "node1")
		for _, r := range tc.results {
			n.Add(r, OriginUpdate, nil)
		}
		if got := n.Resource("web").Active(); got != tc.runs {
			t.Errorf("%s: active %v", name, got)
		}
	}
}
