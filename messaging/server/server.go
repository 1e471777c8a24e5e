// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/server/wire"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// A Bus is the interface that the server exposes. It combines the client operations and the
// administrative operations of the messaging daemon.
type Bus interface {
	messaging.Bus
	messaging.Admin
}

// A batcher is a group that can return several events at once.
type batcher interface {
	NextBatch(ctx context.Context, count, size int) ([]messaging.Event, error)
}

// A shutdownAsker is a bus whose other clients may refuse a shutdown.
type shutdownAsker interface {
	TryShutdown(ctx context.Context) error
}

// Limits on one batch of deliveries.
const (
	batchEvents = 256
	batchBytes  = wire.MaxPart
)

// Methods returns the access level that each method requires. Operators may read the
// status, but changing votes or stopping the node requires root.
func Methods() ipc.MethodTable {
	return ipc.MethodTable{
		pb.Bus_Join_FullMethodName:             ipc.AccessWrite,
		pb.Bus_WatchQuorum_FullMethodName:      ipc.AccessRead,
		pb.Bus_Status_FullMethodName:           ipc.AccessRead,
		pb.Bus_Cmap_FullMethodName:             ipc.AccessRead,
		pb.Bus_Groups_FullMethodName:           ipc.AccessRead,
		pb.Bus_SetCmap_FullMethodName:          ipc.AccessAdmin,
		pb.Bus_SetExpectedVotes_FullMethodName: ipc.AccessAdmin,
		pb.Bus_SetVotes_FullMethodName:         ipc.AccessAdmin,
		pb.Bus_Reload_FullMethodName:           ipc.AccessAdmin,
		pb.Bus_WatchCmap_FullMethodName:        ipc.AccessRead,
		pb.Bus_ClearStats_FullMethodName:       ipc.AccessAdmin,
		pb.Bus_KillNode_FullMethodName:         ipc.AccessAdmin,
		pb.Bus_ReopenLogs_FullMethodName:       ipc.AccessAdmin,
		pb.Bus_Dump_FullMethodName:             ipc.AccessAdmin,
		pb.Bus_Shutdown_FullMethodName:         ipc.AccessAdmin,

		pb.Detector_WatchSilence_FullMethodName: ipc.AccessAdmin,
		pb.Detector_ReportGone_FullMethodName:   ipc.AccessAdmin,
	}
}

// New returns a gRPC server. The server uses the callback "open" to create an engine client for each connecting
// process.
func New(open func(pid uint32) Bus, log *slog.Logger, options ...ipc.Option) *ipc.Server {
	s := ipc.NewServer(Methods(), wire.Errors(), log, options...)
	shared := open(0)
	pb.RegisterBusServer(s, &service{open: open, shared: shared, isAdmin: s.Administers})
	if d, ok := shared.(messaging.Detector); ok {
		pb.RegisterDetectorServer(s, &detectorService{detector: d})
	}
	return s
}

type service struct {
	pb.UnimplementedBusServer
	open   func(pid uint32) Bus
	shared Bus // for calls that do not join a group
	// isAdmin reports whether the caller is root or the daemons' user.
	isAdmin func(ctx context.Context) bool
}

// Join serves one member of a process group for as long as its stream is open.
func (s *service) Join(stream grpc.BidiStreamingServer[pb.JoinRequest, pb.JoinResponse]) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	join := first.GetJoin()
	if join == nil {
		return fmt.Errorf("%w: the first request on the stream must be a request to join a group", messaging.ErrInvalid)
	}
	name := join.GetGroup()
	isReserved := messaging.IsReservedGroup(name)
	if isReserved && !s.isAdmin(stream.Context()) {
		return status.Errorf(codes.PermissionDenied, "messaging: group %q is reserved for the cluster; only root and user %s may join it",
			name, ipc.UserName)
	}
	var pid uint32
	if cred, ok := ipc.PeerCred(stream.Context()); ok && cred.PID > 0 {
		pid = uint32(cred.PID)
	}
	bus := s.open(pid)
	defer func() { _ = bus.Close() }()
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	g, err := bus.Join(ctx, join.GetGroup())
	if err != nil {
		return err
	}
	if err := stream.Send(&pb.JoinResponse{Self: wire.FromMember(g.Self())}); err != nil {
		return err
	}
	if isReserved && pid != 0 {
		go closeWhenKilled(ctx, int(pid), bus)
	}
	// The goroutine below does not leak. It exits when the stream ends, and gRPC ends the stream when Join
	// returns.
	ms := newMemberStream(stream)
	go func() { cancel(serveRequests(ctx, ms, g)) }()
	err = serveEvents(ctx, ms, g)
	if cause := context.Cause(ctx); errors.Is(cause, errLeft) {
		return nil
	}
	return err
}

// errLeft ends the stream of a member that asked to leave.
var errLeft = fmt.Errorf("server: the member left its group: %w", messaging.ErrClosed)

// A memberStream carries a member's requests and deliveries.
type memberStream struct {
	grpc.BidiStreamingServer[pb.JoinRequest, pb.JoinResponse]
	direct bool // messages are encoded by package wire
}

func newMemberStream(s grpc.BidiStreamingServer[pb.JoinRequest, pb.JoinResponse]) memberStream {
	g, ok := s.(*grpc.GenericServerStream[pb.JoinRequest, pb.JoinResponse])
	return memberStream{s, ok && ipc.IsDirect(g.ServerStream)}
}

// A request is a client request whose body is read into a pooled buffer. Reusing the buffer is safe because
// Multicast copies the body.
type request struct {
	wire.Request
	ipc.Memory
}

func (s memberStream) receive(r *request) error {
	if s.direct {
		return s.RecvMsg(r)
	}
	req, err := s.Recv()
	m := req.GetMulticast()
	r.Request = wire.Request{
		Leave: req.GetLeave() != nil,
		Other: m == nil && req.GetLeave() == nil,
		Body:  m.GetBody(),
		More:  m.GetMore(),
	}
	return err
}

func (s memberStream) deliver(ds wire.Deliveries) error {
	if s.direct {
		return s.SendMsg(&ds)
	}
	return s.Send(ds.Proto())
}

// serveRequests multicasts the client's messages in order. It returns the error that
// ended the loop.
func serveRequests(ctx context.Context, stream memberStream, g messaging.Group) error {
	var parts []byte
	var r request
	defer r.Free()
	for {
		r.Free()
		if err := stream.receive(&r); err != nil {
			return err
		}
		if r.Other {
			return fmt.Errorf("%w: unexpected request", messaging.ErrInvalid)
		}
		if r.Leave {
			if err := g.Leave(ctx); err != nil {
				return err
			}
			return errLeft
		}
		if len(parts)+len(r.Body) > messaging.MaxMessage {
			return messaging.ErrTooBig
		}
		if r.More || len(parts) > 0 {
			parts = append(parts, r.Body...)
			r.Body = parts
		}
		if r.More {
			continue
		}
		if err := g.Multicast(ctx, r.Body); err != nil {
			return err
		}
		parts = nil
	}
}

// serveEvents sends the group's events to the client.
func serveEvents(ctx context.Context, stream memberStream, g messaging.Group) error {
	for {
		evs, err := nextEvents(ctx, g)
		if err != nil {
			if cause := context.Cause(ctx); cause != nil {
				return cause
			}
			return err
		}
		out := wire.FromEvents(evs)
		for len(out) > 0 {
			n := countThatFit(out)
			if err := stream.deliver(out[:n]); err != nil {
				return err
			}
			out = out[n:]
		}
	}
}

func nextEvents(ctx context.Context, g messaging.Group) ([]messaging.Event, error) {
	if b, ok := g.(batcher); ok {
		return b.NextBatch(ctx, batchEvents, batchBytes)
	}
	ev, err := g.Next(ctx)
	return []messaging.Event{ev}, err
}

// countThatFit returns the number of events that fit in one response.
func countThatFit(ds wire.Deliveries) int {
	size := 0
	for i, d := range ds {
		size += len(d.Body)
		if i > 0 && size > 2*wire.MaxPart {
			return i
		}
	}
	return len(ds)
}

// WatchQuorum streams the quorum view to the client.
func (s *service) WatchQuorum(_ *pb.WatchQuorumRequest, stream grpc.ServerStreamingServer[pb.WatchQuorumResponse]) error {
	w, err := s.shared.WatchQuorum(stream.Context())
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	for {
		v, err := w.Next(stream.Context())
		if err != nil {
			return err
		}
		if err := stream.Send(&pb.WatchQuorumResponse{View: wire.FromView(v)}); err != nil {
			return err
		}
	}
}

// Status returns the node's status.
func (s *service) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	st, err := s.shared.Status(ctx)
	if err != nil {
		return nil, err
	}
	return wire.FromStatus(st), nil
}

// Cmap returns the cmap keys that have the requested prefix.
func (s *service) Cmap(ctx context.Context, req *pb.CmapRequest) (*pb.CmapResponse, error) {
	entries, err := s.shared.Cmap(ctx, req.GetPrefix())
	if err != nil {
		return nil, err
	}
	out := &pb.CmapResponse{}
	for _, e := range entries {
		out.Entries = append(out.Entries, wire.FromEntry(e))
	}
	return out, nil
}

// SetCmap sets a cmap key.
func (s *service) SetCmap(ctx context.Context, req *pb.SetCmapRequest) (*pb.SetCmapResponse, error) {
	return &pb.SetCmapResponse{}, s.shared.SetCmap(ctx, wire.ToEntry(req.GetEntry()))
}

// SetExpectedVotes changes the expected votes.
func (s *service) SetExpectedVotes(ctx context.Context, req *pb.SetExpectedVotesRequest) (*pb.SetExpectedVotesResponse, error) {
	return &pb.SetExpectedVotesResponse{}, s.shared.SetExpectedVotes(ctx, req.GetVotes())
}

// SetVotes changes one node's votes.
func (s *service) SetVotes(ctx context.Context, req *pb.SetVotesRequest) (*pb.SetVotesResponse, error) {
	return &pb.SetVotesResponse{}, s.shared.SetVotes(ctx, messaging.NodeID(req.GetNode()), req.GetVotes())
}

// Groups returns the groups and their members.
func (s *service) Groups(ctx context.Context, _ *pb.GroupsRequest) (*pb.GroupsResponse, error) {
	gs, err := s.shared.Groups(ctx)
	if err != nil {
		return nil, err
	}
	return wire.FromGroups(gs), nil
}

// Reload makes all nodes reload their configuration. If the reload fails on any node, all nodes keep their current
// configuration.
func (s *service) Reload(ctx context.Context, _ *pb.ReloadRequest) (*pb.ReloadResponse, error) {
	r, err := s.shared.Reload(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.ReloadResponse{Changed: r.Changed, Kept: r.Kept}, nil
}

// WatchCmap streams the requested cmap keys and their changes to the client.
func (s *service) WatchCmap(req *pb.WatchCmapRequest, stream grpc.ServerStreamingServer[pb.WatchCmapResponse]) error {
	w, err := s.shared.WatchCmap(stream.Context(), req.GetPrefix())
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	for {
		changes, err := w.Next(stream.Context())
		if err != nil {
			return err
		}
		out := &pb.WatchCmapResponse{}
		for _, c := range changes {
			out.Changes = append(out.Changes, wire.FromChange(c))
			if len(out.Changes) == batchChanges {
				if err := stream.Send(out); err != nil {
					return err
				}
				out = &pb.WatchCmapResponse{}
			}
		}
		if err := stream.Send(out); err != nil {
			return err
		}
	}
}

// batchChanges limits the number of key changes in one response.
const batchChanges = 4096

// ClearStats resets one group of statistics counters: totem, knet, ipc, schedmiss or all.
func (s *service) ClearStats(ctx context.Context, req *pb.ClearStatsRequest) (*pb.ClearStatsResponse, error) {
	return &pb.ClearStatsResponse{}, s.shared.ClearStats(ctx, req.GetPart())
}

// KillNode makes another node's daemon exit.
func (s *service) KillNode(ctx context.Context, req *pb.KillNodeRequest) (*pb.KillNodeResponse, error) {
	return &pb.KillNodeResponse{}, s.shared.KillNode(ctx, messaging.NodeID(req.GetNode()))
}

// ReopenLogs reopens the log files.
func (s *service) ReopenLogs(ctx context.Context, _ *pb.ReopenLogsRequest) (*pb.ReopenLogsResponse, error) {
	return &pb.ReopenLogsResponse{}, s.shared.ReopenLogs(ctx)
}

// Dump writes the flight recorder's data to a file.
func (s *service) Dump(ctx context.Context, _ *pb.DumpRequest) (*pb.DumpResponse, error) {
	path, err := s.shared.Dump(ctx)
	return &pb.DumpResponse{Path: path}, err
}

// Shutdown makes this node's daemon exit.
func (s *service) Shutdown(ctx context.Context, req *pb.ShutdownRequest) (*pb.ShutdownResponse, error) {
	if b, ok := s.shared.(shutdownAsker); ok && req.GetAsk() {
		return &pb.ShutdownResponse{}, b.TryShutdown(ctx)
	}
	return &pb.ShutdownResponse{}, s.shared.Shutdown(ctx)
}
