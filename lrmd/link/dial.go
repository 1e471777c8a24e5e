// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"
)

// DefaultPort is the TCP port on which a remote node listens by default.
const DefaultPort = "3121"

// RestartGrace is how long a remote node may refuse connections before its daemon is
// considered dead. It is longer than a supervisor needs to restart the daemon.
const RestartGrace = 3 * time.Second

const retryPause = 200 * time.Millisecond

// minConnectTimeout is the least time that each address of a host gets to accept a connection. It allows for one lost packet.
const minConnectTimeout = 2 * time.Second

// Errors that a remote node returns when it refuses a request from a cluster node.
var (
	// ErrTaken means that another cluster node now controls the remote node.
	ErrTaken = errors.New("another cluster node now controls the remote node")
	// ErrForgotten means that no cluster node controls the remote node, usually because
	// the remote node rebooted.
	ErrForgotten = errors.New("the remote node has rebooted since the connection was established")
	// ErrRefused means that the remote node refused the request for any other reason.
	ErrRefused = errors.New("refused")
)

// A Target describes how a cluster node connects to a remote node.
type Target struct {
	Hold
	Address string   // host and port
	Pins    []string // accepted key fingerprints; empty to use the shared key
	// The Reconnects flag applies to a [Release] request. It is true if the cluster is about to start the connection
	// again.
	Reconnects bool
}

// TargetOf builds a Target from the parameters of a connection resource.
func TargetOf(h Hold, params map[string]string) (Target, error) {
	port := cmp.Or(strings.TrimSpace(params["port"]), DefaultPort)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return Target{}, fmt.Errorf("port %q is not a number from 1 to 65535", port)
	}
	host := strings.Trim(cmp.Or(params["addr"], params["server"], h.Node), "[] ")
	return Target{
		Hold: h, Address: net.JoinHostPort(host, port), Pins: strings.Fields(params["fingerprint"]),
		Reconnects: params["CRM_meta_reconnects"] == "true",
	}, nil
}

// A Dialer connects to remote nodes.
type Dialer struct {
	Files Files
	// Connect opens a connection to an address. If it is nil, the Dialer uses TCP. Calls can overlap.
	Connect func(ctx context.Context, address string) (net.Conn, error)
	// Resolver translates host names to addresses. If it is nil, each connection needs a working name service.
	Resolver *Resolver
}

// Ask sends a request to a remote node and retries until the node responds or ctx is done.
// If the node refuses connections, Ask gives up after [RestartGrace]. That limit does not
// apply to a [Claim] request.
func (d Dialer) Ask(ctx context.Context, t Target, v Verb) error {
	conn, err := d.askWithRetry(ctx, t, v)
	if err == nil {
		conn.NetConn().Close()
	}
	return err
}

// Attach starts a session with a remote node. The local node must already have claimed the
// remote node. Attach retries in the same way as [Dialer.Ask].
func (d Dialer) Attach(ctx context.Context, t Target) (*Session, error) {
	conn, err := d.askWithRetry(ctx, t, attach)
	if err != nil {
		return nil, err
	}
	return newSession(conn, yamux.Client)
}

func (d Dialer) askWithRetry(ctx context.Context, t Target, v Verb) (*tls.Conn, error) {
	cfg, err := d.Files.clientConfig(t.Pins)
	if err != nil {
		return nil, err
	}
	var refused time.Duration
	began := time.Now()
	for why := errNoResponse; ; {
		conn, err := d.askOnce(ctx, cfg, t, v, began)
		if err == nil {
			return conn, nil
		}
		if ctx.Err() == nil {
			why = explainNetworkError(err)
		}
		refused += retryPause
		if !errors.Is(why, errNoDaemon) || v == Claim {
			refused = 0
		}
		if !isAnswer(why) && refused <= RestartGrace {
			select {
			case <-time.After(retryPause):
				continue
			case <-ctx.Done():
			}
		}
		return nil, fmt.Errorf("%s at %s: %w", t.Node, t.Address, why)
	}
}

var (
	errNoResponse = errors.New("no answer")
	errNoDaemon   = errors.New("connection refused; check that pacemaker_remote is running on the remote node")
)

func isAnswer(err error) bool {
	return slices.ContainsFunc([]error{ErrTaken, ErrForgotten, ErrRefused, ErrStranger}, func(e error) bool { return errors.Is(err, e) })
}

// explainNetworkError replaces a network error with a message that tells an administrator what to
// check.
func explainNetworkError(err error) error {
	op, ok := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return errNoDaemon
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return errNoResponse
	case ok && op.Op == "remote error":
		return fmt.Errorf("this node is %w by the remote node (%w); see the remote node's log", ErrStranger, op.Err)
	case ok:
		return op.Err
	}
	return err
}

// askOnce tries each of the target's addresses until one answers. If none does, the error is that of the first address.
// The name lookup has no timeout of its own, because it takes several seconds whenever a name server is down.
func (d Dialer) askOnce(ctx context.Context, cfg *tls.Config, t Target, v Verb, began time.Time) (*tls.Conn, error) {
	host, port, err := net.SplitHostPort(t.Address)
	if err != nil || d.Resolver == nil {
		return d.askAt(ctx, cfg, t, v, began, handshakeTimeout)
	}
	addresses, err := d.Resolver.addresses(ctx, host, v)
	if err != nil {
		return nil, err
	}
	var first error
	for i, address := range addresses {
		t.Address = net.JoinHostPort(address, port)
		conn, err := d.askAt(ctx, cfg, t, v, began, max(handshakeTimeout/time.Duration(len(addresses)), minConnectTimeout))
		if err == nil {
			d.Resolver.remember(host, addresses, address)
		}
		// An address other than the first may have passed to another machine, whose refusal says nothing about the target.
		isTarget := i == 0 || v == Claim || errors.Is(err, ErrTaken)
		if err == nil || isTarget && isAnswer(explainNetworkError(err)) {
			return conn, err
		}
		first = cmp.Or(first, err)
	}
	return nil, cmp.Or(first, errNoResponse)
}

// askAt sends a request to the target's address. The last argument limits the time for opening the connection.
func (d Dialer) askAt(ctx context.Context, cfg *tls.Config, t Target, v Verb, began time.Time, limit time.Duration) (*tls.Conn, error) {
	raw, err := d.connect(ctx, t.Address, limit)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	keep := context.AfterFunc(ctx, func() { raw.Close() })
	conn := tls.Client(raw, cfg)
	var a answer
	if err = conn.Handshake(); err == nil { // Complete the handshake first, so that Age includes its duration.
		err = send(conn, request{Verb: v, Hold: t.Hold, Age: time.Since(began), Reconnects: t.Reconnects})
	}
	if err == nil {
		err = receive(conn, &a)
	}
	switch {
	case !keep():
		return nil, ctx.Err()
	case err != nil:
	case a.Fault != "":
		err = fmt.Errorf("%w: %q", ErrRefused, a.Fault)
	case a.Hold.is(t.Hold):
		return conn, nil
	case a.Hold == Hold{}:
		err = ErrForgotten
	case a.Hold.Node != t.Node:
		err = fmt.Errorf("%w: that machine is already connected as node %q", ErrRefused, a.Hold.Node)
	default:
		err = fmt.Errorf("%w: %q", ErrTaken, a.Hold.Host)
	}
	raw.Close()
	return nil, err
}
