// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
)

// maxLinks is the number of links for which libcfg has room.
const maxLinks = 8

// A cfgClient is a connection of libcfg.
type cfgClient struct {
	*client
	asked        chan uint32 // carries the mode of a shutdown to the goroutine that sends events; capacity 1
	tracking     tracker
	mustShutDown bool // a request to shut down has been granted
}

func serveCfg(ctx context.Context, c *client) error {
	g := &cfgClient{client: c, asked: make(chan uint32, 1)}
	defer g.stopTracking(ctx, nil, nil)
	calls := map[uint32]call{
		0:  {response: 0, answerSize: 10272, run: g.ringStatus},
		1:  {response: 1, run: unsupported},
		2:  {size: 282, response: 8, needsAdmin: true, run: g.killNode},
		3:  {size: 20, response: 9, needsAdmin: true, run: g.tryShutdown},
		4:  {size: 20, response: 13, run: g.replyToShutdown},
		5:  {size: 20, response: 11, answerSize: 32 + 16*maxLinks, run: g.nodeAddresses},
		6:  {response: 12, answerSize: 32, run: g.localNode},
		7:  {response: 14, needsAdmin: true, run: g.reload},
		8:  {response: 15, needsAdmin: true, run: g.reopenLogs},
		9:  {size: 28, response: 16, answerSize: 4200, run: g.nodeStatus},
		10: {response: 2, run: g.startTracking},
		11: {response: 3, run: g.stopTracking},
	}
	for {
		request, err := c.Next(ctx)
		if err == nil {
			err = c.answer(ctx, calls, request)
		}
		// Shut down only after the response, which the client could not get afterward.
		if g.mustShutDown {
			g.mustShutDown = false
			err = errors.Join(err, c.bus.Shutdown(ctx))
		}
		if err != nil {
			return err
		}
	}
}

func unsupported(context.Context, qb.Message, qb.Message) code { return errNotSupported }

func (g *cfgClient) localNode(_ context.Context, _, response qb.Message) code {
	response.Set32(24, uint32(g.Engine.View().Self))
	return ok
}

// nodeAt reads a node's ID, of which 0 stands for this node.
func (c *client) nodeAt(request qb.Message, offset int) messaging.NodeID {
	return cmp.Or(messaging.NodeID(request.Uint32(offset)), c.Engine.View().Self)
}

// nodeAddresses returns a node's address on each link. The response has one address family, so it omits the links whose
// family differs from that of the first.
func (g *cfgClient) nodeAddresses(ctx context.Context, request, response qb.Message) code {
	links, err := g.bus.LinksTo(ctx, g.nodeAt(request, 16))
	if err != nil {
		return codeOf(err)
	}
	is6, family := links[0].Remote.Is6(), uint32(syscall.AF_INET)
	if is6 {
		family = syscall.AF_INET6
	}
	links = slices.DeleteFunc(links, func(l engine.NodeLink) bool { return l.Remote.Is6() != is6 || l.Number >= maxLinks })
	response.Set32(24, family).Set32(28, uint32(len(links)))
	for i, l := range links {
		copy(response[32+16*i:], l.Remote.AsSlice())
	}
	return ok
}

func (g *cfgClient) nodeStatus(ctx context.Context, request, response qb.Message) code {
	node := messaging.NodeID(request.Uint32(16))
	links, err := g.bus.LinksTo(ctx, node)
	if errors.Is(err, messaging.ErrNoNode) {
		return errFailedOperation
	}
	status, statusErr := g.bus.Status(ctx)
	if err := cmp.Or(err, statusErr); err != nil {
		return codeOf(err)
	}
	if request.Uint32(24) != 1 {
		return errNotSupported
	}
	response.Set32(24, 1).Set32(28, uint32(node))
	for _, l := range links {
		if l.Number >= maxLinks {
			continue
		}
		link := response[40+520*l.Number:]
		link[0], link[1] = 1, byte(flag(l.Connected))
		response[32] |= link[1]
		link.Set32(4, uint32(l.MTU))
		if status.Transport == "knet" {
			link.SetText(8, 256, l.Local.String()).SetText(264, 256, l.Remote.String())
		} else {
			link.SetText(8, 256, l.Remote.String()) // corosync's other transports put the node's own address first
		}
	}
	return ok
}

// ringStatus describes each local link with one character per node, as corosync-cfgtool -s -b does.
func (g *cfgClient) ringStatus(ctx context.Context, _, response qb.Message) code {
	status, err := g.bus.Status(ctx)
	if err != nil {
		return codeOf(err)
	}
	links, err := g.bus.LinksTo(ctx, status.Self)
	links = links[:min(len(links), maxLinks)]
	response.Set32(24, uint32(len(links)))
	for i, l := range links {
		var states []byte
		for _, n := range status.View.Nodes {
			isUp := func(to messaging.Link) bool { return to.Peer == n.ID && to.Number == l.Number && to.Connected }
			switch {
			case n.ID == status.Self:
				states = append(states, 'n')
			case slices.ContainsFunc(status.Links, isUp):
				states = append(states, '3')
			default:
				states = append(states, '1')
			}
		}
		response.SetText(32+128*i, 128, fmt.Sprintf("%d %s", l.Number, l.Local)).SetText(2080+512*i, 512, string(states))
	}
	return codeOf(err)
}

// killNode logs the reason on this node, because the message that kills a node has no room for it.
func (g *cfgClient) killNode(ctx context.Context, request, _ qb.Message) code {
	node, reason := request.Uint32(16), request.Text(26, min(int(request.Uint16(24)), 256))
	g.Log.Warn("a local program asks to kill the messaging daemon of a node", "node", node, "reason", reason, "pid", g.Cred.PID)
	return codeOf(g.bus.KillNode(ctx, messaging.NodeID(node)))
}

func (g *cfgClient) reload(ctx context.Context, _, _ qb.Message) code {
	_, err := g.bus.Reload(ctx)
	if err != nil {
		g.Log.Warn("cannot reload corosync.conf for a local program", "pid", g.Cred.PID, "error", err.Error())
	}
	return codeOf(err)
}

func (g *cfgClient) reopenLogs(ctx context.Context, _, _ qb.Message) code {
	return codeOf(g.bus.ReopenLogs(ctx))
}
