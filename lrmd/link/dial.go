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

// DefaultPort is where a remote machine listens unless it is told otherwise.
const DefaultPort = "3121"

// RestartGrace is how long a machine may refuse connections before its daemon counts as
// gone: a supervisor needs less to start it again.
const RestartGrace = 3 * time.Second

const retryPause = 200 * time.Millisecond

// What a remote machine answers to a node that is not its holder.
var (
	// ErrTaken says that another node holds it now.
	ErrTaken = errors.New("another node holds the connection")
	// ErrForgotten says that nobody does.
	ErrForgotten = errors.New("it has booted since it was connected")
	// ErrRefused is any other refusal.
	ErrRefused = errors.New("refused")
)

// A Target is a remote machine as a cluster node reaches it.
type Target struct {
	Hold
	Address string   // host and port
	Pins    []string // fingerprints, one of which it must have; none for the shared key
}

// TargetOf reads the parameters of a connection resource.
func TargetOf(h Hold, params map[string]string) (Target, error) {
	port := cmp.Or(strings.TrimSpace(params["port"]), DefaultPort)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return Target{}, fmt.Errorf("port %q is no number from 1 to 65535", port)
	}
	host := strings.Trim(cmp.Or(params["addr"], params["server"], h.Node), "[] ")
	return Target{Hold: h, Address: net.JoinHostPort(host, port), Pins: strings.Fields(params["fingerprint"])}, nil
}

// A Dialer reaches remote machines.
type Dialer struct {
	Files Files
	// Connect makes a connection to an address; nil is TCP.
	Connect func(ctx context.Context, address string) (net.Conn, error)
}

// Ask makes a request, and tries until ctx ends while the machine is silent. Only a claim
// waits longer than [RestartGrace] for a daemon that is not there.
func (d Dialer) Ask(ctx context.Context, t Target, v Verb) error {
	conn, err := d.insist(ctx, t, v)
	if err == nil {
		conn.NetConn().Close()
	}
	return err
}

// Attach begins a session with a machine that this node holds, with the patience of Ask.
func (d Dialer) Attach(ctx context.Context, t Target) (*Session, error) {
	conn, err := d.insist(ctx, t, attach)
	if err != nil {
		return nil, err
	}
	return newSession(conn, yamux.Client)
}

func (d Dialer) insist(ctx context.Context, t Target, v Verb) (*tls.Conn, error) {
	cfg, err := d.Files.client(t.Pins)
	if err != nil {
		return nil, err
	}
	var refused time.Duration
	for why := errSilent; ; {
		conn, err := d.once(ctx, cfg, t, v)
		if err == nil {
			return conn, nil
		}
		if ctx.Err() == nil {
			why = inWords(err)
		}
		if refused += retryPause; !errors.Is(why, errNoDaemon) || v == Claim {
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
	errSilent   = errors.New("no answer")
	errNoDaemon = errors.New("connection refused; does pacemaker_remote run there?")
)

func isAnswer(err error) bool {
	return slices.ContainsFunc([]error{ErrTaken, ErrForgotten, ErrRefused, ErrStranger}, func(e error) bool { return errors.Is(err, e) })
}

// inWords says what an administrator can do about an error of the network.
func inWords(err error) error {
	op, ok := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return errNoDaemon
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return errSilent
	case ok && op.Op == "remote error":
		return fmt.Errorf("this node is %w there (%w); see its log", ErrStranger, op.Err)
	case ok:
		return op.Err
	}
	return err
}

func (d Dialer) once(ctx context.Context, cfg *tls.Config, t Target, v Verb) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, greetLimit)
	defer cancel()
	raw, err := d.connect(ctx, t.Address)
	if err != nil {
		return nil, err
	}
	keep := context.AfterFunc(ctx, func() { raw.Close() })
	conn := tls.Client(raw, cfg)
	var a answer
	if err = send(conn, request{Verb: v, Hold: t.Hold}); err == nil {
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
		err = fmt.Errorf("%w: that machine is the node %q", ErrRefused, a.Hold.Node)
	default:
		err = fmt.Errorf("%w: %q", ErrTaken, a.Hold.Host)
	}
	raw.Close()
	return nil, err
}

func (d Dialer) connect(ctx context.Context, address string) (net.Conn, error) {
	if d.Connect != nil {
		return d.Connect(ctx, address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}
