// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// Limits and defaults.
const (
	// SilentFactor sets the timeout for a silent client, as a number of heartbeat intervals. After that timeout, the
	// client counts as gone.
	SilentFactor = 1.5
	// MaxClients is the default limit on the number of connections.
	MaxClients = 1024
	// MinHeartbeat and MaxHeartbeat limit the heartbeat interval that a client may
	// request.
	MinHeartbeat = time.Second
	MaxHeartbeat = 2 * time.Minute
	// InitPatience is the timeout for a new client to complete the init exchange.
	InitPatience = 10 * time.Second
)

// Config holds the server's startup options.
type Config struct {
	TLS          qnet.TLS
	CertRequired bool
	// KeepActive enables the "keep active partition" tie breaker by default. With that tie breaker, the partition
	// that already has the vote wins a tie. Each client can override the default.
	KeepActive bool
	// MaxClients limits the number of connections. Zero selects the default, which is the package's
	// constant [MaxClients].
	MaxClients int
}

// A Client identifies a connection. IDs are never reused.
type Client uint64

// An Event is one input: *Opened, *Received, *Secured, *Closed, *Ticked.
type Event interface{ event() }

// An Opened event reports a new connection.
type Opened struct {
	Client Client
	Addr   string
}

// A Received event carries a message from a client. Malformed is set if the message could
// not be decoded completely.
type Received struct {
	Client    Client
	Message   *qnet.Message
	Malformed bool
}

// A Secured event reports a completed TLS handshake. The Names field holds the names in
// the client's verified certificate, or nil if the client sent no certificate.
type Secured struct {
	Client Client
	Names  []string
}

// A Closed event reports the end of a connection. Orderly is set if the client closed the
// connection or exited, in which case the client no longer holds the vote.
type Closed struct {
	Client  Client
	Orderly bool
}

// A Ticked event reports that the time returned by [Core.Deadline] has been reached.
type Ticked struct{}

func (*Opened) event()   {}
func (*Received) event() {}
func (*Secured) event()  {}
func (*Closed) event()   {}
func (*Ticked) event()   {}

// An Action is one output: *Send, *StartTLS, *Close, *Notice.
type Action interface{ action() }

// Send sends a message.
type Send struct {
	Client  Client
	Message *qnet.Message
}

// A StartTLS action starts the TLS handshake on a client's connection. The next byte on the connection is part of
// the handshake.
type StartTLS struct{ Client Client }

// A Close action closes a connection. The caller must not send a [Closed] event for that
// connection.
type Close struct {
	Client Client
	Reason string
}

// Notice is a log message.
type Notice struct {
	Warn    bool
	Text    string
	Cluster string
	Node    uint32
	Detail  string
}

func (*Send) action()     {}
func (*StartTLS) action() {}
func (*Close) action()    {}
func (*Notice) action()   {}
