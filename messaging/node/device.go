// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qdevice/client"
	"github.com/quorate/quorate/messaging/qdevice/disk"
	"github.com/quorate/quorate/messaging/qdevice/disk/file"
	"github.com/quorate/quorate/messaging/qdevice/heuristics"
	"github.com/quorate/quorate/messaging/qnet"
	"github.com/quorate/quorate/messaging/qnet/cert"
	"github.com/quorate/quorate/messaging/qnetd"
	"github.com/quorate/quorate/messaging/quorum"
)

// DeviceName is the name of the quorum device, as in corosync.
const DeviceName = "Qdevice"

// heartbeatDivisor determines the default heartbeat interval of the arbitration client:
// quorum.device.timeout / heartbeatDivisor. The default timeout of 10 s gives an interval of 2
// s. The client actually sends two heartbeats per interval, so one every second, and the
// server detects a dead node after 3 s. For comparison, corosync sends a heartbeat every 8 s
// and detects a dead node after 12 s.
const heartbeatDivisor = 5

// configureArbitration configures the quorum lease, the tracking of expected votes, and
// the quorum device. The dir argument is the state directory.
func configureArbitration(s Source, c *conf.Config, cfg *engine.Config, dir string) error {
	q := &c.Quorum
	cfg.Lease, cfg.NoAutomaticLease = q.Lease.Millis(0), q.Lease.Set
	if least := 3 * cfg.Totem.Hold; cfg.Lease > 0 && cfg.Lease < least {
		return fmt.Errorf("conf: %s: quorum.lease is %s, but must be at least %s "+
			"(three times the token hold time); a shorter lease would expire while the ring is idle",
			c.File, cfg.Lease, least.Round(time.Millisecond))
	}
	if cfg.Lease > 0 && cfg.Lease < cfg.Link.NodeLimit {
		s.Log.Warn("quorum.lease is shorter than the wait for a silent node, so the loss of one node interrupts quorum "+
			"on all nodes; remove the key, raise it, or lower totem.token", "lease", cfg.Lease, "wait", cfg.Link.NodeLimit)
	}
	if cfg.Quorum.Tracking || cfg.Quorum.AllowDownscale {
		t := &trackFile{path: filepath.Join(dir, "ev_tracking")}
		votes, err := t.load()
		if err != nil {
			return err
		}
		cfg.Tracker, cfg.Quorum.Tracked = t, votes
		if len(c.Nodes) > 0 && votes > cfg.Quorum.ExpectedVotes {
			s.Log.Warn("this node expects more votes than are configured, because it has saved the expected votes "+
				"of a larger cluster. If you have removed nodes, delete the ev_tracking file on all remaining "+
				"nodes and restart those nodes",
				"remembered", votes, "configured", cfg.Quorum.ExpectedVotes, "file", t.path)
		}
	}
	saved := deviceFile{path: filepath.Join(dir, "quorum_device"), cluster: c.ClusterName}
	agreed, err := saved.load()
	if err != nil {
		s.Log.Warn("cannot tell whether the quorum device has changed; make sure that all nodes use the same one", "error", err)
	}
	cfg.SaveDevice, cfg.Quorum.AgreedDevice = saved.save, agreed
	d := &q.Device
	if d.Model == "" {
		return nil
	}
	cfg.Quorum.Device = quorum.Device{Name: DeviceName, Votes: c.DeviceVotes(), MasterWins: d.MasterWins}
	cfg.Device.Timeout = d.Timeout.Millis(conf.DefaultDeviceTimeout)
	cfg.Device.SyncTimeout = d.SyncTimeout.Millis(defaultSyncTimeout(cfg))
	cfg.Device.Key = deviceKey(c)
	checks, err := newHeuristicsRunner(s, &d.Heuristics)
	if err != nil {
		return err
	}
	switch d.Model {
	case conf.ModelNet:
		cfg.Device.Arbiter, err = newNetClient(s, c, cfg, checks)
	case conf.ModelDisk:
		cfg.Device.Arbiter, err = newQuorumDisk(s, c, cfg, checks)
	}
	return err
}

// defaultSyncTimeout returns the default for quorum.device.sync_timeout, which limits how long a new ring waits
// for the quorum device's vote. After a network split, the device might not vote until every partition has formed
// its ring. The timeout must therefore be long enough for the slowest partition. A partition can be especially
// slow if a link has failed in only one direction.
func defaultSyncTimeout(cfg *engine.Config) time.Duration {
	t := cfg.Totem
	t.Derive()
	return max(conf.DefaultDeviceSyncTimeout, t.Token+t.Patience+t.Consensus)
}

// deviceKey returns a fingerprint of the quorum device's settings. A reload restarts the device if the fingerprint
// changes, and the node is without the device's vote during the restart. To avoid needless restarts, the
// fingerprint leaves out the nodes' names and addresses.
func deviceKey(c *conf.Config) string {
	var ids []messaging.NodeID
	for _, n := range c.Nodes {
		ids = append(ids, n.ID)
	}
	slices.Sort(ids)
	return fmt.Sprintf("%+v %d %v %t", c.Quorum.Device, c.DeviceVotes(), ids, c.Waives(conf.CachedQuorumDisk))
}

// newQuorumDisk creates the quorum device for the model "disk".
func newQuorumDisk(s Source, c *conf.Config, cfg *engine.Config, checks *heuristics.Runner) (*file.Device, error) {
	d := &c.Quorum.Device
	var boot [8]byte
	if _, err := io.ReadFull(cfg.Rand, boot[:]); err != nil {
		return nil, fmt.Errorf("node: generate a random number: %w", err)
	}
	core := disk.Config{
		Node: uint32(cfg.Self), Cluster: c.ClusterName, Boot: binary.LittleEndian.Uint64(boot[:]),
		Interval: d.Disk.Interval.Millis(disk.DefaultInterval), Misses: int(d.Disk.Misses.Or(disk.DefaultMisses)),
	}
	for _, n := range cfg.Nodes {
		core.Nodes = append(core.Nodes, uint32(n.ID))
	}
	if d.Heuristics.Mode == "" || d.Heuristics.Mode == "off" || d.Heuristics.Mode == "no" || d.Heuristics.Mode == "0" {
		checks = &heuristics.Runner{Log: s.Log}
	}
	checkLimit := d.Heuristics.Timeout.Millis(cfg.Device.Timeout / 2)
	cfg.Device.Failover = core.Failover()
	if len(checks.Checks) > 0 {
		// Allow time for the heuristics to time out, because a failing leader of the quorum disk might not resign until
		// then.
		cfg.Device.Failover += checkLimit
	}
	if cfg.Device.Failover > cfg.Device.SyncTimeout {
		s.Log.Warn("a failover of the quorum disk can take longer than the cluster waits for the disk's vote after a membership "+
			"change; raise quorum.device.sync_timeout",
			"failover", cfg.Device.Failover, "sync_timeout", cfg.Device.SyncTimeout)
	}
	every := d.Heuristics.Interval.Millis(3 * cfg.Device.Timeout)
	return file.New(file.Config{
		Core: core, Path: s.Abs(d.Disk.Path), Timeout: cfg.Device.Timeout, Checks: checks, CheckEvery: every,
		CheckLimit: checkLimit, MayCache: c.Waives(conf.CachedQuorumDisk), Clock: s.Clock, Log: s.Log,
	})
}

// quorumHold returns the longest time for which message delivery may pause after a ring change. Delivery pauses while
// the new ring waits for the quorum device's vote, or while it waits for the quorum leases of lost nodes to expire.
func quorumHold(cfg *engine.Config) time.Duration {
	lease := quorum.NewLease(cfg.Lease, 0)
	return max(cfg.Lease+lease.Margin(), min(cfg.Device.Failover, cfg.Device.SyncTimeout))
}

func newHeuristicsRunner(s Source, h *conf.Heuristics) (*heuristics.Runner, error) {
	r := &heuristics.Runner{Log: s.Log}
	for _, x := range h.Execs {
		c, err := heuristics.Exec(x.Name, x.Value)
		if err != nil {
			return nil, err
		}
		r.Checks = append(r.Checks, c)
	}
	for _, x := range h.Pings {
		c, err := heuristics.Ping(x.Name, x.Value)
		if err != nil {
			return nil, err
		}
		r.Checks = append(r.Checks, c)
	}
	return r, nil
}

func newNetClient(s Source, c *conf.Config, cfg *engine.Config, checks *heuristics.Runner) (*client.Client, error) {
	d := &c.Quorum.Device
	core := qdevice.Config{
		Node: uint32(cfg.Self), Cluster: c.ClusterName, Version: qnet.Opt[uint64]{Set: c.ConfigVersion > 0, Value: c.ConfigVersion},
		Algorithm: map[string]qnet.Algorithm{
			"": qnet.FFSplit, "ffsplit": qnet.FFSplit, "lms": qnet.LMS, "2nodelms": qnet.TwoNodeLMS, "test": qnet.Test,
		}[d.Net.Algorithm],
		TieBreaker: tieBreaker(d.Net.TieBreaker),
		KeepActive: d.Net.KeepActive != "off" && d.Net.KeepActive != "no" && d.Net.KeepActive != "0",
		TLS: map[string]qnet.TLS{
			"":         qnet.TLSSupported,
			"on":       qnet.TLSSupported,
			"off":      qnet.TLSUnsupported,
			"required": qnet.TLSRequired,
		}[d.Net.TLS],
		Connect:   d.Net.ConnectTimeout.Millis(cfg.Device.Timeout * 8 / 10),
		Heartbeat: d.Net.Heartbeat.Millis(max(cfg.Device.Timeout/heartbeatDivisor, qdevice.MinHeartbeat)),
		Checks: map[string]qdevice.Mode{
			"":     qdevice.Off,
			"off":  qdevice.Off,
			"no":   qdevice.Off,
			"0":    qdevice.Off,
			"sync": qdevice.Sync,
			"on":   qdevice.On,
			"yes":  qdevice.On,
			"1":    qdevice.On,
		}[d.Heuristics.Mode],
		Interval: d.Heuristics.Interval.Millis(3 * cfg.Device.Timeout),
	}
	for _, n := range cfg.Nodes {
		core.Nodes = append(core.Nodes, uint32(n.ID))
	}
	syncCheckLimit := d.Heuristics.SyncTimeout.Millis(cfg.Device.SyncTimeout / 2)
	cfg.Device.Failover = time.Duration(qnetd.SilentFactor * float64(core.Heartbeat))
	if core.Checks != qdevice.Off {
		// Before the arbitration server votes, it waits for the heuristics results of all partitions.
		cfg.Device.Failover += syncCheckLimit
	}
	dir := s.Abs(cert.NodeDir)
	return client.New(client.Config{
		Core: core, Addr: net.JoinHostPort(d.Net.Host, strconv.FormatUint(d.Net.Port.Or(qnet.DefaultPort), 10)),
		Network: map[string]string{"": "tcp", "0": "tcp", "4": "tcp4", "6": "tcp6"}[d.Net.ForceIP],
		TLS: func() (*tls.Config, error) {
			t, err := cert.LoadNode(dir)
			if err != nil {
				return nil, fmt.Errorf("%w (create them with corosync-qdevice-net-certutil, "+
					"or set quorum.device.net.tls: off if the network is trusted)",
					err)
			}
			if soon := cert.Expires(t, s.Clock.Wall()); soon != "" {
				s.Log.Warn("a certificate expires soon, and the arbitration server will then refuse this node; "+
					"create a new one with corosync-qdevice-net-certutil",
					"certificate", soon, "dir", dir)
			}
			return t, nil
		},
		Timeout: cfg.Device.Timeout, Checks: checks, CheckLimit: d.Heuristics.Timeout.Millis(cfg.Device.Timeout / 2),
		SyncCheckLimit: syncCheckLimit, Clock: s.Clock, Log: s.Log,
	})
}

func tieBreaker(word string) qnet.TieBreaker {
	switch word {
	case "", "lowest":
		return qnet.TieBreaker{Mode: qnet.Lowest}
	case "highest":
		return qnet.TieBreaker{Mode: qnet.Highest}
	}
	id, _ := strconv.ParseUint(word, 10, 32) // validated by package conf
	return qnet.TieBreaker{Mode: qnet.ByID, Node: uint32(id)}
}

// A trackFile stores the highest expected votes in four bytes, as corosync does.
type trackFile struct{ path string }

func (t *trackFile) load() (uint32, error) {
	b, err := os.ReadFile(t.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("node: cannot read the file that stores the expected votes: %w", err)
	case len(b) != 4:
		return 0, fmt.Errorf("node: %s has %d bytes instead of 4: "+
			"check that expected_votes in corosync.conf is correct, then delete this file",
			t.path, len(b))
	}
	return binary.LittleEndian.Uint32(b), nil
}

// Save writes the expected votes to the file. The value is durable when Save returns.
func (t *trackFile) Save(votes uint32) error {
	if err := atomicfile.WriteFile(t.path, binary.LittleEndian.AppendUint32(nil, votes), 0o600); err != nil {
		return fmt.Errorf("node: cannot write the file that stores the expected votes: %w", err)
	}
	return nil
}
