// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"
	"encoding/json"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/ipc"
	recordsv1 "github.com/quorate/quorate/proto/records/v1"
)

// Methods returns the access level that each method requires.
func Methods() ipc.MethodTable {
	return ipc.MethodTable{
		recordsv1.Records_Access_FullMethodName:      ipc.AccessRead,
		recordsv1.Records_Changes_FullMethodName:     ipc.AccessRead,
		recordsv1.Records_Reverse_FullMethodName:     ipc.AccessRead,
		recordsv1.Records_Inputs_FullMethodName:      ipc.AccessRead,
		recordsv1.Records_Read_FullMethodName:        ipc.AccessRead,
		recordsv1.Records_CheckDevice_FullMethodName: ipc.AccessWrite,
		recordsv1.Inspector_Machines_FullMethodName:  ipc.AccessRead,
	}
}

// Register adds the service to a server. The server's method table must include [Methods].
func Register(s *ipc.Server, as func(acl.User) records.Records) {
	recordsv1.RegisterRecordsServer(s, &service{as: as})
	recordsv1.RegisterInspectorServer(s, &service{as: as})
}

type service struct {
	recordsv1.UnimplementedRecordsServer
	recordsv1.UnimplementedInspectorServer
	as func(acl.User) records.Records
}

func (s *service) forCaller(ctx context.Context) records.Records {
	return s.as(acl.User(ipc.CallerOf(ctx, "")))
}

func (s *service) Access(ctx context.Context, _ *recordsv1.AccessRequest) (*recordsv1.AccessResponse, error) {
	a, err := s.forCaller(ctx).Access(ctx)
	return &recordsv1.AccessResponse{Roles: a.Roles, ReadOnly: a.ReadOnly, Hides: a.Hides, Blind: a.Blind, Protected: a.Protected}, err
}

func (s *service) Changes(ctx context.Context, _ *recordsv1.ChangesRequest) (*recordsv1.ChangesResponse, error) {
	list, err := s.forCaller(ctx).Changes(ctx)
	resp := &recordsv1.ChangesResponse{}
	for _, c := range list {
		resp.Changes = append(resp.Changes, &recordsv1.Change{
			Epoch:  c.Epoch,
			At:     timestamppb.New(c.At),
			User:   c.User,
			Client: c.Client,
			Node:   c.Node,
			Words:  c.Words,
		})
	}
	return resp, err
}

func (s *service) Reverse(ctx context.Context, r *recordsv1.ReverseRequest) (*recordsv1.ReverseResponse, error) {
	change, err := s.forCaller(ctx).Reverse(ctx, r.GetEpoch())
	if err != nil {
		return nil, err
	}
	return &recordsv1.ReverseResponse{Change: change.Bytes()}, nil
}

func (s *service) Inputs(ctx context.Context, _ *recordsv1.InputsRequest) (*recordsv1.InputsResponse, error) {
	list, nodes, err := s.forCaller(ctx).Inputs(ctx)
	resp := &recordsv1.InputsResponse{Nodes: nodes}
	for _, i := range list {
		resp.Inputs = append(resp.Inputs, &recordsv1.Input{Node: i.Node, Name: i.Name, Saved: timestamppb.New(i.Saved)})
	}
	return resp, err
}

func (s *service) Read(ctx context.Context, r *recordsv1.ReadRequest) (*recordsv1.ReadResponse, error) {
	data, err := s.forCaller(ctx).Read(ctx, r.GetNode(), r.GetName())
	return &recordsv1.ReadResponse{Data: data}, err
}

func (s *service) CheckDevice(ctx context.Context, r *recordsv1.CheckDeviceRequest) (*recordsv1.CheckDeviceResponse, error) {
	list, err := s.forCaller(ctx).CheckDevice(ctx, r.GetDevice())
	resp := &recordsv1.CheckDeviceResponse{}
	for _, c := range list {
		resp.Checks = append(resp.Checks, &recordsv1.Check{
			Node:    c.Node,
			Failure: strings.ToValidUTF8(c.Failure, "?"),
			Took:    durationpb.New(c.Took),
		})
	}
	return resp, err
}

func (s *service) Machines(ctx context.Context, _ *recordsv1.MachinesRequest) (*recordsv1.MachinesResponse, error) {
	reports, err := s.forCaller(ctx).Machines(ctx)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(reports)
	return &recordsv1.MachinesResponse{Reports: text}, err
}
