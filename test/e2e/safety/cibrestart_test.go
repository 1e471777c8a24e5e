// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestServiceSurvivesCIBOutageOnTheLastNode(t *testing.T) {
	t.Parallel()
	for _, outage := range []time.Duration{40 * time.Second, 65 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			c := newCluster(t, 2)
			c.startWithSeparateDaemon(1, "cibd")
			c.start(2)
			c.awaitOnline(1, 2)
			c.run(1, "attrd_updater -n connected -U 1")
			c.loadConfig(1, fenceDevice+service+"\nlocation net svc rule -inf: not_defined connected")
			c.awaitService(1)
			c.stop(2)
			c.awaitIdle(1)
			c.signal(1, "cibd", syscall.SIGTERM)
			lab.For(t, outage, "the service runs during the outage", c.runsOn(1))
			c.startDaemons(1, "cibd")
			lab.For(t, 20*time.Second, "the service runs after the outage", c.runsOn(1))
		})
	}
}
