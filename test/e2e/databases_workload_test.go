// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	queryTimeout    = 5 * time.Second
	writePause      = 50 * time.Millisecond
	rolePause       = 200 * time.Millisecond
	recordsPerPhase = 30 // how many records must be acknowledged between two steps of a test
)

// A databaseWorkload writes numbered records to a database, and meanwhile asks every server whether it is a primary.
type databaseWorkload struct {
	c      *cluster
	recipe databaseRecipe
	stop   func() // ends both loops and waits for them

	mu           sync.Mutex
	acknowledged []int           // guarded by mu
	lastWrite    time.Time       // when the latest record was acknowledged; guarded by mu
	longestPause time.Duration   // the longest time between two records in the current phase; guarded by mu
	primaries    map[string]bool // the nodes that were ever seen as a primary; guarded by mu
	splits       []string        // the sightings of two primaries; guarded by mu
}

// clientNode returns the node on which the database's client runs. No recipe cuts its power.
func (c *cluster) clientNode() *lab.Node { return c.Node(3) }

// query runs a database client on a node. The client is allowed to fail.
func (c *cluster) query(n *lab.Node, argv ...string) lab.Result {
	ctx, cancel := context.WithTimeout(c.t.Context(), queryTimeout)
	defer cancel()
	return n.Exec(ctx, argv...)
}

func (c *cluster) startWorkload(r databaseRecipe) *databaseWorkload {
	w := &databaseWorkload{c: c, recipe: r, lastWrite: time.Now(), primaries: map[string]bool{}}
	ctx, cancel := context.WithCancel(c.t.Context())
	var loops sync.WaitGroup
	repeat := func(pause time.Duration, step func(n int)) {
		for n := 1; ctx.Err() == nil; n++ {
			step(n)
			<-time.After(pause)
		}
	}
	loops.Go(func() { repeat(writePause, w.write) })
	loops.Go(func() { repeat(rolePause, func(int) { w.sampleRoles() }) })
	w.stop = func() {
		cancel()
		loops.Wait()
	}
	c.t.Cleanup(w.stop)
	return w
}

func (w *databaseWorkload) write(n int) {
	if !w.recipe.write(w.c, n) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.acknowledged = append(w.acknowledged, n)
	w.longestPause = max(w.longestPause, time.Since(w.lastWrite))
	w.lastWrite = time.Now()
}

// sampleRoles looks for two primaries that omit each other from their peers. The servers answer one after the other, so
// an orderly handover could look like such a pair. The pair counts only if the first server confirms its answer after
// the second server has answered.
func (w *databaseWorkload) sampleRoles() {
	excludes := func(peers []*lab.Node, n *lab.Node) bool { return peers != nil && !slices.Contains(peers, n) }
	answers := map[*lab.Node][]*lab.Node{}
	for _, second := range w.c.members() {
		peers := w.recipe.peers(w.c, second)
		if peers == nil {
			continue
		}
		var splits []string
		for first, earlier := range answers {
			if excludes(earlier, second) && excludes(peers, first) && excludes(w.recipe.peers(w.c, first), second) {
				splits = append(splits, fmt.Sprintf("%s and %s at %s", first.Name, second.Name, time.Now().Format(time.StampMilli)))
			}
		}
		answers[second] = peers
		w.mu.Lock()
		w.primaries[second.Name] = true
		w.splits = append(w.splits, splits...)
		w.mu.Unlock()
	}
}

func (w *databaseWorkload) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acknowledged)
}

// awaitRecords waits until the database has acknowledged another recordsPerPhase records.
func (w *databaseWorkload) awaitRecords(phase string) {
	w.c.t.Helper()
	want := w.count() + recordsPerPhase
	lab.Until(w.c.t, pageTimeout, "writes "+phase, func() error {
		if got := w.count(); got < want {
			return fmt.Errorf("%d records are acknowledged, want %d", got, want)
		}
		return nil
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.c.t.Logf("%s: %d records, longest pause %.1f s", phase, len(w.acknowledged), w.longestPause.Seconds())
	w.longestPause = 0
}

// checkRecords checks that every node has every acknowledged record. The workload must have been stopped.
func (w *databaseWorkload) checkRecords() {
	w.c.t.Helper()
	for _, n := range w.c.members() {
		lab.Until(w.c.t, settleTimeout, n.Name+" has every acknowledged record", func() error {
			r := w.c.query(n, w.recipe.list...)
			if r.Code != 0 {
				return r.Err()
			}
			stored := strings.Fields(r.Stdout)
			missing := slices.DeleteFunc(slices.Clone(w.acknowledged), func(record int) bool {
				return slices.Contains(stored, strconv.Itoa(record))
			})
			if len(missing) > 0 {
				return fmt.Errorf("%d of %d records are missing: %v", len(missing), len(w.acknowledged), missing)
			}
			return nil
		})
	}
	w.c.t.Logf("all nodes have all %d acknowledged records", len(w.acknowledged))
}

// checkPrimaries checks that there were never two primaries. The workload must have been stopped.
func (w *databaseWorkload) checkPrimaries() {
	w.c.t.Helper()
	if len(w.splits) > 0 {
		w.c.t.Errorf("there were two primaries: %s", strings.Join(w.splits, "; "))
	}
	if len(w.primaries) < 2 {
		w.c.t.Errorf("the query for a server's role does not work: it found only the primaries %v", w.primaries)
	}
}
