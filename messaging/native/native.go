// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package native

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/qb"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/engine"
)

// maxMessage is the size of the libraries' fixed buffers. The server must grant exactly that.
const maxMessage = 1 << 20

// Config holds what the services need.
type Config struct {
	Engine *engine.Engine
	// Listen returns the socket of a service, such as "cpg". A service whose socket is unavailable is skipped with a warning.
	Listen func(service string) (*net.UnixListener, error)
	Dir    string // the directory for shared memory
	// Allowed reports whether a caller who is not in the group haclient has that group's access. It may be nil.
	Allowed func(uid, gid uint32, groups []uint32) bool
	Log     *slog.Logger
}

// A server holds the state that the connections of all services share.
type server struct {
	Config
	policy      ipc.Policy
	memberships memberships
	shutdown    shutdownPolls
}

// A client is one connection to a service.
type client struct {
	*qb.Conn
	*server
	bus   *engine.Bus
	stats *engine.Connection
}

// A service serves a connection until it ends.
type service func(ctx context.Context, c *client) error

func (s *server) services() map[string]service {
	return map[string]service{
		"cpg":        serveCPG,
		"quorum":     serveQuorum,
		"votequorum": serveVotequorum,
		"cmap":       serveCmap,
		"cfg":        serveCfg,
	}
}

// Serve serves the five services until ctx ends.
func Serve(ctx context.Context, cfg Config) {
	s := &server{Config: cfg, policy: ipc.NewPolicy(ipc.AllowCallers(func(c ipc.Cred) bool {
		return cfg.Allowed != nil && cfg.Allowed(c.UID, c.GID, c.Groups)
	}))}
	s.memberships.holders = map[membership]*cpgClient{}
	s.shutdown.trackers = map[*cfgClient]bool{}
	cfg.Engine.GuardShutdown(func(ctx context.Context) error { return s.askToShutDown(ctx, nil, shutdownIfAgreed) })
	var wg sync.WaitGroup
	defer wg.Wait()
	for name, serve := range s.services() {
		lis, err := cfg.Listen(name)
		if err != nil {
			cfg.Log.Warn("programs that use this corosync library cannot connect; check that corosync itself is not running",
				"library", "lib"+name, "error", err.Error())
			continue
		}
		transport := &qb.Server{
			Service: name, Dir: cfg.Dir, Log: cfg.Log, Policy: s.policy, Ready: cfg.Engine.HasRing,
			MaxMessage: func(int) int { return maxMessage },
			Handle:     func(ctx context.Context, conn *qb.Conn) error { return s.handle(ctx, conn, name, serve) },
		}
		wg.Go(func() { transport.Serve(ctx, lis) })
	}
}

func (s *server) handle(ctx context.Context, conn *qb.Conn, name string, serve service) (err error) {
	c := &client{Conn: conn, server: s, bus: s.Engine.Bus(uint32(conn.Cred.PID))}
	defer func() { _ = c.bus.Close() }()
	if c.stats, err = c.bus.Connect(name); err != nil {
		return err
	}
	defer c.stats.Close()
	return serve(ctx, c)
}

// Next calls [qb.Conn.Next] and counts the request.
func (c *client) Next(ctx context.Context) (qb.Message, error) {
	request, err := c.Conn.Next(ctx)
	if err == nil {
		c.stats.Requests.Add(1)
	}
	return request, err
}

// Send counts an event and calls [qb.Conn.Send].
func (c *client) Send(ctx context.Context, parts ...[]byte) error {
	c.stats.Events.Add(1)
	return c.Conn.Send(ctx, parts...)
}

// Queue counts an event and calls [qb.Conn.Queue].
func (c *client) Queue(ctx context.Context, parts ...[]byte) error {
	c.stats.Events.Add(1)
	return c.Conn.Queue(ctx, parts...)
}

func (c *client) isAdmin() bool { return c.policy.Permits(c.Cred, ipc.AccessAdmin) }

// A call describes one kind of request.
type call struct {
	size     int    // the minimum size of the request
	response uint32 // the ID of the response
	// answerSize is the size of a successful response, or 0 if the response is only a header. The library cannot read a
	// longer one.
	answerSize int
	needsAdmin bool // only root and the daemons' user may make the request
	// run executes the request and fills in the fields of the response.
	run func(ctx context.Context, request, response qb.Message) code
	// runWithTail replaces run if the response ends with data of variable length.
	runWithTail func(ctx context.Context, request, response qb.Message) ([]byte, code)
}

// serveCalls answers requests until the connection ends. The table maps the ID of each request to its call.
func (c *client) serveCalls(ctx context.Context, calls map[uint32]call) error {
	for {
		request, err := c.Next(ctx)
		if err == nil {
			err = c.answer(ctx, calls, request)
		}
		if err != nil {
			return err
		}
	}
}

// answer executes one request and sends its response.
func (c *client) answer(ctx context.Context, calls map[uint32]call, request qb.Message) error {
	k, known := calls[request.ID()]
	response := qb.NewMessage(k.response, max(k.answerSize, qb.ResponseHeader), 0)
	var tail []byte
	var result code
	switch {
	case !known || len(request) < k.size:
		c.stats.Invalid.Add(1)
		result = errInvalidParam
	case k.needsAdmin && !c.isAdmin():
		result = errAccess
	case k.runWithTail != nil:
		tail, result = k.runWithTail(ctx, request, response)
	default:
		result = k.run(ctx, request, response)
	}
	c.stats.Responses.Add(1)
	return c.Respond(response.Set32(8, uint32(len(response)+len(tail))).Set32(16, uint32(result)), tail)
}

// A code is a value of corosync's type cs_error_t.
type code uint32

const (
	ok                 code = 1
	errLibrary         code = 2
	errTimeout         code = 5
	errTryAgain        code = 6
	errInvalidParam    code = 7
	errNoMemory        code = 8
	errBadHandle       code = 9
	errBusy            code = 10
	errAccess          code = 11
	errNotExist        code = 12
	errNameTooLong     code = 13
	errExist           code = 14
	errInterrupt       code = 16
	errNameNotFound    code = 17
	errNotSupported    code = 19
	errFailedOperation code = 21
	errTooBig          code = 26
	errNoSections      code = 27 // the end of an iteration
)

// codeOf converts an error of the engine.
func codeOf(err error) code {
	switch {
	case err == nil:
		return ok
	case errors.Is(err, messaging.ErrAgain):
		return errTryAgain
	case errors.Is(err, messaging.ErrReadOnly):
		return errAccess
	case errors.Is(err, messaging.ErrNoKey), errors.Is(err, messaging.ErrNoNode):
		return errNotExist
	case errors.Is(err, messaging.ErrTooBig):
		return errTooBig
	case errors.Is(err, messaging.ErrInvalid), errors.Is(err, messaging.ErrRefused):
		return errInvalidParam
	case errors.Is(err, context.DeadlineExceeded):
		return errTimeout
	}
	return errLibrary
}
