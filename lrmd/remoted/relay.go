// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remoted

import (
	"context"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/lrmd/link"
)

const (
	// reattachTimeout is how long a local tool waits while the remote node's connection
	// moves to another cluster node.
	reattachTimeout = 2 * time.Second
	// maxTools limits the concurrent connections to one socket. Further connections wait.
	maxTools = 100
)

// relayTools forwards connections from local tools to a service on the attached cluster node. The cluster node
// treats all these connections as coming from this remote node, regardless of which local user ran the tool.
func (m *machine) relayTools(ctx context.Context, socket net.Listener, to link.Service) {
	var tools errgroup.Group
	tools.SetLimit(maxTools)
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	for ctx.Err() == nil {
		tool, err := socket.Accept()
		if err != nil {
			<-m.env.Clock.NewTimer(10 * time.Millisecond).C() // probably out of file descriptors
			continue
		}
		tools.Go(func() error {
			m.relayConn(ctx, tool, to)
			return nil
		})
	}
	_ = tools.Wait()
}

func (m *machine) relayConn(ctx context.Context, tool net.Conn, to link.Service) {
	defer tool.Close()
	defer context.AfterFunc(ctx, func() { tool.Close() })()
	if hold, _, _ := m.door.State(); hold == (link.Hold{}) {
		return
	}
	soon, cancel := context.WithTimeout(ctx, reattachTimeout)
	defer cancel()
	s, err := m.waitForSession(soon)
	if err != nil {
		return
	}
	stream, err := s.Open(to)
	if err != nil {
		return
	}
	var wg sync.WaitGroup
	for _, way := range [][2]net.Conn{{tool, stream}, {stream, tool}} {
		wg.Go(func() {
			_, _ = io.Copy(way[0], way[1]) // closing the connection signals the error to both ends
			way[0].Close()
		})
	}
	wg.Wait()
}
