// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package haexporter

import (
	"context"
	"errors"
	"io/fs"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/readings"
)

// addStorage adds the metrics of the SBD disks and of DRBD. A node that uses neither has no such metrics.
func (c *Collector) addStorage(ctx context.Context, s *scrape) {
	if c.cfg.Socket == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, readingTimeout)
	defer cancel()
	began := c.cfg.Now()
	storage, err := readings.Fetch[readings.Storage](ctx, c.cfg.Socket(readings.StorageSocket))
	took := c.cfg.Now().Sub(began)
	if errors.Is(err, fs.ErrNotExist) {
		return // The executor is stopped.
	}
	if err != nil {
		s.addOutcome("sbd", took, false)
		s.addOutcome("drbd", took, false)
		return
	}
	for _, d := range storage.SBD {
		s.addSBDDisk(d)
	}
	if len(storage.SBD) > 0 {
		s.addOutcome("sbd", took, true)
	}
	if storage.DRBD != nil {
		s.addDRBD(storage.DRBD)
	}
}

func (s *scrape) addSBDDisk(d readings.SBDDisk) {
	health := "unhealthy"
	if d.Readable {
		health = "healthy"
		const help = "A timeout in the header of an SBD disk, in seconds."
		s.gauge("sbd_timeouts", help, d.Watchdog.Seconds(), "device", d.Device, "type", "watchdog")
		s.gauge("sbd_timeouts", help, d.MsgWait.Seconds(), "device", d.Device, "type", "msgwait")
	}
	s.gauge("sbd_devices", "1 for each SBD disk. The status says whether the disk is readable.", 1, "device", d.Device, "status", health)
}

func (s *scrape) addDRBD(state *readings.DRBD) {
	s.addOutcome("drbd", state.Took, !state.Failed)
	for _, b := range state.SplitBrains {
		s.gauge("drbd_split_brain", "1 for each volume with a reported split brain.", 1, "resource", b.Resource, "volume", b.Volume)
	}
	for _, r := range state.Resources {
		for _, d := range r.Devices {
			s.addDRBDDevice(r, d)
		}
		for _, c := range r.Connections {
			for _, d := range c.PeerDevices {
				s.addDRBDPeerDevice(r, c, d)
			}
		}
	}
}

func (s *scrape) addDRBDDevice(r readings.DRBDResource, d readings.DRBDDevice) {
	add := func(name, help string, value float64, more ...string) {
		s.gauge("drbd_"+name, help, value, append(labels{"resource", r.Name, "volume", strconv.Itoa(d.Volume)}, more...)...)
	}
	add("resources", "1 for each local volume, with its role and disk state.", 1, "role", r.Role, "disk_state", strings.ToLower(d.DiskState))
	add("written", "Data written to the volume, in KiB.", d.Written)
	add("read", "Data read from the volume, in KiB.", d.Read)
	add("al_writes", "Number of updates of the activity log.", d.LogWrites)
	add("bm_writes", "Number of updates of the bitmap.", d.BitmapWrites)
	add("upper_pending", "Number of requests that DRBD has not answered yet.", d.UpperPending)
	add("lower_pending", "Number of requests that the backing disk has not answered yet.", d.LowerPending)
	add("quorum", "1 if the volume has DRBD's quorum, otherwise 0.", number(d.Quorum))
}

func (s *scrape) addDRBDPeerDevice(r readings.DRBDResource, c readings.DRBDConnection, d readings.DRBDPeerDevice) {
	add := func(name, help string, value float64, more ...string) {
		l := labels{"resource", r.Name, "peer_node_id", strconv.Itoa(c.PeerID), "volume", strconv.Itoa(d.Volume)}
		s.gauge("drbd_"+name, help, value, append(l, more...)...)
	}
	add("connections", "1 for each volume of a peer, with its role and disk state.", 1,
		"peer_role", c.PeerRole, "peer_disk_state", strings.ToLower(d.DiskState))
	add("connections_sync", "Percentage of the volume that is in sync with the peer.", d.PercentInSync)
	add("connections_received", "Data received from the peer, in KiB.", d.Received)
	add("connections_sent", "Data sent to the peer, in KiB.", d.Sent)
	add("connections_pending", "Number of requests that the peer has not answered yet.", d.Pending)
	add("connections_unacked", "Number of the peer's requests that this node has not answered yet.", d.Unacked)
}
