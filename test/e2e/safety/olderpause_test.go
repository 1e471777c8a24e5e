// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
)

// This test checks that a lost CIB write is reported and can be restored. The write is lost in a merge with a node
// of an older release.
//
// Node2 runs only messagingd. All processes of node3 are paused. Node1 acknowledges a write with quorum, and is
// then upgraded in maintenance mode. When node3 resumes, its outdated CIB wins the merge. That is a known
// limitation (see docs/design/cib.md). The status must report the loss, and "cib restore" must bring the write
// back.
func TestCIBChangeOverwrittenByOlderReleaseCanBeRestored(t *testing.T) {
	old, present := releasePrograms(t), currentPrograms(t)
	upperDaemons := strings.TrimPrefix(allDaemons, "messagingd,")
	c := newCluster(t, 3, "token: 3000")
	c.bin = old
	c.start(1)
	c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
	c.startDaemons(2, "messagingd")
	c.startDaemons(2, upperDaemons)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, strings.TrimSpace(fenceDevice)+" pcmk_delay_base=10m")
	c.awaitIdle(1)
	c.signal(2, upperDaemons, syscall.SIGTERM)
	c.awaitOnline(1, 3)
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.awaitIdle(1)

	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
	c.awaitOutput(1, "crm_mon -1", "partition with quorum")
	c.run(1, "crm_attribute -n migration-limit -v 7")
	c.stop(1)
	c.startFrom(present, 1)
	c.awaitOutput(1, "crm_mon -1", "partition with quorum")

	c.signalProcesses(3, "", syscall.SIGCONT)
	c.awaitOnline(1, 3)
	c.bin = present
	c.awaitOutput(1, "crm_mon -1", "quorate cib restore 1")
	c.run(1, "cib restore 1")
	c.awaitOutput(3, "cibadmin -Q -o crm_config", "migration-limit")
}
