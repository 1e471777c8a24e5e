// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// errJoined is returned by the fake bus's Join method. It shows that the server permitted the join.
var errJoined = errors.New("joined")

type bus struct{ Bus }

func (bus) Join(context.Context, string) (messaging.Group, error) { return nil, errJoined }
func (bus) Close() error                                          { return nil }

type joinStream struct {
	grpc.BidiStreamingServer[pb.JoinRequest, pb.JoinResponse]
	ctx   context.Context
	group string
}

func (j joinStream) Context() context.Context { return j.ctx }

func (j joinStream) Recv() (*pb.JoinRequest, error) {
	return &pb.JoinRequest{Step: &pb.JoinRequest_Join{Join: &pb.Join{Group: j.group}}}, nil
}

// This test checks that only an administrator can join the process groups that are reserved for the cluster's own
// daemons. Permission to use other process groups must not be enough, because a member of a reserved group can
// read the cluster configuration and can stall the other members.
func TestReservedGroupsRequireAdministrator(t *testing.T) {
	for _, administers := range []bool{true, false} {
		s := &service{open: func(uint32) Bus { return bus{} }, isAdmin: func(context.Context) bool { return administers }}
		for group, own := range map[string]bool{messaging.GroupCIB: true, messaging.GroupController: true, "shop": false, "cib2": false} {
			err := s.Join(joinStream{ctx: t.Context(), group: group})
			if denied := status.Code(err) == codes.PermissionDenied; denied != (own && !administers) || !denied && !errors.Is(err, errJoined) {
				t.Errorf("join %s, administrator %v: %v", group, administers, err)
			}
		}
	}
}
