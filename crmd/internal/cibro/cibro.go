// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibro

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/pcmkipc"
)

// Socket is the name of the socket.
const Socket = "cib_ro"

const (
	// A new connection gets a buffer in which the CIB can grow by growthFactor. If the CIB outgrows it, the connection
	// ends, and the client gets a larger buffer when it connects again.
	growthFactor         = 3
	minBuffer, maxBuffer = 1 << 20, 128 << 20
	sizeTimeout          = 2 * time.Second

	notifyPause = 500 * time.Millisecond
	diffNotify  = "cib_diff_notify"

	// These are the call options that ask for an XPath query or for an element without its children.
	unsupportedOptions = 0x02 | 0x20 | 0x40
)

// A Service answers the requests of libcib.
type Service struct {
	// Store returns the CIB as the named user sees it.
	Store func(user string) cib.Store
}

// Buffer returns the size of the buffer for a new connection.
func (s Service) Buffer() int {
	ctx, cancel := context.WithTimeout(context.Background(), sizeTimeout)
	defer cancel()
	res, _ := s.Store(acl.Daemons).Do(ctx, cib.Request{Op: cib.OpQuery}) // After an error, the minimum applies.
	return min(max(growthFactor*len(res.Output), minBuffer), maxBuffer)
}

// A session is the state of one connection.
type session struct {
	store     cib.Store
	isSBD     bool
	subscribe func(isOn bool) // starts or stops the notifications
	queried   chan struct{}   // signals that the client has read the CIB; capacity 1
}

// Handle serves a connection until ctx ends.
func (s Service) Handle(ctx context.Context, c *pcmkipc.Conn) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	sess := &session{store: s.Store(ipc.CallerWith(c.Cred()).Name), queried: make(chan struct{}, 1)}
	unsubscribe := func() {}
	sess.subscribe = func(isOn bool) {
		unsubscribe()
		wg.Wait()
		if !isOn {
			return
		}
		watching, stop := context.WithCancel(ctx)
		unsubscribe = stop
		wg.Go(func() {
			if err := sess.notify(watching, c.Notify); watching.Err() == nil {
				fail(err)
			}
		})
	}
	for {
		req, err := c.Next(ctx)
		var reply []byte
		if err == nil {
			reply, err = sess.answer(ctx, req.XML, req.WantsResponse)
		}
		if err == nil {
			err = c.Respond(req, reply)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// answer returns the reply to a request. An error ends the connection.
func (s *session) answer(ctx context.Context, xml []byte, wantsResponse bool) ([]byte, error) {
	req, err := document.ParseString(string(xml), document.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("cibro: parse a request: %w", err)
	}
	op := document.Get(req, "cib_op")
	options, _ := strconv.ParseUint(document.Get(req, "cib_callopt"), 10, 32) // An error leaves all options unset.
	reply := document.New("cib-reply", "t", "cib", "cib_op", op, "cib_callid", document.Get(req, "cib_callid"))
	var errno syscall.Errno
	var data []byte
	switch {
	case op == "noop":
	case !wantsResponse:
		return nil, fmt.Errorf("cibro: the asynchronous request %q is not supported; use Quorate's tools", op)
	case op == "register":
		s.isSBD = strings.HasPrefix(document.Get(req, "cib_clientname"), "sbd")
		document.Set(reply, "cib_clientid", "quorate")
	case op == "cib_notify" && document.Get(req, "cib_notify_type") == diffNotify:
		s.subscribe(document.Get(req, "cib_notify_activate") == "1")
	case op == string(cib.OpQuery) && options&unsupportedOptions == 0:
		if data, errno, err = s.query(ctx, document.Get(req, "cib_section")); err != nil {
			return nil, err
		}
	default:
		errno = syscall.EOPNOTSUPP
	}
	document.Set(reply, "cib_rc", strconv.Itoa(-int(errno)))
	if data == nil {
		return document.Compact(reply), nil
	}
	start := document.AppendStartTag(nil, reply, false)
	return slices.Concat(start, []byte("<cib_calldata>"), data, []byte("</cib_calldata></cib-reply>")), nil
}

// query returns a section of the CIB, or the reason for a refusal. Any other failure ends the connection, because sbd
// would otherwise go on reporting the state that it saw last.
func (s *session) query(ctx context.Context, section string) (data []byte, refusal syscall.Errno, err error) {
	select {
	case s.queried <- struct{}{}:
	default:
	}
	res, err := s.store.Do(ctx, cib.Request{Op: cib.OpQuery, Section: section})
	switch e, _ := errors.AsType[*cib.Error](err); {
	case e != nil && e.Code == cib.CodeNoPriv:
		return nil, syscall.EACCES, nil
	case e != nil && section != "" && cib.OutcomeOf(err) == cib.OutcomeRefused:
		return nil, syscall.ENXIO, nil
	case err != nil:
		return nil, 0, fmt.Errorf("cibro: query the CIB: %w", err)
	case s.isSBD:
		return withoutSchema(res.Output), 0, nil
	}
	return res.Output, 0, nil
}

var schemaAttribute = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(` validate-with="[^"]*"`) })

// withoutSchema makes a CIB name the schema "none". If sbd's libraries do not know the CIB's schema, or fail to upgrade
// from it, sbd stops watching and resets the node. The node states that sbd reads do not depend on the schema.
func withoutSchema(text []byte) []byte {
	const root = "<cib"
	if !bytes.HasPrefix(text, []byte(root+" ")) {
		return text
	}
	at := schemaAttribute().FindIndex(text)
	if at == nil {
		at = []int{len(root), len(root)}
	}
	return slices.Concat(text[:at[0]], []byte(` validate-with="none"`), text[at[1]:])
}

// notify sends notifications until ctx ends or the watch fails.
func (s *session) notify(ctx context.Context, send func(context.Context, []byte) error) error {
	w, err := s.store.Watch(ctx)
	if err != nil {
		return fmt.Errorf("cibro: watch the CIB: %w", err)
	}
	defer func() { _ = w.Close() }()
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	changed := make(chan struct{}, 1)
	wg.Go(func() {
		// The initial snapshot counts as a change, because the client's last query may be older.
		for {
			if _, err := w.Next(ctx); err != nil {
				fail(fmt.Errorf("cibro: watch the CIB: %w", err))
				return
			}
			select {
			case changed <- struct{}{}:
			default:
			}
		}
	})
	event := document.Compact(document.New("notify", "t", "cib_notify", "subt", diffNotify, "cib_rc", "0"))
	for await(ctx, changed) {
		select {
		case <-s.queried: // This query has preceded the notification.
		default:
		}
		if err := send(ctx, event); err != nil {
			return err
		}
		if await(ctx, s.queried) {
			await(ctx, time.After(notifyPause))
		}
	}
	return context.Cause(ctx)
}

// await reports whether a value has arrived before ctx ended.
func await[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}
