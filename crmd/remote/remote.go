// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remote

import (
	"context"
	"log/slog"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	cibserver "github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/engine"
	crmdserver "github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/ipc"
	lrmdclient "github.com/quorate/quorate/lrmd/client"
	"github.com/quorate/quorate/lrmd/link"
)

// A Host is a cluster node that holds connections to remote nodes.
type Host struct {
	Name   string
	Dialer link.Dialer
	// The Store and Controller functions return clients for this node's CIB daemon and controller. Each client
	// acts as the given user.
	Store      func(user string) cib.Store
	Controller func(acl.User) crmd.Controller
	Log        *slog.Logger
}

// Prepare creates the client for a remote node without connecting to it. It is an [engine.Remotes]
// function.
func (h Host) Prepare(name string, params map[string]string) (engine.Remote, error) {
	target, err := link.TargetOf(link.Hold{Node: name, Host: h.Name}, params)
	if err != nil {
		return nil, err
	}
	n := &node{host: h, target: target}
	if n.Client, err = lrmdclient.Dial(url.PathEscape(name), ipc.ThroughTunnel(n.open)); err != nil {
		return nil, err
	}
	return n, nil
}

type node struct {
	*lrmdclient.Client
	host    Host
	target  link.Target
	session atomic.Pointer[link.Session] // the most recent session
}

func (n *node) open(context.Context) (net.Conn, error) {
	if s := n.session.Load(); s != nil {
		return s.Open(link.Executor)
	}
	return nil, net.ErrClosed
}

// Session implements [engine.Remote].
func (n *node) Session(ctx context.Context, leaves func(), use func(context.Context)) (time.Duration, error) {
	s, err := n.host.Dialer.Attach(ctx, n.target)
	if err != nil {
		return 0, err
	}
	n.session.Store(s)
	ctx, end := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer end()
		n.serveTools(s, leaves)
	})
	use(ctx)
	s.Close()
	wg.Wait()
	return s.Silence(), nil
}

func (n *node) serveTools(s *link.Session, leaves func()) {
	name, user := n.target.Node, acl.RemotePrefix+n.target.Node
	servers := map[link.Service]func() *ipc.Server{
		link.CIB: func() *ipc.Server { return cibserver.New(store{n.host.Store(user), name}, n.host.Log) },
		link.Controller: func() *ipc.Server {
			return crmdserver.New(controller{n.host.Controller(acl.User{Name: user}), name}, n.host.Log)
		},
	}
	tunnels := map[link.Service]*ipc.Tunnel{} // created on demand, because most remote nodes never run a tool
	s.Serve(func(to link.Service, stream net.Conn) {
		if servers[to] == nil {
			stream.Close()
			if to == link.Leaving {
				leaves()
			}
			return
		}
		if tunnels[to] == nil {
			tunnels[to] = ipc.ServeTunnel(servers[to]())
		}
		tunnels[to].Take(stream)
	})
	for _, t := range tunnels {
		t.Close()
	}
}
