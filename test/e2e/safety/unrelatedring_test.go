// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that an unrelated membership change does not confirm a manually requested fencing. The fence
// device reports success without switching node3 off, so node3 stays in the ring. While stonith_admin waits for
// the result, the administrator starts node4. The new ring must not be taken as proof that node3 has left, so
// stonith_admin must fail. In the control case, node4 stays stopped.
func TestIneffectiveManualFencingFailsEvenIfAnotherNodeJoins(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 4, "token: 3000")
		c.start(1, 2, 4)
		c.startWithSeparateDaemon(3, "crmd")
		c.awaitOnline(1, 2, 3, 4)
		c.loadConfig(1, fenceDevice+service+preferNode3)
		c.awaitService(3)
		c.awaitIdle(1)
		c.stop(4)
		c.awaitIdle(1)
		answer := make(chan error, 1)
		go func() {
			out, err := c.try(1, "stonith_admin --fence node3")
			t.Log(out)
			answer <- err
		}()
		for began := time.Now(); c.fencings() == 0 && time.Since(began) < limit; {
			c.pause(100 * time.Millisecond)
		}
		if faulty {
			c.start(4)
		}
		err := <-answer
		t.Log(c.try(1, "corosync-quorumtool -s"))
		if err == nil {
			t.Errorf("the client was told of a success, but node3 was not switched off; the service runs on %v", c.activeNodes())
		}
	})
}
