// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package terms_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/internal/testkit/tier"
)

var (
	names   = []string{"a", "b", "c"}
	choices = []terms.Terms{
		{},
		{SBD: true},
		{Watchdog: 5 * time.Second, Lease: 9 * time.Second},
		{Watchdog: 9 * time.Second, Lease: 5 * time.Second},
		{Watchdog: 5 * time.Second, Lease: 5 * time.Second, SBD: true},
	}
)

// A cluster runs the real books, with disks that are slow or fail, and a group whose members lag.
type cluster struct {
	t *testing.T
	*rand.Rand
	seed   int
	nodes  []*node
	serial int
}

type node struct {
	*terms.Book
	name    string
	wanted  terms.Terms
	isIn    bool
	outbox  []terms.Message
	inbox   []func()
	writing *terms.File
	// The file survives the controller, and only the durable one survives a power loss.
	file, durable terms.File
}

func newCluster(t *testing.T, seed int) *cluster {
	c := &cluster{t: t, Rand: rand.New(rand.NewPCG(uint64(seed), 0)), seed: seed}
	for _, name := range names {
		c.nodes = append(c.nodes, &node{name: name})
		c.restart(c.nodes[len(c.nodes)-1])
	}
	return c
}

func (c *cluster) newID() string {
	c.serial++
	return fmt.Sprint(c.serial)
}

func (c *cluster) flush(n *node) {
	out := n.Take()
	if out.Save != nil {
		c.require(n.writing == nil, "%s begins a second write", n.name)
		n.writing = out.Save
	}
	n.outbox = append(n.outbox, out.Send...)
}

func (c *cluster) require(ok bool, format string, args ...any) {
	if !ok {
		c.t.Helper()
		c.t.Fatalf("seed %d: %s", c.seed, fmt.Sprintf(format, args...))
	}
}

func (c *cluster) restart(n *node) {
	n.Book, n.durable = terms.New(n.name, n.file, c.newID), n.file
	n.isIn, n.outbox, n.inbox, n.writing = false, nil, nil, nil
}

// form begins a round. The other nodes keep their messages for a later one.
func (c *cluster) form(members ...*node) {
	round := c.newID()
	for _, n := range c.nodes {
		var others []string
		for _, o := range members {
			if o != n {
				others = append(others, o.name)
			}
		}
		if n.isIn = slices.Contains(members, n); n.isIn {
			n.inbox = append(n.inbox, func() { n.Enter(round, others) })
		}
	}
}

func (c *cluster) order(n *node) bool {
	if len(n.outbox) == 0 || !n.isIn {
		return false
	}
	msg := n.outbox[0]
	n.outbox = n.outbox[1:]
	for _, o := range c.nodes {
		if o.isIn {
			o.inbox = append(o.inbox, func() { o.Deliver(n.name, msg) })
		}
	}
	return true
}

func (c *cluster) read(n *node) bool {
	if len(n.inbox) == 0 {
		return false
	}
	n.inbox[0]()
	n.inbox = n.inbox[1:]
	return true
}

func (c *cluster) endWrite(n *node, ok bool) bool {
	if n.writing == nil {
		return false
	}
	if ok {
		n.file, n.durable = *n.writing, *n.writing
	}
	n.writing = nil
	n.OnSaved(ok)
	return true
}

func (c *cluster) step(n *node) {
	switch k := c.IntN(100); {
	case k < 25:
		c.read(n)
	case k < 45:
		c.order(n)
	case k < 60:
		c.endWrite(n, c.IntN(4) > 0)
	case k < 65 && n.writing != nil:
		n.file = *n.writing
	case k < 70:
		n.Retry()
	case k < 80:
		n.Offer(n.wanted)
	case k < 86:
		n.wanted = choices[c.IntN(len(choices))]
		n.Offer(n.wanted)
	case k == 86 && len(n.outbox) > 0:
		n.outbox = n.outbox[1:]
	case k == 87:
		n.ForgetAll()
	case k == 88 || k == 89:
		if k == 89 {
			n.file = n.durable
		}
		c.restart(n)
		c.form(c.nodes...)
	case k == 90:
		c.form(slices.DeleteFunc(slices.Clone(c.nodes), func(*node) bool { return c.IntN(4) == 0 })...)
	}
	c.flush(n)
}

func (c *cluster) drain() {
	for isBusy := true; isBusy; {
		isBusy = false
		for _, n := range c.nodes {
			n.Retry()
			n.Offer(n.wanted)
			c.flush(n)
			isBusy = c.read(n) || c.order(n) || c.endWrite(n, true) || isBusy
			c.flush(n)
		}
	}
}

func everyone(string) bool { return true }

// check requires that no copy of a node's terms is stronger than what the node owes, or would owe after a crash.
func (c *cluster) check() {
	for _, n := range c.nodes {
		for _, o := range c.nodes {
			stored := o.Of(n.name).And(o.file.Heard[n.name]).And(o.durable.Heard[n.name])
			owedNow := n.Owed(func(name string) bool { return name == o.name })
			for _, owed := range []terms.Terms{owedNow, n.file.Told[o.name], n.durable.Told[o.name]} {
				if owed.And(stored) != owed {
					c.require(false, "%s has the terms %+v of %s, which owes %+v", o.name, stored, n.name, owed)
				}
			}
		}
	}
}

func TestNoNodeStoresMoreThanIsOwed(t *testing.T) {
	for seed := range tier.Pick(50, 400) {
		c := newCluster(t, seed)
		c.form(c.nodes...)
		for range 1500 {
			c.step(c.nodes[c.IntN(len(c.nodes))])
			c.check()
		}
		// After the faults, each node comes to owe only what it wants, and the others know that.
		for _, n := range c.nodes {
			c.restart(n)
		}
		c.form(c.nodes...)
		c.drain()
		c.check()
		for i, n := range c.nodes {
			owed, heard := n.Owed(everyone), c.nodes[(i+1)%len(names)].durable.Heard[n.name]
			c.require(owed == n.wanted && heard == n.wanted && !n.IsBusy(),
				"%s wants %+v and owes %+v, and %+v is stored", n.name, n.wanted, owed, heard)
		}
	}
}

func TestTermsAreOwedToAnAbsentNodeUnlessItHasForgottenThem(t *testing.T) {
	for _, hasForgotten := range []bool{false, true} {
		c := newCluster(t, 0)
		a, b, leaver := c.nodes[0], c.nodes[1], c.nodes[2]
		a.wanted = choices[2]
		c.form(a, b, leaver)
		if c.drain(); hasForgotten {
			leaver.ForgetAll()
			c.drain()
			a.wanted = choices[3] // The leaver is still a member, and would not answer.
			c.drain()
		}
		a.wanted = terms.Terms{}
		c.form(a, b)
		c.drain()
		c.require((a.Owed(everyone) == terms.Terms{}) == hasForgotten, "a owes %+v", a.Owed(everyone))
	}
}
