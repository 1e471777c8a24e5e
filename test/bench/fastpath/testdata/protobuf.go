// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"google.golang.org/protobuf/proto"

	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// BenchmarkCodec adds this file to the wire package to replace the hand-written methods.

func (r *Request) AppendFrame(b []byte) ([]byte, error) {
	m := &pb.JoinRequest{Step: &pb.JoinRequest_Multicast{Multicast: &pb.Multicast{Body: r.Body, More: r.More}}}
	if r.Leave {
		m.Step = &pb.JoinRequest_Leave{Leave: &pb.Leave{}}
	}
	return proto.MarshalOptions{}.MarshalAppend(b, m)
}

func (r *Request) ParseFrame(b []byte) error {
	var req pb.JoinRequest
	err := proto.Unmarshal(b, &req)
	m, leave := req.GetMulticast(), req.GetLeave() != nil
	*r = Request{Body: m.GetBody(), More: m.GetMore(), Leave: leave, Other: m == nil && !leave}
	return err
}

func (ds *Deliveries) AppendFrame(b []byte) ([]byte, error) {
	return proto.MarshalOptions{}.MarshalAppend(b, ds.Proto())
}

func (ds *Deliveries) ParseFrame(b []byte) error {
	var resp pb.JoinResponse
	err := proto.Unmarshal(b, &resp)
	*ds = FromProto(&resp)
	return err
}
