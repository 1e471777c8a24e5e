// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package corosync

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/client"
)

// Tools lists the tools of this package.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "corosync", Short: "show the version of the messaging daemon, or test its configuration", Run: runCorosync},
		{Name: "corosync-blackbox", Short: "show the events that the messaging daemon recorded in the last few minutes", Run: runBlackbox},
		{Name: "corosync-cfgtool", Short: "show links and nodes, reload the configuration, or shut down the " +
			"messaging daemon", Run: runCfgtool},
		{Name: "corosync-cmapctl", Short: "show and set keys of the configuration map", Run: runCmapctl},
		{Name: "corosync-cpgtool", Short: "list process groups", Run: runCpgtool},
		{Name: "corosync-keygen", Short: "generate the secret key that the nodes of a cluster share", Run: runKeygen},
		{
			Name:  "corosync-qdevice-net-certutil",
			Short: "request and import the certificates that a cluster needs to use an arbitration server", Run: runDeviceCertutil,
		},
		{Name: "corosync-qdevice-tool", Short: "show the status of this node's quorum device", Run: runQdeviceTool},
		{Name: "corosync-qnetd-certutil", Short: "create an arbitration server's certificates, " +
			"and sign clusters' certificate requests", Dir: "bin", Run: runQnetdCertutil},
		{Name: "corosync-qnetd-tool", Short: "show the clusters that an arbitration server serves", Dir: "bin", Run: runQnetdTool},
		{Name: "corosync-quorumtool", Short: "show the quorum status, and change votes", Run: runQuorumtool},
		{Name: "doctor", Short: doctorShort, Dir: cli.NoLink, Run: runDoctor},
	}
}

// callTimeout limits one call to the daemon.
const callTimeout = 10 * time.Second

// The exit codes that these tools share.
const (
	exitOK         = 0
	exitError      = 1
	exitNotQuorate = 2
)

// dial connects to messagingd and requests its status to verify that the daemon is
// running.
func dial(ctx context.Context, io *cli.IO) (*client.Bus, messaging.Status, error) {
	bus, err := client.Dial(io.Socket("messagingd"), cibsource.Guard(io))
	if err != nil {
		return nil, messaging.Status{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	s, err := bus.Status(ctx)
	if errors.Is(err, ipc.ErrSilent) {
		io.Errorf("%v\n", err) // the caller's usual message would suggest that the daemon is not running
	}
	if err != nil {
		_ = bus.Close()
		return nil, s, err
	}
	return bus, s, nil
}

// parsePositive parses an option value as a number from 1 to limit.
func parsePositive(s string, limit uint64) (uint64, bool) {
	n, err := strconv.ParseUint(s, 0, 64)
	return n, err == nil && n >= 1 && n <= limit
}

// csError returns the name that corosync's library uses for an error.
func csError(err error) string {
	switch {
	case err == nil:
		return "CS_OK"
	case errors.Is(err, messaging.ErrReadOnly), errors.Is(err, ipc.ErrDenied):
		return "CS_ERR_ACCESS"
	case errors.Is(err, messaging.ErrNoKey), errors.Is(err, messaging.ErrNoNode):
		return "CS_ERR_NOT_EXIST"
	case errors.Is(err, messaging.ErrAgain):
		return "CS_ERR_TRY_AGAIN"
	case errors.Is(err, messaging.ErrUnsafe):
		return "CS_ERR_INVALID_PARAM" + strings.TrimPrefix(err.Error(), messaging.ErrInvalid.Error())
	case errors.Is(err, messaging.ErrInvalid):
		return "CS_ERR_INVALID_PARAM"
	case errors.Is(err, ipc.ErrUnavailable), errors.Is(err, messaging.ErrClosed):
		return "CS_ERR_LIBRARY"
	case errors.Is(err, context.DeadlineExceeded):
		return "CS_ERR_TIMEOUT"
	}
	return err.Error()
}

// forceNextChange makes the daemon accept the next change although nodes are absent, and reports whether the tool may
// go on. An older daemon has no such key, and refuses nothing.
func forceNextChange(ctx context.Context, io *cli.IO, bus *client.Bus) bool {
	err := bus.SetCmap(ctx, messaging.CmapEntry{Key: messaging.ForceKey, Type: "u8", Value: "1"})
	if err != nil && !errors.Is(err, messaging.ErrReadOnly) {
		io.Errorf("Unable to force the change: %s\n", csError(err))
		return false
	}
	return true
}

// addresses returns the addresses of a node. For a cluster member, it returns one address per link, in link order. For
// any other node, it returns only the address from the nodelist.
func addresses(ctx context.Context, bus *client.Bus, v messaging.QuorumView, id messaging.NodeID) []string {
	var out []string
	if es, err := bus.Cmap(ctx, fmt.Sprintf("runtime.members.%d.ip", id)); err == nil && len(es) == 1 {
		for part := range strings.FieldsSeq(es[0].Value) {
			if a, ok := strings.CutPrefix(part, "ip("); ok {
				out = append(out, strings.TrimSuffix(a, ")"))
			}
		}
	}
	for _, n := range v.Nodes {
		if n.ID == id && len(out) == 0 && n.Addr != "" {
			out = append(out, n.Addr)
		}
	}
	return out
}
