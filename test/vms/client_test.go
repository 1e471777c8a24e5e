// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package vms

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/vm"
)

const (
	recordInterval = 500 * time.Millisecond
	retryInterval  = 2 * time.Second
	// batch is the number of records that show that a service works.
	batch = 20
)

// writeRecord returns a script that writes a record and syncs it. A record is one sector that holds its own number.
// Records are numbered from 1, and the number gives the position. The operands are those of dd.
func writeRecord(number int, operands string) string {
	return fmt.Sprintf(`printf '%%511d\n' %d | dd status=none bs=512 iflag=fullblock conv=notrunc,fsync seek=%d %s`,
		number, number-1, operands)
}

// A client writes one record after another in the background.
type client struct {
	d    *drill
	stop func() // ends the writing, after the current attempt

	mu           sync.Mutex  // guards the fields below
	acknowledged []*vm.Node  // the node through which each record was written
	times        []time.Time // when each record was acknowledged
	lastError    error
	failures     int
}

// startClient starts a client that tries the nodes in turn, and stays with a node while writes succeed there.
func (d *drill) startClient(script func(number int) string, nodes ...*vm.Node) *client {
	writing, cancel := context.WithCancel(d.ctx)
	attempt, abort := context.WithCancel(d.ctx)
	var writer sync.WaitGroup
	c := &client{d: d, stop: func() { cancel(); writer.Wait() }}
	d.t.Cleanup(func() { abort(); c.stop() })
	writer.Go(func() {
		for number, turn := 1, 0; writing.Err() == nil; {
			n := nodes[turn%len(nodes)]
			_, err := n.Run(attempt, stepTimeout, script(number))
			c.note(n, err)
			pause := recordInterval
			if err == nil {
				number++
			} else {
				turn, pause = turn+1, retryInterval
			}
			select {
			case <-writing.Done():
			case <-time.After(pause):
			}
		}
	})
	return c
}

// startFileClient starts a client that writes to a file system on whichever node has it mounted. The file is in a
// subdirectory, so that a write fails on a node that has only the empty mount point.
func (d *drill) startFileClient(holder *vm.Node, mountPoint string) (c *client, file string) {
	d.t.Helper()
	file = mountPoint + "/client/records"
	d.run(holder, fmt.Sprintf("cd %s; mountpoint .; mkdir client; touch %s; sync -f .", mountPoint, file))
	c = d.startClient(func(number int) string { return writeRecord(number, "of="+file) }, d.Nodes...)
	c.awaitWrites(holder)
	return c, file
}

func (c *client) note(n *vm.Node, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.lastError = err
		c.failures++
		return
	}
	c.acknowledged = append(c.acknowledged, n)
	c.times = append(c.times, time.Now())
}

// A pause is the time between two acknowledgments.
type pause struct{ from, to time.Time }

func (p pause) length() time.Duration { return p.to.Sub(p.from) }

// longestPause returns the longest of the pauses that ended after the given time.
func (c *client) longestPause(since time.Time) (longest pause) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := 1; i < len(c.times); i++ {
		if p := (pause{c.times[i-1], c.times[i]}); p.to.After(since) && p.length() > longest.length() {
			longest = p
		}
	}
	return longest
}

// forgetErrors makes wantNoErrors ignore the writes that have failed so far.
func (c *client) forgetErrors() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failures, c.lastError = 0, nil
}

// awaitWrites waits until a further batch of records has been written through the node.
func (c *client) awaitWrites(n *vm.Node) {
	c.d.t.Helper()
	c.mu.Lock()
	before := len(c.acknowledged)
	c.mu.Unlock()
	var total int
	c.d.until(func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		total = len(c.acknowledged)
		if total < before+batch || c.acknowledged[total-batch] != n || c.acknowledged[total-1] != n {
			return fmt.Errorf("the client does not write through %s: %d new records; last error: %w", n.Name, total-before, c.lastError)
		}
		return nil
	})
	c.d.logf("the client writes through %s, and has %d records", n.Name, total)
}

// verify stops the client, and checks that a node finds every acknowledged record in a file or on a device.
func (c *client) verify(n *vm.Node, path string) {
	c.d.t.Helper()
	c.stop()
	count := len(c.acknowledged)
	stored := c.d.run(n, fmt.Sprintf(`dd status=none if=%s iflag=direct bs=4096 count=%d | tr -d ' \0'`, path, count/8+1))
	if missing := missingRecords(stored, count); len(missing) > 0 {
		c.d.t.Fatalf("of %d acknowledged records, %s lacks %v", count, n.Name, missing)
	}
	c.d.logf("%s has all %d acknowledged records", n.Name, count)
}

// wantNoErrors checks that the client saw each failover only as a pause.
func (c *client) wantNoErrors() {
	c.d.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failures > 0 {
		c.d.t.Fatalf("%d writes failed, the last with: %v", c.failures, c.lastError)
	}
}

// missingRecords returns the numbers from 1 to count that are not among the stored lines.
func missingRecords(stored string, count int) (missing []int) {
	found := map[string]bool{}
	for line := range strings.Lines(stored) {
		found[line] = true
	}
	for number := 1; number <= count; number++ {
		if !found[strconv.Itoa(number)+"\n"] {
			missing = append(missing, number)
		}
	}
	return missing
}

func TestCheckerFindsMissingRecords(t *testing.T) {
	for stored, want := range map[string]string{
		"1\n2\n3\n":    "[]",
		"1\n2\n3\n4\n": "[]", // the last write was stored but not acknowledged
		"1\n3\n":       "[2]",
		"1\n2\n3":      "[3]",
		"":             "[1 2 3]",
	} {
		if got := fmt.Sprint(missingRecords(stored, 3)); got != want {
			t.Errorf("%q: got the missing records %s, want %s", stored, got, want)
		}
	}
}
