// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
)

// restartDuringSilence isolates node 3 and then restarts node 2. The restart begins a negotiation, which excludes node
// 3 after the consensus timeout of 12 s. Node 3 still has 8 s of its tolerance left at that time.
func (l *patientLab) restartDuringSilence() messaging.Evidence {
	l.isolateNode3()
	evidence := l.awaitSilence()
	<-time.After(time.Second) // simulated time, here and below
	// Lab.Kill would replace the filter, and let a heartbeat of node 3 through.
	l.Hub.SetDrop(func(_, _ netip.Addr) bool { return true })
	l.Stop(2)
	l.isolateNode3()
	l.Start(2)
	return evidence
}

// Without fencing, the survivors start a lost node's resources on the assumption that it has noticed its isolation.
func TestEarlyNegotiationWaitsUntilSilentNodeHasLostQuorum(t *testing.T) {
	withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
		began := time.Now()
		l.restartDuringSilence()
		l.Await(1, true, 1, 2)
		if took := time.Since(began); took > 23*time.Second {
			t.Errorf("the removal took %s", took)
		}
		<-time.After(300 * time.Millisecond) // the two sides count from different heartbeats
		if l.Nodes[3].View().Quorate {
			t.Errorf("after %s, the survivors use their new ring while the isolated node still has quorum", time.Since(began))
		}
	})
}

func TestWaitAfterEarlyNegotiationEndsWithTheSilence(t *testing.T) {
	t.Run("evidence", func(t *testing.T) {
		withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
			evidence := l.restartDuringSilence()
			<-time.After(14 * time.Second)
			l.report(evidence, nil)
			if took := l.Await(1, true, 1, 2); took > time.Second {
				t.Errorf("the removal took %s", took)
			}
			l.wantLog("node=3 name=node3 evidence=power_off", 1)
		})
	})
	t.Run("return", func(t *testing.T) {
		withPatientLab(t, nil, func(t *testing.T, l *patientLab) {
			l.restartDuringSilence()
			<-time.After(14 * time.Second)
			l.Hub.SetDrop(nil)
			if took := l.Await(2, true, 1, 2, 3); took > 3*time.Second {
				t.Errorf("the ring formed after %s", took)
			}
		})
	})
}
