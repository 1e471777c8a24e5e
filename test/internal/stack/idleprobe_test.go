// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// This test checks that a recovery does not wait for a probe whose result cannot be recorded. The CIB daemon on
// node3, which runs no resources, dies while node3 is probing the resource web. Then web crashes on node1. The
// cluster must begin to start web within 30 s after the CIB daemon died, even if an unrelated resource is
// unmanaged.
func TestRecoveryDoesNotWaitForProbeOnNodeWithoutCIBDaemon(t *testing.T) {
	for name, isManaged := range map[string]bool{"control": true, "unmanaged": false} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3
				resource name=web prefer=node1 monitor=3s
				resource name=app prefer=node1
				ban resource=app node=node3
				write
				refresh resource=web
				kill node=node3 daemon=cibd for=10m on=probe after=1s
				crash-service resource=web after=5s
				write after=300s`)
			if err != nil {
				t.Fatal(err)
			}
			var trace strings.Builder
			w := newWorld(s, &trace)
			w.begin()
			runUntil := func(isDone func() bool) {
				for w.failure == nil && !w.finished && !isDone() {
					w.advance()
				}
			}
			runUntil(func() bool { return w.script.next == 2 })
			l := s[0].withArg("resource", "app")
			w.configure(l, "", w.pickResource(l).attribute("meta_attributes", "meta", "is-managed", fmt.Sprint(isManaged)))
			runUntil(func() bool { return w.script.next == 4 })
			outageAt := w.now
			trace.Reset()
			runUntil(func() bool { return strings.Contains(trace.String(), "agent: start of web begins") })
			if took := w.now - outageAt; w.failure != nil || took > 30*time.Second {
				t.Errorf("web starts %v after the outage began (failure: %v)", took.Round(time.Second), w.failure)
			}
		})
	}
}
