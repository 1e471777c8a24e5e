// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"slices"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/crmd"
	crmdclient "github.com/quorate/quorate/crmd/client"
	"github.com/quorate/quorate/internal/ipc"
)

// queries lists the methods of the controller and of the messaging daemon that change nothing.
var queries = []string{
	"/crmd.v1.Controller/AgentMetadata",
	"/crmd.v1.Controller/FenceDevices",
	"/crmd.v1.Controller/FenceHistory",
	"/crmd.v1.Controller/NodeStatus",
	"/crmd.v1.Controller/Peers",
	"/crmd.v1.Controller/Status",
	"/messaging.v1.Bus/Cmap",
	"/messaging.v1.Bus/Groups",
	"/messaging.v1.Bus/Status",
	"/messaging.v1.Bus/WatchCmap",
	"/messaging.v1.Bus/WatchQuorum",
}

// Guard returns the option with which a tool dials a daemon. While the tool works on a CIB file or a shadow copy, the
// connection refuses every call that is not known to be a query, with the error of [RequireCluster].
func Guard(io *cli.IO) ipc.DialOption {
	return ipc.Checking(func(method string) error {
		if slices.Contains(queries, method) {
			return nil
		}
		return RequireCluster(io)
	})
}

// Controller connects to the node's controller. If the tool works on a file, the controller answers only queries.
func Controller(io *cli.IO) (crmd.Controller, error) {
	return crmdclient.Dial(io.Socket("crmd"), ipc.WaitAtMost(agentWait(io)), Guard(io))
}
