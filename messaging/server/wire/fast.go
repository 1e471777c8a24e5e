// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// This file contains a hand-written protobuf codec for the requests and events of process group members, which
// make up most of the daemon's traffic. The codec produces the same bytes as the protobuf library. Unlike the
// library, it does not copy each message body or allocate nested protobuf messages. The field numbers are defined
// in proto/messaging/v1.

var (
	_ ipc.Framed = (*Request)(nil)
	_ ipc.Framed = (*Deliveries)(nil)
)

// A Request is the hand-encoded equivalent of a pb.JoinRequest. It is used for every request on a Join stream
// except the first. A Request carries a message, a part of a message, or a request to leave the group.
type Request struct {
	Body  []byte
	More  bool // parts of the same message follow
	Leave bool
	Other bool // the request is of an unknown kind
}

// AppendFrame encodes the request as a pb.JoinRequest.
func (r *Request) AppendFrame(b []byte) ([]byte, error) {
	if r.Leave {
		b = protowire.AppendTag(b, 3, protowire.BytesType)
		return protowire.AppendBytes(b, nil), nil
	}
	size := sizeBytes(r.Body) + sizeBool(r.More)
	b = protowire.AppendTag(b, 2, protowire.BytesType)
	b = protowire.AppendVarint(b, uint64(size))
	return appendPart(b, 1, r.Body, r.More), nil
}

// ParseFrame decodes a request. Its body aliases b.
func (r *Request) ParseFrame(b []byte) error {
	*r = Request{Other: true}
	return forEachField(b, func(num protowire.Number, v []byte, _ uint64) error {
		switch num {
		case 2:
			*r = Request{}
			return forEachField(v, func(num protowire.Number, v []byte, n uint64) error {
				switch num {
				case 1:
					r.Body = v
				case 2:
					r.More = n != 0
				}
				return nil
			})
		case 3:
			*r = Request{Leave: true}
		}
		return nil
	})
}

// A Delivery is one event for a member: a group change, a message, or a part of a
// message.
type Delivery struct {
	Change *messaging.ConfigChange
	From   messaging.MemberID
	Body   []byte
	More   bool // parts of the same message follow
	// Transitional has the same meaning as [messaging.Message.Transitional].
	Transitional bool
}

// Deliveries are the events of a pb.JoinResponse.
type Deliveries []Delivery

// FromEvents converts events to deliveries, splitting large messages into parts.
func FromEvents(evs []messaging.Event) Deliveries {
	out := make(Deliveries, 0, len(evs))
	for _, ev := range evs {
		switch ev := ev.(type) {
		case *messaging.Message:
			for body := ev.Body; ; {
				part := body[:min(len(body), MaxPart)]
				body = body[len(part):]
				out = append(out, Delivery{From: ev.From, Body: part, More: len(body) > 0, Transitional: ev.Transitional})
				if len(body) == 0 {
					break
				}
			}
		case *messaging.ConfigChange:
			out = append(out, Delivery{Change: ev})
		}
	}
	return out
}

// Proto returns the events as a protobuf message.
func (ds Deliveries) Proto() *pb.JoinResponse {
	out := &pb.JoinResponse{Events: make([]*pb.Event, 0, len(ds))}
	for _, d := range ds {
		out.Events = append(out.Events, d.proto())
	}
	return out
}

func (d *Delivery) proto() *pb.Event {
	if d.Change != nil {
		return &pb.Event{Kind: &pb.Event_ConfigChange{ConfigChange: fromConfigChange(d.Change)}}
	}
	m := &pb.Message{From: FromMember(d.From), Body: d.Body, More: d.More, Transitional: d.Transitional}
	return &pb.Event{Kind: &pb.Event_Message{Message: m}}
}

// FromProto returns the events of a protobuf message.
func FromProto(r *pb.JoinResponse) Deliveries {
	out := make(Deliveries, 0, len(r.GetEvents()))
	for _, ev := range r.GetEvents() {
		switch k := ev.GetKind().(type) {
		case *pb.Event_ConfigChange:
			out = append(out, Delivery{Change: toConfigChange(k.ConfigChange)})
		case *pb.Event_Message:
			m := k.Message
			out = append(out, Delivery{
				From: ToMember(m.GetFrom()), Body: m.GetBody(), More: m.GetMore(), Transitional: m.GetTransitional(),
			})
		}
	}
	return out
}

// AppendFrame encodes the events as a pb.JoinResponse.
func (ds *Deliveries) AppendFrame(b []byte) ([]byte, error) {
	for i := range *ds {
		d := &(*ds)[i]
		b = protowire.AppendTag(b, 2, protowire.BytesType)
		if d.Change != nil || d.Transitional {
			ev, err := proto.Marshal(d.proto())
			if err != nil {
				return b, err
			}
			b = protowire.AppendBytes(b, ev)
			continue
		}
		from := sizeVarint(uint64(d.From.Node)) + sizeVarint(d.From.Client)
		size := tagSize + protowire.SizeBytes(from) + sizeBytes(d.Body) + sizeBool(d.More)
		b = protowire.AppendVarint(b, uint64(tagSize+protowire.SizeBytes(size)))
		b = protowire.AppendTag(b, 1, protowire.BytesType)
		b = protowire.AppendVarint(b, uint64(size))
		b = protowire.AppendTag(b, 1, protowire.BytesType)
		b = protowire.AppendVarint(b, uint64(from))
		b = appendVarint(b, 1, uint64(d.From.Node))
		b = appendVarint(b, 2, d.From.Client)
		b = appendPart(b, 2, d.Body, d.More)
	}
	return b, nil
}

// ParseFrame decodes events. Their bodies alias b.
func (ds *Deliveries) ParseFrame(b []byte) error {
	*ds = (*ds)[:0]
	return forEachField(b, func(num protowire.Number, ev []byte, _ uint64) error {
		if num != 2 {
			return nil
		}
		return forEachField(ev, func(num protowire.Number, v []byte, _ uint64) error {
			switch num {
			case 1:
				d, err := parseMessage(v)
				*ds = append(*ds, d)
				return err
			case 2:
				var c pb.ConfigChange
				err := proto.Unmarshal(v, &c)
				*ds = append(*ds, Delivery{Change: toConfigChange(&c)})
				return err
			}
			return nil
		})
	})
}

func parseMessage(b []byte) (d Delivery, err error) {
	err = forEachField(b, func(num protowire.Number, v []byte, n uint64) error {
		switch num {
		case 1:
			return forEachField(v, func(num protowire.Number, _ []byte, n uint64) error {
				switch num {
				case 1:
					d.From.Node = messaging.NodeID(n)
				case 2:
					d.From.Client = n
				}
				return nil
			})
		case 2:
			d.Body = v
		case 3:
			d.More = n != 0
		case 4:
			d.Transitional = n != 0
		}
		return nil
	})
	return d, err
}

// forEachField calls f for each field of a protobuf message, and passes it the
// field's bytes or varint value.
func forEachField(b []byte, f func(num protowire.Number, v []byte, n uint64) error) error {
	for len(b) > 0 {
		num, typ, n := protowire.ConsumeTag(b)
		if n < 0 {
			return protowire.ParseError(n)
		}
		b = b[n:]
		var v []byte
		var x uint64
		switch typ {
		case protowire.BytesType:
			v, n = protowire.ConsumeBytes(b)
			v = slices.Clip(v)
		case protowire.VarintType:
			x, n = protowire.ConsumeVarint(b)
		default:
			n = protowire.ConsumeFieldValue(num, typ, b)
		}
		if n < 0 {
			return protowire.ParseError(n)
		}
		b = b[n:]
		if typ == protowire.BytesType || typ == protowire.VarintType {
			if err := f(num, v, x); err != nil {
				return err
			}
		}
	}
	return nil
}

// tagSize is the size in bytes of a protobuf tag, for field numbers up to 15.
const tagSize = 1

// The size and append helpers omit a field that has its zero value, as protobuf does.

func sizeVarint(v uint64) int {
	if v == 0 {
		return 0
	}
	return tagSize + protowire.SizeVarint(v)
}

func sizeBytes(v []byte) int {
	if len(v) == 0 {
		return 0
	}
	return tagSize + protowire.SizeBytes(len(v))
}

func sizeBool(v bool) int {
	if v {
		return tagSize + 1
	}
	return 0
}

func appendVarint(b []byte, num protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, num, protowire.VarintType), v)
}

// appendPart encodes one part of a message as two protobuf fields. Field number num holds the body, and field
// number num+1 is set if more parts follow.
func appendPart(b []byte, num protowire.Number, body []byte, more bool) []byte {
	if len(body) > 0 {
		b = protowire.AppendBytes(protowire.AppendTag(b, num, protowire.BytesType), body)
	}
	if more {
		b = appendVarint(b, num+1, 1)
	}
	return b
}
