// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package observe collects, on this machine, the observation that package admin/health judges. It asks only the local
// daemons, which relay its questions to the other nodes, so it needs neither root nor ssh.
package observe

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd/machine"
	records "github.com/quorate/quorate/crmd/records/client"
	"github.com/quorate/quorate/internal/clock"
	ring "github.com/quorate/quorate/messaging/client"
)

const (
	// timeout limits the whole observation. It is below the 10 s after which Nagios usually gives up on a plugin.
	timeout = 7 * time.Second
	// knockTimeout is how long to wait for a machine to answer a TCP connection attempt.
	knockTimeout = time.Second
)

// errBlind reports that the user sees too little of the CIB. Findings about a partial configuration could be wrong.
var errBlind = errors.New("this user may not read the cluster's state: the user must be in the group haclient and, " +
	"if access lists are enabled, have read access to all nodes, resources, constraints and options")

// Cluster observes the cluster, or only the CIB file if the environment selects one.
func Cluster(ctx context.Context, io *cli.IO) health.Observation {
	// To a user who may not reach the sockets, every daemon would seem to be down.
	if _, err := os.Stat(io.Socket("cibd")); errors.Is(err, fs.ErrPermission) && cibsource.File(io) == "" {
		return health.Observation{Unchecked: []string{errBlind.Error()}}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	o := health.Observation{Now: time.Now()}
	var cibErr, othersErr error
	var others []machine.Report
	var wg sync.WaitGroup
	wg.Go(func() { o.CIB, cibErr = cibsource.Load(ctx, io) })
	// A remote node has no corosync.conf and runs none of the cluster's daemons.
	_, err := os.Stat(io.Paths.CorosyncConf())
	isNode := cibsource.File(io) == "" && !errors.Is(err, fs.ErrNotExist)
	if isNode {
		wg.Go(func() { o.Machines, o.Answering = inspectSelf(ctx, io) })
		wg.Go(func() { others, othersErr = Members(ctx, io) })
		wg.Go(func() { o.SBD = readSBD(ctx, io) })
	}
	wg.Wait()
	if cibsource.Code(cibErr) == exit.InsufficientPriv || errors.Is(othersErr, errBlind) {
		return health.Observation{Unchecked: []string{errBlind.Error()}}
	}
	// Keep this process's report about the local node, because root may read more than the controller.
	for _, m := range others {
		if self := &o.Machines[0]; m.Node == self.Node {
			self.MissingAgents, self.ReliedOnBy = m.MissingAgents, m.ReliedOnBy
		} else {
			o.Machines = append(o.Machines, m)
		}
	}
	if isNode && os.Geteuid() == 0 {
		o.Stat = os.Stat
	}
	switch {
	case cibErr == nil:
	case cibsource.File(io) != "":
		o.Unchecked = append(o.Unchecked, fmt.Sprintf("the CIB file %s cannot be read: %v", cibsource.File(io), cibErr))
	case cibsource.Code(cibErr) == exit.Disconnect:
		o.Unchecked = append(o.Unchecked, "the services were not checked, because cibd does not answer on this machine")
	default:
		o.Unchecked = append(o.Unchecked, "the services were not checked: "+cibsource.Words(cibErr))
	}
	if othersErr != nil && len(o.Machines[0].Silent) == 0 {
		o.Unchecked = append(o.Unchecked, fmt.Sprintf("the disks and clocks of the other nodes were not checked: %v", othersErr))
	}
	return o
}

func inspectSelf(ctx context.Context, io *cli.IO) ([]machine.Report, map[string]bool) {
	bus, err := ring.Dial(io.Socket("messagingd"))
	if err != nil {
		return []machine.Report{{Node: "this node", Failure: err.Error()}}, nil
	}
	defer func() { _ = bus.Close() }()
	self := machine.Inspect(ctx, io.Paths.Root, bus)
	self.Node, _ = os.Hostname() // the name only labels the findings
	self.Clock = time.Now()
	if self.Ring == nil {
		return []machine.Report{self}, nil
	}
	if self.Ring.Name != "" {
		self.Node = self.Ring.Name
	}
	return []machine.Report{self}, knockOnSilentLinks(ctx, self.Ring)
}

// Members returns the report of each machine whose controller is a member of this node's partition.
func Members(ctx context.Context, io *cli.IO) ([]machine.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	client, err := records.Dial(io.Socket("crmd"))
	if err != nil {
		return nil, err
	}
	defer func() { _ = client.Close() }()
	if access, err := client.Access(ctx); err == nil && access.Blind {
		return nil, errBlind
	}
	return client.Machines(ctx)
}

// knockOnSilentLinks finds out whether the peers of the links that are down answer over TCP. That tells a blocked UDP
// port from a machine that is off. It tries the ssh port, which firewalls usually leave open, and sends no data.
func knockOnSilentLinks(ctx context.Context, r *machine.Ring) map[string]bool {
	answering := map[string]bool{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range r.Links {
		addr, err := netip.ParseAddr(l.PeerAddr)
		if err != nil || addr.IsLoopback() || l.Connected || !l.Enabled || l.Peer == r.Self {
			continue
		}
		wg.Go(func() {
			dialer := net.Dialer{Timeout: knockTimeout}
			conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(l.PeerAddr, "22"))
			if err == nil {
				_ = conn.Close()
			}
			mu.Lock()
			defer mu.Unlock()
			answering[l.PeerAddr] = err == nil || errors.Is(err, syscall.ECONNREFUSED)
		})
	}
	wg.Wait()
	return answering
}

// readSBD reads this node's SBD disks. It returns nil if there are none, or if the user may not read them.
func readSBD(ctx context.Context, io *cli.IO) []string {
	settings, err := disks.Configured(io.Paths, nil)
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	_, errs := disks.Tables(ctx, clock.Runtime(), settings.Devices)
	faults := make([]string, len(errs))
	for i, err := range errs {
		if err != nil {
			faults[i] = fmt.Sprintf("%s: %v", settings.Devices[i], err)
		}
	}
	return faults
}
