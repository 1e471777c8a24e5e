// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/server/wire"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// maxReadAhead limits how many events are read ahead of the caller. Further events wait
// in the daemon, which disconnects a reader that falls too far behind.
const maxReadAhead = 256

type joinStream = grpc.BidiStreamingClient[pb.JoinRequest, pb.JoinResponse]

// A group is the client's handle for its membership in one process group. It talks to the daemon over a stream.
// One goroutine receives events. If the stream uses gRPC, a second goroutine sends messages.
type group struct {
	bus     *Bus
	stream  joinStream
	direct  *ipc.DirectStream // nil if the stream uses gRPC
	sending chan struct{}     // semaphore held while a message is sent on a direct stream
	cancel  context.CancelFunc
	self    messaging.MemberID
	out     chan request
	events  chan event
	ended   chan struct{}
	err     error // set before ended is closed

	reuse bool   // reuse message buffers
	read  *frame // buffer of the last event returned by Next, or nil
}

// Callers find the ExpectBurst method by a type assertion, so check its signature at compile time.
var _ interface{ ExpectBurst() } = (*group)(nil)

// An event is a process group event that is waiting for the caller to read it. If message
// buffers are reused, the frame field points to the buffer that holds the message's body.
type event struct {
	messaging.Event
	frame *frame
}

// A request is a message to send or a request to leave.
type request struct {
	body  []byte
	leave bool
}

// Join makes the caller a member of a group.
func (b *Bus) Join(ctx context.Context, name string) (messaging.Group, error) {
	sctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, cancel) // ctx can cancel the stream only until the daemon first responds
	g := &group{
		bus:     b,
		cancel:  cancel,
		out:     make(chan request),
		sending: make(chan struct{}, 1),
		events:  make(chan event, maxReadAhead),
		ended:   make(chan struct{}),
		reuse:   b.reuse,
	}
	err := g.open(sctx, name)
	if err == nil && !stop() {
		err = ctx.Err()
	}
	if err == nil && !b.addGroup(g) {
		err = messaging.ErrClosed
	}
	if err != nil {
		cancel()
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, fmt.Errorf("join group %q: %w", name, b.err(err))
	}
	go g.receive()
	if g.direct == nil {
		go g.send()
	}
	return g, nil
}

func (g *group) open(ctx context.Context, name string) (err error) {
	if g.stream, err = g.bus.rpc.Join(ctx); err != nil {
		return err
	}
	if s, ok := g.stream.(*grpc.GenericClientStream[pb.JoinRequest, pb.JoinResponse]); ok {
		g.direct, _ = s.ClientStream.(*ipc.DirectStream)
	}
	joinRequest := &pb.JoinRequest{Step: &pb.JoinRequest_Join{Join: &pb.Join{Group: name}}}
	if err := g.stream.Send(joinRequest); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	first, err := g.stream.Recv()
	if err != nil {
		return err
	}
	g.self = wire.ToMember(first.GetSelf())
	return nil
}

func (b *Bus) addGroup(g *group) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.closed {
		b.groups[g] = true
	}
	return !b.closed
}

func (b *Bus) removeGroup(g *group) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.groups, g)
}

// receive queues events for the caller and reassembles large messages.
func (g *group) receive() {
	defer g.cancel()
	defer g.bus.removeGroup(g)
	defer close(g.ended)
	var parts []byte
	var ds wire.Deliveries
	var f *frame // nil unless buffers are reused
	for {
		f.release()
		if g.reuse {
			f = newFrame()
		}
		var err error
		if ds, err = g.receiveBatch(ds, f); err != nil {
			g.err = closeError(g.bus.err(err))
			return
		}
		for i := range ds {
			d := &ds[i]
			out := event{Event: d.Change}
			if d.Change == nil {
				whole := !d.More && len(parts) == 0
				if !whole {
					if len(parts)+len(d.Body) > messaging.MaxMessage {
						g.err = messaging.ErrTooBig
						return
					}
					parts = append(parts, d.Body...)
					d.Body = parts
				}
				if d.More {
					continue
				}
				parts = nil
				out.Event = &messaging.Message{From: d.From, Body: d.Body, Transitional: d.Transitional}
				if whole && f != nil {
					f.refs.Add(1)
					out.frame = f
				}
			}
			select {
			case g.events <- out:
			case <-g.stream.Context().Done():
				g.err = messaging.ErrClosed
				return
			}
		}
		clear(ds) // let the garbage collector free the message bodies
	}
}

// receiveBatch receives the next batch of events from the daemon. It reuses the storage of the
// previous batch, which the caller passes in. If the frame f is not nil, the message bodies are
// stored in that frame's buffer.
func (g *group) receiveBatch(last wire.Deliveries, f *frame) (wire.Deliveries, error) {
	if g.direct == nil {
		r, err := g.stream.Recv()
		return wire.FromProto(r), err
	}
	var into ipc.Framed = &last
	if f != nil {
		into = borrowedEvents{&last, f}
	}
	err := g.direct.RecvMsg(into)
	return last, err
}

// closeError converts the error that ended a stream into the error to return to the caller. It is used for the
// streams of both process groups and watches.
func closeError(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return messaging.ErrClosed
	}
	if errors.Is(err, messaging.ErrCutOff) || errors.Is(err, messaging.ErrClosed) {
		return err
	}
	return fmt.Errorf("%w: %w", messaging.ErrClosed, err)
}

// send transmits the messages queued by Multicast, splitting them into parts.
func (g *group) send() {
	for {
		select {
		case <-g.ended:
			return
		case r := <-g.out:
			if r.leave {
				_ = g.stream.Send(&pb.JoinRequest{Step: &pb.JoinRequest_Leave{Leave: &pb.Leave{}}})
				continue
			}
			for body := r.body; ; {
				req, rest := nextPart(body)
				multicast := &pb.JoinRequest_Multicast{Multicast: &pb.Multicast{Body: req.Body, More: req.More}}
				if err := g.stream.Send(&pb.JoinRequest{Step: multicast}); err != nil {
					return // the receiving goroutine reports the error
				}
				body = rest
				if len(body) == 0 {
					break
				}
			}
		}
	}
}

// nextPart returns the request for the first part of body, and the remainder.
func nextPart(body []byte) (req *wire.Request, rest []byte) {
	part := body[:min(len(body), wire.MaxPart)]
	rest = body[len(part):]
	return &wire.Request{Body: part, More: len(rest) > 0}, rest
}

// sendDirect sends a message from the caller's goroutine. Once the first part has been
// sent, it sends the rest even if ctx is canceled.
func (g *group) sendDirect(ctx context.Context, body []byte) error {
	select {
	case g.sending <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-g.sending }()
	for {
		req, rest := nextPart(body)
		err := g.direct.SendContext(ctx, req)
		if errors.Is(err, io.EOF) {
			<-g.ended // the receiving goroutine sets the error
			return g.err
		}
		body = rest
		if err != nil || len(body) == 0 {
			return err
		}
		ctx = g.direct.Context()
	}
}

// Self returns the ID that identifies the caller within the group.
func (g *group) Self() messaging.MemberID { return g.self }

// Multicast passes body to the daemon. It blocks while the stream is full.
func (g *group) Multicast(ctx context.Context, body []byte) error {
	if len(body) > messaging.MaxMessage {
		return fmt.Errorf("%w: %d bytes", messaging.ErrTooBig, len(body))
	}
	if g.direct == nil {
		return g.enqueue(ctx, request{body: bytes.Clone(body)})
	}
	if err := g.endError(); err != nil {
		return err
	}
	return g.sendDirect(ctx, body)
}

// ExpectBurst is a hint that the caller is about to call Multicast several times. The messages are
// then sent to the daemon together. The hint has no effect on a gRPC stream.
func (g *group) ExpectBurst() {
	if g.direct != nil {
		g.direct.ExpectBurst()
	}
}

// endError returns nil while the caller is a member of the group. Afterwards, it
// returns the reason why the membership ended.
func (g *group) endError() error {
	select {
	case <-g.ended:
		return g.err
	default:
		return nil
	}
}

func (g *group) enqueue(ctx context.Context, r request) error {
	// Check for the end of the membership first, because the sending goroutine might still be running after the
	// membership has ended.
	if err := g.endError(); err != nil {
		return err
	}
	select {
	case g.out <- r:
		return nil
	case <-g.ended:
		return g.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Next waits for the next event.
func (g *group) Next(ctx context.Context) (messaging.Event, error) {
	g.read.release()
	g.read = nil
	select {
	case ev := <-g.events:
		return g.takeEvent(ev), nil
	default:
	}
	select {
	case ev := <-g.events:
		return g.takeEvent(ev), nil
	case <-g.ended:
		// The membership has ended. Return any events that are still queued before
		// reporting that.
		select {
		case ev := <-g.events:
			return g.takeEvent(ev), nil
		default:
			return nil, g.err
		}
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// takeEvent unwraps a queued event for the caller, and keeps the event's buffer valid until
// the next call to Next.
func (g *group) takeEvent(ev event) messaging.Event {
	g.read = ev.frame
	return ev.Event
}

// Leave ends the membership.
func (g *group) Leave(ctx context.Context) error {
	defer g.cancel()
	if err := g.requestLeave(ctx); err != nil {
		if errors.Is(err, messaging.ErrClosed) {
			return nil
		}
		return err
	}
	for {
		select {
		case <-g.ended:
			return nil
		case <-g.events: // discard the remaining events
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// requestLeave tells the daemon that this member is leaving.
func (g *group) requestLeave(ctx context.Context) error {
	if g.direct == nil {
		return g.enqueue(ctx, request{leave: true})
	}
	err := g.direct.SendContext(ctx, &wire.Request{Leave: true})
	if errors.Is(err, io.EOF) {
		return messaging.ErrClosed
	}
	return err
}
