// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonithng

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/pcmkipc"
	"github.com/quorate/quorate/messaging"
)

// Socket is the name of the socket.
const Socket = "stonith-ng"

const (
	// helperClient is the name under which stonith_api_kick and stonith_api_time register.
	helperClient = "stonith-api"

	optionManual = 1 << 3
	optionNodeID = 1 << 9

	stateRunning = "1"
	stateDone    = "2"

	defaultTimeout = 2 * time.Minute
	maxTimeout     = 24 * time.Hour
	// ringTimeout limits the questions to the messaging daemon.
	ringTimeout = 20 * time.Second
)

var errUnsupported = errors.New("stonithng: only stonith_api_kick and stonith_api_time are supported; use Quorate's stonith_admin")

// A Controller is the local controller.
type Controller interface {
	As(u acl.User) crmd.Controller
	FenceFailed(ctx context.Context, u acl.User, call step.FenceFailed) error
}

// A Ring is the local messaging daemon.
type Ring interface {
	Status(ctx context.Context) (messaging.Status, error)
	Cmap(ctx context.Context, prefix string) ([]messaging.CmapEntry, error)
}

// A Service answers the requests of libstonithd.
type Service struct {
	Controller Controller
	Ring       Ring
	Now        func() time.Time
	Log        *slog.Logger
}

// A session is the state of one connection.
type session struct {
	*Service
	user     acl.User
	mayWrite bool
	client   string // the name under which the client has registered
}

// Handle serves a connection until ctx ends.
func (s *Service) Handle(ctx context.Context, c *pcmkipc.Conn) error {
	sess := session{Service: s, user: acl.User(ipc.CallerWith(c.Cred())), mayWrite: c.Permits(ipc.AccessWrite)}
	for {
		req, err := c.Next(ctx)
		if err != nil {
			return err
		}
		if !req.WantsResponse {
			return errUnsupported // The client would wait for an event.
		}
		reply, err := sess.answer(ctx, req.XML)
		if err != nil {
			return err
		}
		if err := c.Respond(req, document.Compact(reply)); err != nil {
			return err
		}
	}
}

// answer returns the reply to a request. An error ends the connection.
func (s *session) answer(ctx context.Context, xml []byte) (*etree.Element, error) {
	req, err := document.ParseString(string(xml), document.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("stonithng: parse a request: %w", err)
	}
	op := document.Get(req, "st_op")
	reply := document.New("st-reply", "t", Socket, "st_op", op, "st_callid", document.Get(req, "st_callid"))
	switch {
	case op == "register":
		s.client = document.Get(req, "st_clientname")
		document.Set(reply, "st_clientid", "quorate")
	case s.client != helperClient:
		err = errUnsupported
	case op == "st_fence":
		err = s.fence(ctx, argumentsOf(req))
	case op == "st_fence_history":
		err = s.history(ctx, argumentsOf(req), document.Add(document.Add(reply, "st_calldata"), "st_history"))
	default:
		err = errUnsupported
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if errors.Is(err, errUnsupported) {
		s.Log.Warn("refused a request from a program that uses libstonithd", "client", s.client, "request", op, "error", err.Error())
	}
	document.Set(reply, "st_rc", strconv.Itoa(-int(errnoOf(err))))
	return reply, nil
}

type arguments struct {
	target, action string
	options        uint64
	timeout        time.Duration
}

func argumentsOf(req *etree.Element) arguments {
	a := arguments{timeout: defaultTimeout}
	a.options, _ = strconv.ParseUint(document.Get(req, "st_callopt"), 10, 32) // An error leaves all options unset.
	if seconds, err := strconv.ParseInt(document.Get(req, "st_timeout"), 10, 32); err == nil && seconds > 0 {
		a.timeout = min(time.Duration(seconds)*time.Second, maxTimeout)
	}
	// The element inside is named after the function that has created it, which differs between releases.
	if data := document.Child(req, "st_calldata"); data != nil && len(data.ChildElements()) > 0 {
		inner := data.ChildElements()[0]
		a.target, a.action = document.Get(inner, "st_target"), document.Get(inner, "st_device_action")
	}
	return a
}

func (s *session) fence(ctx context.Context, a arguments) (err error) {
	switch {
	case !s.mayWrite:
		return crmd.ErrDenied
	case a.options&optionManual != 0, a.action != "off" && a.action != "reboot":
		return errUnsupported
	case a.options&optionNodeID == 0:
		return s.Controller.As(s.user).Fence(crmd.WithTag(ctx, helperClient), a.target, a.action, a.timeout, 0)
	}
	call, _, err := s.describeFailure(ctx, a)
	if err == nil {
		call.Action, call.Timeout = a.action, a.timeout
		err = s.Controller.FenceFailed(ctx, s.user, call)
	}
	switch {
	case err == nil:
		s.Log.Info("told a lock manager that a node has been fenced", "id", call.Node)
	case ctx.Err() == nil:
		s.Log.Error("cannot tell a lock manager that a node has been fenced; if DLM stays blocked, make sure that the node is off, "+
			"and run dlm_tool fence_ack with its ID", "id", call.Node, "error", err.Error())
	}
	return err
}

// history adds the entries of the target's history to a list.
func (s *session) history(ctx context.Context, a arguments, list *etree.Element) error {
	call, name, err := s.describeFailure(ctx, a)
	if err != nil {
		return err
	}
	add := func(state, action string, date int64) {
		document.Add(list, "st_op", "st_target", name, "st_device_action", action, "st_state", state, "st_date", strconv.FormatInt(date, 10))
	}
	// Read the clock first. A failure that the answer does not cover then has a later time, or one in the same second.
	now := s.Now().Unix()
	if s.mayWrite && s.Controller.FenceFailed(ctx, s.user, call) == nil {
		s.Log.Info("told a lock manager that a node has been fenced", "id", call.Node)
		add(stateDone, call.Action, now)
	}
	if name == "" {
		return nil
	}
	events, err := s.Controller.As(s.user).FenceHistory(ctx, name)
	if i := slices.IndexFunc(events, func(e crmd.FenceEvent) bool { return e.State == fencing.StatePending && e.Action != "on" }); i >= 0 {
		add(stateRunning, events[i].Action, 0)
	}
	return err
}

// describeFailure returns a call that checks whether the target has been fenced, and the target's name if it is known.
func (s *session) describeFailure(ctx context.Context, a arguments) (call step.FenceFailed, name string, err error) {
	ctx, cancel := context.WithTimeout(ctx, ringTimeout)
	defer cancel()
	peers, err := s.Controller.As(s.user).Peers(ctx)
	if err != nil {
		return call, "", err
	}
	var id uint64
	if a.options&optionNodeID != 0 {
		id, _ = strconv.ParseUint(a.target, 10, 64) // No node has the ID that an error returns.
	}
	for _, p := range peers {
		if uint64(p.ID) == id || a.options&optionNodeID == 0 && strings.EqualFold(p.Name, a.target) {
			id, name = uint64(p.ID), p.Name
		}
	}
	if id == 0 || id != uint64(uint32(id)) {
		return call, "", fmt.Errorf("%w: %q", crmd.ErrNoNode, a.target)
	}
	key := dlm.FailureKey(uint32(id))
	entries, keyErr := s.Ring.Cmap(ctx, key)
	status, err := s.Ring.Status(ctx)
	if err := errors.Join(keyErr, err); err != nil {
		return call, "", fmt.Errorf("stonithng: ask the messaging daemon: %w", err)
	}
	ring := status.View.Ring.Seq
	call = step.FenceFailed{Node: messaging.NodeID(id), Action: "reboot", Tag: helperClient, Ring: ring, FailedIn: ring}
	for _, e := range entries {
		if failedIn, err := strconv.ParseUint(e.Value, 10, 64); e.Key == key && err == nil {
			// The quorum view of a new ring follows the changes of its groups, so it can be the older of the two.
			call.Ring, call.FailedIn = max(ring, failedIn), failedIn
		}
	}
	return call, name, nil
}

// errnoOf returns the error number that stands for an error in libstonithd.
func errnoOf(err error) syscall.Errno {
	failure, isFailure := errors.AsType[*crmd.FenceError](err)
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errUnsupported):
		return syscall.EOPNOTSUPP
	case errors.Is(err, crmd.ErrDenied):
		return syscall.EACCES
	case errors.Is(err, crmd.ErrNoNode), isFailure && failure.Cause == string(fencing.NoDevice):
		return syscall.ENODEV
	case isFailure && failure.Cause == string(fencing.TimedOut):
		return syscall.ETIME
	case errors.Is(err, crmd.ErrClosed):
		return syscall.ENOTCONN
	}
	return syscall.EIO
}
