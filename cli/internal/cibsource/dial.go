// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/agentstate"
	cibclient "github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

// dial connects to the node's CIB daemon.
func dial(io *cli.IO, user string) (cib.Store, error) {
	c, err := cibclient.Dial(io.Socket("cibd"), ipc.WaitAtMost(agentWait(io)))
	if err != nil {
		return nil, err
	}
	if io.Force {
		c = c.Forced()
	}
	if IsCalledByAgent(io) {
		return agentstate.Recording(c.WithAnyDisks().WithRetries(monitorRetryLimit(io)).As(user)), nil
	}
	return c.As(user), nil
}

// IsCalledByAgent reports whether the tool runs as a part of a resource agent's operation. That operation fails if the tool
// is slow or keeps failing, so a fault elsewhere in the cluster would cause the recovery of a healthy resource.
func IsCalledByAgent(io *cli.IO) bool { return io.Env("OCF_RESOURCE_INSTANCE") != "" }

// monitorRetryLimit returns how long a recurring monitor waits for the CIB before a call fails. Agents take a failed read for
// a missing value, and then report a failure or overwrite the value. The result is zero for other operations, because a stop
// must also end in time without the CIB.
//
// On a remote node without a session, the call waits until the monitor times out, because another cluster node may have to
// take over the connection first. That needs a remote daemon that repeats such a monitor.
func monitorRetryLimit(io *cli.IO) time.Duration {
	if operationTime(io, "interval") == 0 {
		return 0
	}
	if io.Env(paths.RepeatsMonitorsVariable) != "" {
		return operationTime(io, "timeout")
	}
	return cibclient.RestartTime
}

// agentWait returns how long a call from an operation such as start or stop waits for a slow daemon. A stop that times out gets
// its node fenced, so there must be time for several calls and for the stop itself. For a recurring monitor, and outside agents,
// the result is zero, which sets no limit.
func agentWait(io *cli.IO) time.Duration {
	const share, least = 5, 2 * time.Second
	timeout := operationTime(io, "timeout")
	if timeout == 0 || operationTime(io, "interval") > 0 {
		return 0
	}
	return max(least, timeout/share)
}

// operationTime returns the interval or the timeout of the operation whose agent has called the tool, or else zero.
func operationTime(io *cli.IO, name string) time.Duration {
	n, _ := strconv.ParseUint(io.Env("OCF_RESKEY_CRM_meta_"+name), 10, 32) // A missing value counts as zero.
	return time.Duration(n) * time.Millisecond
}
