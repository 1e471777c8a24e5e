// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// The history of anonymous instances looks as if replicas-per-host were 1, which must not count as a change of that value.
func TestBundleWithAnonymousInstancesKeepsRunning(t *testing.T) {
	root := settledStack(t, `bundle box podman.image=i podman.replicas-per-host=2 network.ip-range-start=192.0.2.1
  primitive svc meta.globally-unique=false`)
	if root.FindElement("//lrm_resource[@type='Dummy']/lrm_rsc_op[@operation='start']") == nil {
		t.Fatal("the service has not started")
	}
	if steps := stackSteps(afterResults(t, root).Result.Graph); len(steps) > 0 {
		t.Errorf("the settled cluster runs %q", steps)
	}
}
