// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/messaging"
)

// A loggingCluster has three replicas, each with its own directory.
type loggingCluster struct {
	t       *testing.T
	net     *cibtest.Net
	dirs    [3]string
	engines [3]*Engine
}

func newLoggingCluster(t *testing.T) *loggingCluster {
	t.Helper()
	c := &loggingCluster{t: t, net: cibtest.NewNet()}
	for i := range c.dirs {
		c.dirs[i] = t.TempDir()
		c.start(i)
	}
	return c
}

func (c *loggingCluster) start(i int) {
	c.engines[i] = start(c.t, c.net.Bus(messaging.NodeID(i+1), fmt.Sprint("node", i+1)), c.dirs[i], nil)
	time.Sleep(3 * time.Second)
}

func (c *loggingCluster) create(ids ...string) {
	c.t.Helper()
	for _, id := range ids {
		if err := create(c.t.Context(), c.engines[0], id); err != nil {
			c.t.Fatal(err)
		}
	}
	time.Sleep(3 * time.Second)
}

// lastCreated reads one node's change log, and returns the resources that were created by the latest change.
func (c *loggingCluster) lastCreated(i int) (ids []string, err error) {
	now := c.engines[i].current.Load()
	version := now.version
	version.NumUpdates = 0
	before, after, err := history.Around(now.root, disk.Changes(c.dirs[i]), version)
	if err != nil {
		return nil, err
	}
	for p := range document.All(after, "primitive") {
		if document.ByID(before, "primitive", document.ID(p)) == nil {
			ids = append(ids, document.ID(p))
		}
	}
	return ids, nil
}

func (c *loggingCluster) wantLastCreated(i int, id string) {
	c.t.Helper()
	if ids, err := c.lastCreated(i); err != nil || !slices.Equal(ids, []string{id}) {
		c.t.Errorf("on node%d, the latest change created %v (%v), want %s", i+1, ids, err, id)
	}
}

func TestLatestChangeCanBeUndoneAfterMembershipChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLoggingCluster(t)
		c.create("a", "b")
		c.wantLastCreated(0, "b")
		_ = c.engines[2].Close()
		if _, err := c.engines[0].Do(t.Context(), cib.Request{Op: cib.OpModify, Data: []byte(`<cib dc-uuid="1"/>`)}); err != nil {
			t.Fatal(err)
		}
		c.start(2)
		for i := range c.engines {
			c.wantLastCreated(i, "b")
		}
	})
}

func TestRejoinedNodeCannotUndoMissedChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLoggingCluster(t)
		c.create("a")
		_ = c.engines[2].Close()
		c.create("b", "c")
		c.start(2)
		c.wantLastCreated(0, "c")
		if ids, err := c.lastCreated(2); !errors.Is(err, history.ErrUnknown) {
			t.Errorf("on the node that was away, the latest change created %v (%v)", ids, err)
		}
		c.create("d")
		c.wantLastCreated(2, "d")
	})
}
