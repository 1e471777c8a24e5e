// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"cmp"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc/codes"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// MaxPart is the maximum size of one part of a message. Larger messages are split, so
// that they do not block other traffic on the same connection for long.
const MaxPart = 1 << 20

// Errors returns the table that maps the layer's sentinel errors to gRPC statuses.
func Errors() ipc.ErrorTable {
	return ipc.ErrorTable{
		{Err: messaging.ErrCutOff, Code: codes.ResourceExhausted, Reason: "CUT_OFF"},
		{Err: messaging.ErrClosed, Code: codes.Aborted, Reason: "CLOSED"},
		{Err: messaging.ErrTooBig, Code: codes.InvalidArgument, Reason: "TOO_BIG"},
		{Err: messaging.ErrRefused, Code: codes.FailedPrecondition, Reason: "REFUSED"},
		{Err: messaging.ErrAgain, Code: codes.Aborted, Reason: "AGAIN"},
		{Err: messaging.ErrReadOnly, Code: codes.PermissionDenied, Reason: "READ_ONLY"},
		{Err: messaging.ErrNoKey, Code: codes.NotFound, Reason: "NO_KEY"},
		{Err: messaging.ErrNoNode, Code: codes.NotFound, Reason: "NO_NODE"},
		{Err: messaging.ErrUnsafe, Code: codes.InvalidArgument, Reason: "UNSAFE"},
		{Err: messaging.ErrInvalid, Code: codes.InvalidArgument, Reason: "INVALID"},
		{Err: messaging.ErrStale, Code: codes.FailedPrecondition, Reason: "STALE"},
	}
}

func fromConfigChange(c *messaging.ConfigChange) *pb.ConfigChange {
	return &pb.ConfigChange{
		Ring:    fromRing(c.Ring),
		Members: fromMembers(c.Members),
		Joined:  fromChanges(c.Joined),
		Left:    fromChanges(c.Left),
	}
}

func toConfigChange(c *pb.ConfigChange) *messaging.ConfigChange {
	out := &messaging.ConfigChange{Ring: toRing(c.GetRing()), Joined: toChanges(c.GetJoined()), Left: toChanges(c.GetLeft())}
	for _, m := range c.GetMembers() {
		out.Members = append(out.Members, ToMember(m))
	}
	return out
}

// FromMember converts a member ID to its protobuf form.
func FromMember(m messaging.MemberID) *pb.MemberID {
	return &pb.MemberID{Node: uint32(m.Node), Client: m.Client}
}

// ToMember converts a member ID from its protobuf form.
func ToMember(m *pb.MemberID) messaging.MemberID {
	return messaging.MemberID{Node: messaging.NodeID(m.GetNode()), Client: m.GetClient()}
}

func fromMembers(ms []messaging.MemberID) []*pb.MemberID {
	out := make([]*pb.MemberID, 0, len(ms))
	for _, m := range ms {
		out = append(out, FromMember(m))
	}
	return out
}

func fromChanges(cs []messaging.MemberChange) []*pb.MemberChange {
	out := make([]*pb.MemberChange, 0, len(cs))
	for _, c := range cs {
		out = append(out, &pb.MemberChange{Member: FromMember(c.Member), Reason: pb.Reason(c.Reason)})
	}
	return out
}

func toChanges(cs []*pb.MemberChange) []messaging.MemberChange {
	var out []messaging.MemberChange
	for _, c := range cs {
		out = append(out, messaging.MemberChange{Member: ToMember(c.GetMember()), Reason: messaging.Reason(c.GetReason())})
	}
	return out
}

func fromRing(r messaging.RingID) *pb.RingID { return &pb.RingID{Rep: uint32(r.Rep), Seq: r.Seq} }

func toRing(r *pb.RingID) messaging.RingID {
	return messaging.RingID{Rep: messaging.NodeID(r.GetRep()), Seq: r.GetSeq()}
}

// FromView converts a quorum view to its protobuf form.
func FromView(v messaging.QuorumView) *pb.QuorumView {
	out := &pb.QuorumView{
		Ring: fromRing(v.Ring), Quorate: v.Quorate, ExpectedVotes: v.ExpectedVotes, TotalVotes: v.TotalVotes, Quorum: v.Quorum,
		Self: uint32(v.Self), WaitForAll: v.WaitForAll, Flags: v.Flags, DeviceVotes: v.DeviceVotes,
	}
	for _, n := range v.Nodes {
		out.Nodes = append(out.Nodes, &pb.Node{
			Id: uint32(n.ID), Name: n.Name, Addr: n.Addr, Votes: n.Votes, Member: n.Member, JoinedRing: n.JoinedRing, Unused: n.Unused,
		})
	}
	return out
}

// ToView converts a quorum view from its protobuf form.
func ToView(v *pb.QuorumView) messaging.QuorumView {
	out := messaging.QuorumView{
		Ring: toRing(v.GetRing()), Quorate: v.GetQuorate(), ExpectedVotes: v.GetExpectedVotes(), TotalVotes: v.GetTotalVotes(),
		Quorum: v.GetQuorum(), Self: messaging.NodeID(v.GetSelf()), WaitForAll: v.GetWaitForAll(), Flags: v.GetFlags(),
		DeviceVotes: v.GetDeviceVotes(),
	}
	for _, n := range v.GetNodes() {
		out.Nodes = append(out.Nodes, messaging.Node{
			ID:         messaging.NodeID(n.GetId()),
			Name:       n.GetName(),
			Addr:       n.GetAddr(),
			Votes:      n.GetVotes(),
			Member:     n.GetMember(),
			JoinedRing: n.GetJoinedRing(),
			Unused:     n.GetUnused(),
		})
	}
	return out
}

// FromStatus converts a node's status to its protobuf form.
func FromStatus(s messaging.Status) *pb.StatusResponse {
	out := &pb.StatusResponse{
		View: FromView(s.View), Self: uint32(s.Self), Name: s.Name, ClusterName: s.ClusterName, Transport: s.Transport,
		Version: s.Version, State: s.State, RotationNs: int64(s.Rotation),
	}
	for _, l := range s.Links {
		out.Links = append(out.Links, &pb.Link{
			Number:    uint32(l.Number),
			LocalAddr: l.LocalAddr,
			Peer:      uint32(l.Peer),
			PeerAddr:  l.PeerAddr,
			Connected: l.Connected,
			Enabled:   l.Enabled,
		})
	}
	return out
}

// ToStatus converts a node's status from its protobuf form.
func ToStatus(s *pb.StatusResponse) messaging.Status {
	out := messaging.Status{
		View: ToView(s.GetView()), Self: messaging.NodeID(s.GetSelf()), Name: s.GetName(), ClusterName: s.GetClusterName(),
		Transport: s.GetTransport(), Version: s.GetVersion(), State: s.GetState(), Rotation: time.Duration(s.GetRotationNs()),
	}
	for _, l := range s.GetLinks() {
		out.Links = append(out.Links, messaging.Link{
			Number: int(l.GetNumber()), LocalAddr: l.GetLocalAddr(), Peer: messaging.NodeID(l.GetPeer()), PeerAddr: l.GetPeerAddr(),
			Connected: l.GetConnected(), Enabled: l.GetEnabled(),
		})
	}
	return out
}

// splitText prepares text that may hold any bytes, such as a name that a C program has chosen. A protobuf string must be
// valid UTF-8, or the whole message fails. Invalid text is therefore returned both repaired and raw.
func splitText(s string) (valid string, raw []byte) {
	if utf8.ValidString(s) {
		return s, nil
	}
	return strings.ToValidUTF8(s, "\uFFFD"), []byte(s)
}

// FromEntry converts a cmap entry to its protobuf form.
func FromEntry(e messaging.CmapEntry) *pb.CmapEntry {
	value, raw := splitText(e.Value)
	return &pb.CmapEntry{Key: e.Key, Type: e.Type, Value: value, RawValue: raw}
}

// ToEntry converts a cmap entry from its protobuf form.
func ToEntry(e *pb.CmapEntry) messaging.CmapEntry {
	return messaging.CmapEntry{Key: e.GetKey(), Type: e.GetType(), Value: cmp.Or(string(e.GetRawValue()), e.GetValue())}
}

// FromChange converts a cmap change to its protobuf form.
func FromChange(c messaging.CmapChange) *pb.CmapChange {
	return &pb.CmapChange{Event: pb.CmapEvent(c.Event), Entry: FromEntry(c.Entry)}
}

// ToChange converts a cmap change from its protobuf form.
func ToChange(c *pb.CmapChange) messaging.CmapChange {
	return messaging.CmapChange{Event: messaging.CmapEvent(c.GetEvent()), Entry: ToEntry(c.GetEntry())}
}

// FromGroups converts a list of process groups to its protobuf form.
func FromGroups(gs []messaging.GroupInfo) *pb.GroupsResponse {
	out := &pb.GroupsResponse{}
	for _, g := range gs {
		name, raw := splitText(g.Name)
		p := &pb.Group{Name: name, RawName: raw}
		for _, m := range g.Members {
			p.Members = append(p.Members, &pb.GroupMember{Id: FromMember(m.ID), Pid: m.PID, Addr: m.Addr})
		}
		out.Groups = append(out.Groups, p)
	}
	return out
}

// ToGroups converts a list of process groups from its protobuf form.
func ToGroups(r *pb.GroupsResponse) []messaging.GroupInfo {
	var out []messaging.GroupInfo
	for _, g := range r.GetGroups() {
		info := messaging.GroupInfo{Name: cmp.Or(string(g.GetRawName()), g.GetName())}
		for _, m := range g.GetMembers() {
			info.Members = append(info.Members, messaging.GroupMember{ID: ToMember(m.GetId()), PID: m.GetPid(), Addr: m.GetAddr()})
		}
		out = append(out, info)
	}
	return out
}
