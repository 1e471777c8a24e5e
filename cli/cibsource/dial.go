// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"os"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	cibclient "github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/crmd"
	crmdclient "github.com/quorate/quorate/crmd/client"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

// dial connects to the node's CIB daemon.
func dial(io *cli.IO, user string) (cib.Store, error) {
	var options []ipc.DialOption
	retryLimit, outlastsHang := monitorPatience(io)
	if outlastsHang {
		options = append(options, ipc.AwaitGreeting(hangTime))
	}
	c, err := cibclient.Dial(io.Socket("cibd"), options...)
	if err != nil {
		return nil, err
	}
	if IsCalledByAgent(io) {
		c = c.WithAnyDisks().WithRetries(retryLimit)
	}
	return c.As(user), nil
}

// IsCalledByAgent reports whether the tool runs as a part of a resource agent's operation. That operation fails if the tool
// is slow or keeps failing, so a fault elsewhere in the cluster would cause the recovery of a healthy resource.
func IsCalledByAgent(io *cli.IO) bool { return io.Env("OCF_RESOURCE_INSTANCE") != "" }

// hangTime is how long a hung cibd lives before its supervisor kills it, with a margin.
const hangTime = 17 * time.Second

// monitorPatience returns how long a recurring monitor waits for a CIB daemon that is absent, and whether it waits for one
// that hangs. Agents take a failed read for a missing value, and then report a failure or overwrite the value. Some also
// fail if an update does. Other operations do not wait, because a stop must also end in time without the CIB.
//
// Waiting must not cause a timeout for an agent that could do without the answer. A monitor therefore waits for a hung
// daemon only if that leaves it about half of its time. On a remote node without a session, it waits until it times out,
// because another cluster node may have to take over the connection first. That needs a remote daemon that repeats the monitor.
func monitorPatience(io *cli.IO) (absent time.Duration, outlastsHang bool) {
	millis := func(name string) time.Duration {
		n, _ := strconv.ParseUint(io.Env("OCF_RESKEY_CRM_meta_"+name), 10, 32) // A missing value counts as zero.
		return time.Duration(n) * time.Millisecond
	}
	if !IsCalledByAgent(io) || millis("interval") == 0 {
		return 0, false
	}
	if io.Env(paths.RepeatsMonitorsVariable) != "" {
		return millis("timeout"), false
	}
	if _, err := os.Stat(io.Paths.RemoteHold()); err == nil {
		return 0, false
	}
	return cibclient.RestartTime, millis("timeout") >= 30*time.Second
}

// Controller connects to the node's controller.
func Controller(io *cli.IO) (crmd.Controller, error) {
	return crmdclient.Dial(io.Socket("crmd"))
}
