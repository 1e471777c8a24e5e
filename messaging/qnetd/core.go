// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// A Core is the state of a server. It is not safe for concurrent use.
type Core struct {
	cfg      Config
	start    time.Duration
	now      time.Duration
	out      []Action
	clients  map[Client]*client
	clusters map[string]*cluster
}

// A client is one connection.
type client struct {
	id        Client
	addr      string
	opened    time.Duration
	heard     time.Duration // time of the last message
	preinit   bool
	secured   bool
	names     []string
	name      string // name of the cluster
	cluster   *cluster
	node      uint32
	heartbeat time.Duration
	tie       qnet.TieBreaker
	algorithm qnet.Algorithm
	keep      bool
	reports   clientReports
	sent      sentVote
	lastVote  qnet.Vote // for status output
}

// clientReports holds a client's latest reports about its cluster.
type clientReports struct {
	config      []qnet.Node
	confVersion qnet.Opt[uint64]
	ring        qnet.RingID
	members     []qnet.Node
	quorum      []qnet.Node
	heuristics  qnet.Heuristics // the latest result
	atMember    qnet.Heuristics // the result sent with the membership
	regular     qnet.Heuristics // the latest periodic result
}

// sentVote describes the last vote that the server sent to a client.
type sentVote struct {
	vote    qnet.Vote
	ring    qnet.RingID
	seq     uint32
	pending bool // not acknowledged yet
	holds   bool // the client may believe that it has the vote
	ever    bool // the last-man-standing algorithm has considered this client at least once
}

// New creates a server that starts at time now.
func New(cfg Config, now time.Duration) *Core {
	if cfg.MaxClients <= 0 || cfg.MaxClients > MaxClients {
		cfg.MaxClients = MaxClients
	}
	return &Core{cfg: cfg, start: now, now: now, clients: map[Client]*client{}, clusters: map[string]*cluster{}}
}

// Step processes one event and returns the resulting actions.
func (c *Core) Step(now time.Duration, ev Event) []Action {
	c.now, c.out = now, nil
	switch ev := ev.(type) {
	case *Opened:
		c.open(ev)
	case *Received:
		if cl := c.clients[ev.Client]; cl != nil {
			cl.heard = now
			c.receive(cl, ev)
		}
	case *Secured:
		if cl := c.clients[ev.Client]; cl != nil {
			cl.secured, cl.names = true, ev.Names
		}
	case *Closed:
		if cl := c.clients[ev.Client]; cl != nil {
			c.dropClient(cl, ev.Orderly)
		}
	}
	c.expire()
	return c.out
}

func (c *Core) emit(a Action) { c.out = append(c.out, a) }

func (c *Core) notice(cl *client, warn bool, text, detail string) {
	c.emit(&Notice{Warn: warn, Text: text, Cluster: cl.name, Node: cl.node, Detail: detail})
}

func (c *Core) open(ev *Opened) {
	if len(c.clients) >= c.cfg.MaxClients && !c.makeRoom() {
		c.emit(&Close{ev.Client, fmt.Sprintf("%d clients are connected", len(c.clients))})
		return
	}
	c.clients[ev.Client] = &client{id: ev.Client, addr: ev.Addr, opened: c.now, heard: c.now}
}

// makeRoom closes one connection to make room for a new one. It considers only pending connections, which are
// those that have not completed the init exchange. It finds the host with the most pending connections, and closes
// that host's oldest pending connection. A single host therefore cannot lock out the other hosts by opening idle
// connections.
func (c *Core) makeRoom() bool {
	silent := map[string][]*client{}
	for _, cl := range c.clients {
		if cl.cluster == nil {
			silent[cl.host()] = append(silent[cl.host()], cl)
		}
	}
	var most []*client
	for _, host := range slices.Sorted(maps.Keys(silent)) {
		if len(silent[host]) > len(most) {
			most = silent[host]
		}
	}
	if most == nil {
		return false
	}
	oldest := slices.MinFunc(most, func(a, b *client) int { return cmp.Compare(a.id, b.id) })
	c.close(oldest, fmt.Sprintf("the server has reached its limit of %d connections, "+
		"and this client has not yet identified itself", len(c.clients)))
	return true
}

// host is the client's address without the port.
func (cl *client) host() string {
	host, _, _ := strings.CutLast(cl.addr, ":")
	return host
}

// deadline returns the time at which a silent client times out.
func (cl *client) deadline() time.Duration {
	if cl.cluster == nil {
		return cl.opened + InitPatience
	}
	return cl.heard + cl.maxSilence()
}

func (cl *client) maxSilence() time.Duration {
	return time.Duration(SilentFactor * float64(cl.heartbeat))
}

// Deadline returns the time at which the caller must send the next [Ticked] event. The boolean result is false if
// no Ticked event is needed.
func (c *Core) Deadline() (at time.Duration, ok bool) {
	take := func(t time.Duration) {
		if !ok || t < at {
			at, ok = t, true
		}
	}
	for _, cl := range c.clients {
		take(cl.deadline())
	}
	for _, k := range c.clusters {
		if t := k.earliestGrant(c); t > c.now {
			take(t)
		}
	}
	return at, ok
}

// expire drops clients that have timed out, and grants votes whose waiting period has
// ended.
func (c *Core) expire() {
	for _, id := range slices.Sorted(maps.Keys(c.clients)) {
		if cl := c.clients[id]; c.now >= cl.deadline() {
			c.notice(cl, true, "client silent", fmt.Sprintf("%s since %s", cl.addr, (c.now-cl.heard).Round(time.Millisecond)))
			c.close(cl, "silent")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.clusters)) {
		k := c.clusters[name]
		c.grant(k)
		if len(k.clients) == 0 && k.earliestGrant(c) <= c.now {
			delete(c.clusters, name)
		}
	}
}

// close closes a connection from the server side. The client may not notice
// immediately.
func (c *Core) close(cl *client, reason string) {
	c.emit(&Close{cl.id, reason})
	c.dropClient(cl, false)
}

// dropClient removes a client, and decides again which partition of its cluster gets the vote.
func (c *Core) dropClient(cl *client, orderly bool) {
	delete(c.clients, cl.id)
	k := cl.cluster
	if k == nil {
		return
	}
	c.notice(cl, false, "client left", cl.addr)
	k.clients = slices.DeleteFunc(k.clients, func(x *client) bool { return x == cl })
	if !orderly && cl.sent.holds {
		if k.staleHolders == nil {
			k.staleHolders = map[uint32]time.Duration{}
		}
		k.staleHolders[cl.node] = max(k.staleHolders[cl.node], cl.heard+cl.maxSilence())
	}
	cl.cluster = nil
	c.decide(k) // if the cluster has no clients left, Core.expire removes the cluster later
}

// reply sends a reply with the sequence number of its request.
func (c *Core) reply(cl *client, req, m *qnet.Message) {
	m.Seq = req.Seq
	c.emit(&Send{cl.id, m})
}

func (c *Core) refuse(cl *client, req *qnet.Message, code qnet.ErrorCode) {
	c.notice(cl, true, "message refused", fmt.Sprintf("%s: %s", req.Type, code))
	c.reply(cl, req, &qnet.Message{Type: qnet.ServerError, Error: qnet.Some(code)})
}

// joinCluster adds an initialized client to its cluster, creating the cluster if needed.
func (c *Core) joinCluster(cl *client) *cluster {
	k := c.clusters[cl.name]
	if k == nil {
		k = &cluster{name: cl.name, since: c.now}
		c.clusters[cl.name] = k
	}
	delete(k.staleHolders, cl.node) // a client that reconnects has dropped its old vote
	k.decided = false               // the last decision did not include this client
	k.clients = append(k.clients, cl)
	slices.SortFunc(k.clients, func(a, b *client) int { return cmp.Compare(a.node, b.node) })
	return k
}
