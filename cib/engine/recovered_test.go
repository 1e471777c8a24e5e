// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/messaging"
)

// This test checks that a replica that has recovered from a damaged cib.xml remains a non-voter after a restart. A
// non-voter does not count toward a majority of up-to-date replicas. The recovered replica must not count, because
// it might have lost writes. The test damages cib.xml, starts cibd, and stops cibd again before it has connected
// to messagingd.
func TestReplicaWithADamagedCIBDoesNotRegainItsVoteByRestarting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, log := filepath.Join(t.TempDir(), "cib"), &logBuffer{}
		e := start(t, cibtest.NewNet().Bus(1, "node1"), dir, log)
		for _, id := range []string{"a", "b", "c"} {
			if err := create(t.Context(), e, id); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * time.Second)
		}
		_ = e.Close()
		if err := os.WriteFile(filepath.Join(dir, "cib.xml"), []byte("<cib"), 0o600); err != nil {
			t.Fatal(err)
		}
		_ = start(t, unreachableBus{}, dir, log).Close()

		s, err := disk.Open(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, notes := s.Load(); len(notes) == 0 && strings.Contains(s.Mark().Base, `"voter":true`) {
			t.Errorf("the next process counts as a voter: %v", s.Mark())
		}
	})
}

// unreachableBus is a messaging layer that is not running.
type unreachableBus struct{ messaging.Bus }

func (unreachableBus) Join(context.Context, string) (messaging.Group, error) {
	return nil, os.ErrNotExist
}
