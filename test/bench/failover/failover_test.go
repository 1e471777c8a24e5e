// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package failover_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

const (
	nodes = 3
	limit = 3 * time.Minute
	// restTime is how long a new cluster runs before the fault.
	restTime = 5 * time.Second
	// configuration has two verbs: the value of power-off-evidence, and the node that runs the address.
	configuration = `<configuration>
<crm_config><cluster_property_set id="bench">
  <nvpair id="evidence" name="power-off-evidence" value="%t"/></cluster_property_set></crm_config>
<resources>
  <primitive id="fence" class="stonith" type="fence_lab"><instance_attributes id="fence-params">
    <nvpair id="fence-hosts" name="pcmk_host_list" value="node1 node2 node3"/>
    <nvpair id="fence-trust" name="pcmk_trust_off" value="true"/></instance_attributes></primitive>
  <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="address-params">
    <nvpair id="address-ip" name="ip" value="198.51.100.100"/><nvpair id="address-mask" name="cidr_netmask" value="24"/>
  </instance_attributes><operations><op id="address-monitor" name="monitor" interval="10s" timeout="60s"/></operations></primitive>
</resources>
<constraints><rsc_location id="home" rsc="address" node="%s" score="100"/></constraints>
</configuration>`
)

var address = lab.FloatingAddress(netip.MustParseAddr("198.51.100.100"))

func TestMain(m *testing.M) {
	lab.Reap()
	os.Exit(m.Run())
}

// A stack is one implementation of the cluster software, with its lab.
type stack struct {
	*lab.Lab
	name, ringDaemon, ringUnit string
}

// A fault happens to the DC, which runs the address.
type fault struct {
	name string
	// inject causes the fault, and returns the time from which the failover is measured.
	inject func(b *testing.B, s stack, victim *lab.Node) time.Time
	// keepsPower is set if a real machine would have power, although the lab's switch reports the node as off.
	keepsPower bool
	isHarmless bool // the node should not be fenced, and the address should stay
	// setsConsensus writes corosync's default consensus timeout into the file, as "quorate adopt" does.
	setsConsensus bool
	// followsWrite is set if the fault comes right after a CIB write. corosync counts its timeouts from the last token,
	// which an idle ring holds for almost a fifth of the token timeout. A write makes the token circulate.
	followsWrite bool
	// defaultsFor is the size of a cluster that has no timer settings at all. Zero means three nodes with a token of 30 s.
	defaultsFor int
}

var faults = []fault{
	{name: "default-power-off", inject: powerOff, defaultsFor: 3},
	{name: "default-cable-cut", inject: cutCable, defaultsFor: 3},
	{name: "default-pause", inject: pauseFor(3 * time.Second), isHarmless: true, defaultsFor: 3},
	{name: "default-two-nodes-power-off", inject: powerOff, defaultsFor: 2},
	{name: "default-two-nodes-pause", inject: pauseFor(3 * time.Second), isHarmless: true, defaultsFor: 2},
	{name: "power-off", inject: powerOff},
	{name: "reboot", inject: reboot, keepsPower: true},
	{name: "daemon-dies", inject: killRingDaemon},
	{name: "pause", inject: pauseFor(25 * time.Second), isHarmless: true},
	{name: "cable-cut", inject: cutCable},
	{name: "consensus-cable-cut", inject: cutCable, setsConsensus: true},
	{name: "consensus-cable-cut-after-write", inject: cutCable, setsConsensus: true, followsWrite: true},
	{name: "consensus-pause-after-write", inject: pauseFor(65 * time.Second), isHarmless: true, setsConsensus: true, followsWrite: true},
}

func powerOff(_ *testing.B, _ stack, victim *lab.Node) time.Time {
	at := time.Now()
	victim.Kill()
	return at
}

// reboot returns the time at which the machine is back on the network. The machine does not start the cluster stack.
func reboot(b *testing.B, _ stack, victim *lab.Node) time.Time {
	victim.Kill()
	lab.For(b, 3*time.Second, "the firmware runs", b.Context().Err)
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	var booting sync.WaitGroup
	booting.Go(func() { _ = victim.Boot(ctx) }) // The error is the cancellation. The machine goes on booting.
	for began := time.Now(); !victim.Running(); <-time.After(time.Millisecond) {
		if time.Since(began) > limit {
			b.Fatalf("%s does not boot", victim.Name)
		}
	}
	at := time.Now()
	cancel()
	booting.Wait()
	return at
}

func killRingDaemon(b *testing.B, s stack, victim *lab.Node) time.Time {
	dropIn := "/etc/systemd/system/" + s.ringUnit + ".d/stay-down.conf"
	check(b, victim.WriteFile(dropIn, 0o644, "[Service]\nRestart=no\nExecStartPre=/bin/false\n"))
	check(b, victim.Exec(b.Context(), "systemctl", "daemon-reload").Err())
	at := time.Now()
	if victim.Signal(s.ringDaemon, syscall.SIGKILL) == 0 {
		b.Fatalf("%s does not run on %s", s.ringDaemon, victim.Name)
	}
	return at
}

func pauseFor(length time.Duration) func(*testing.B, stack, *lab.Node) time.Time {
	return func(b *testing.B, _ stack, victim *lab.Node) time.Time {
		victim.Freeze()
		lab.For(b, length, "the pause", b.Context().Err)
		victim.Thaw()
		return time.Now()
	}
}

func cutCable(b *testing.B, _ stack, victim *lab.Node) time.Time {
	at := time.Now()
	check(b, victim.Cut())
	return at
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func startLab(b *testing.B, opt lab.Options) *lab.Lab {
	b.Helper()
	opt.Nodes = nodes
	l, err := lab.Start(b.Context(), opt)
	check(b, err)
	b.Cleanup(func() { check(b, l.Down()) })
	check(b, l.Renew(b.Context()))
	return l
}

// BenchmarkFailover reports the seconds from each fault until another node has the address. For a pause, it reports
// the share of the runs in which the node was fenced or the address was disturbed.
func BenchmarkFailover(b *testing.B) {
	if why := lab.Missing(); why != "" {
		b.Skip(why)
	}
	nothing := b.TempDir()
	check(b, os.Chmod(nothing, 0o755))
	debian := lab.Packages{Names: []string{"corosync", "pacemaker", "pacemaker-cli-utils"}, Cache: tier.Software("debian-stack")}
	ours := stack{startLab(b, lab.Options{}), "our", "messagingd", "quorate-messagingd.service"}
	theirs := stack{startLab(b, lab.Options{Image: nothing, Packages: debian}), "their", "corosync", "corosync.service"}
	for _, f := range faults {
		b.Run(f.name, func(b *testing.B) {
			var our, their, runs float64
			for b.Loop() {
				our, their, runs = our+ours.measure(b, f), their+theirs.measure(b, f), runs+1
			}
			unit := "-disturbed"
			if !f.isHarmless {
				unit = "-s"
				b.ReportMetric(our/their, "time-ratio")
			}
			b.ReportMetric(our/runs, ours.name+unit)
			b.ReportMetric(their/runs, theirs.name+unit)
			b.ReportMetric(0, "ns/op") // hide the total time, which is meaningless
		})
	}
}

// measure injects a fault into a new cluster, and returns the figure that [BenchmarkFailover] describes.
func (s stack) measure(b *testing.B, f fault) float64 {
	defer func() { check(b, s.Renew(context.WithoutCancel(b.Context()))) }()
	victim := s.startCluster(b, f)
	witness := s.Watch(address)
	defer witness.Stop()
	staysHome := func() error {
		if holders := witness.Holders(address); !slices.Equal(holders, []string{victim.Name}) {
			return fmt.Errorf("%s stack: the address is on %v", s.name, holders)
		}
		return nil
	}
	lab.Until(b, limit, "the address is started", staysHome)
	lab.For(b, restTime, "the cluster rests", staysHome)
	if f.followsWrite {
		check(b, victim.Exec(b.Context(), "cibadmin", "--bump").Err())
	}

	began := f.inject(b, s, victim)
	if f.isHarmless {
		isDisturbed := false
		aftermath := time.Minute
		if f.defaultsFor > 0 {
			aftermath = 15 * time.Second
		}
		lab.For(b, aftermath, "the aftermath", func() error {
			isDisturbed = isDisturbed || staysHome() != nil || len(s.Fence().Records()) > 0
			return nil
		})
		return map[bool]float64{true: 1}[isDisturbed]
	}
	lab.Until(b, limit, "the address moves", func() error {
		if !slices.ContainsFunc(witness.Holders(address), func(name string) bool { return name != victim.Name }) {
			return fmt.Errorf("%s stack: no other node has the address", s.name)
		}
		return nil
	})
	took := time.Since(began)
	if len(s.Fence().Records()) == 0 {
		b.Errorf("%s stack: the address moved without a fencing", s.name)
	}
	return took.Seconds()
}

// startCluster boots and configures the nodes, and returns the DC.
func (s stack) startCluster(b *testing.B, f fault) (dc *lab.Node) {
	totem := "version: 2\n\ttoken: 30000\n\ttoken_coefficient: 0"
	if f.setsConsensus {
		totem += "\n\tconsensus: 36000"
	}
	conf := strings.Replace(lab.DefaultCorosyncConf(nodes), "version: 2", totem, 1)
	switch f.defaultsFor {
	case 2:
		conf = lab.DefaultCorosyncConf(2, "two_node: 1")
	case nodes:
		conf = lab.DefaultCorosyncConf(nodes)
	}
	size, key := cmp.Or(f.defaultsFor, nodes), string(lab.NewKey())
	var g errgroup.Group
	for _, n := range s.Nodes()[:size] {
		check(b, errors.Join(n.WriteFile("/etc/corosync/corosync.conf", 0o644, conf), n.WriteFile("/etc/corosync/authkey", 0o400, key)))
		g.Go(func() error {
			if err := n.Boot(b.Context()); err != nil {
				return err
			}
			return n.Shell(b.Context(), "systemctl disable corosync pacemaker; systemctl start corosync pacemaker").Err()
		})
	}
	check(b, g.Wait())
	lab.Until(b, limit, "the cluster forms", func() error {
		status, err := s.Node(1).Status(b.Context())
		if err != nil {
			return err
		}
		if dc = s.ByName(status.Summary.DC.Name); dc == nil || len(status.Online()) < size {
			return fmt.Errorf("%s stack: the nodes %v are online", s.name, status.Online())
		}
		return nil
	})
	text := fmt.Sprintf(configuration, !f.keepsPower, dc.Name)
	check(b, dc.Exec(b.Context(), "cibadmin", "--modify", "--scope", "configuration", "--xml-text", text).Err())
	check(b, dc.Exec(b.Context(), "crm_resource", "--wait", "--timeout=3min").Err())
	return dc
}
