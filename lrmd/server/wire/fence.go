// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// FromFenceCall converts a fence device call to its protobuf message. The start callback
// and the agent's environment are not sent.
func FromFenceCall(c fence.Call) *lrmdv1.FenceRequest {
	return &lrmdv1.FenceRequest{
		Device: c.Device, Agent: c.Agent, Params: c.Params, Action: c.Action, Target: c.Target, NodeId: c.NodeID,
		Timeout: durationpb.New(c.Timeout),
	}
}

// ToFenceCall is the inverse of [FromFenceCall].
func ToFenceCall(r *lrmdv1.FenceRequest) fence.Call {
	return fence.Call{
		Device:  r.GetDevice(),
		Agent:   r.GetAgent(),
		Params:  r.GetParams(),
		Action:  r.GetAction(),
		Target:  r.GetTarget(),
		NodeID:  r.GetNodeId(),
		Timeout: r.GetTimeout().AsDuration(),
	}
}

// FromFencing converts a fence agent's result to its protobuf message.
func FromFencing(r agents.Result, hosts []string) *lrmdv1.FenceResponse {
	return &lrmdv1.FenceResponse{
		ExitCode: int32(r.Exit), Status: int32(r.Status), ExitReason: strings.ToValidUTF8(r.Reason, "?"), Hosts: hosts,
	}
}

// ToFencing is the inverse of [FromFencing].
func ToFencing(r *lrmdv1.FenceResponse) (agents.Result, []string) {
	return agents.Result{
		Exit:   agents.ExitCode(r.GetExitCode()),
		Status: agents.Status(r.GetStatus()),
		Reason: r.GetExitReason(),
	}, r.GetHosts()
}
