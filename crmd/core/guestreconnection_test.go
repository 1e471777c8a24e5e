// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
)

// An orderedRemote is a cluster in which a service runs on a remote or guest node. The resource r2 runs on another
// node, and is ordered after that service.
type orderedRemote struct {
	*cluster
	node         *simNode
	service      string
	host, spare  *simNode
	startedAlone bool // r2 has started while the service was not running on any node
	endedFirst   bool // the service has ended while r2 was running
}

func newOrderedRemote(t *testing.T, node string) *orderedRemote {
	t.Helper()
	s := &orderedRemote{cluster: withEditedRemotes(t, `<nvpair id="vm-n"`, vmMigrates), service: "r1"}
	carrier := "vm"
	if node == "far" {
		s.service, carrier = "r0", "far"
	}
	s.node = s.remote(node)
	s.host = s.nodes[s.holderOf(s.node)]
	s.spare = s.nodes[(s.host.i+1)%3]
	s.modify("constraints", `<rsc_location id="l2" rsc="r2" node="`+s.nodes[(s.host.i+2)%3].name+`" score="INFINITY"/>
<rsc_location id="stay" rsc="`+carrier+`" node="`+s.host.name+`" score="5"/>
<rsc_order id="ord" first="`+s.service+`" then="r2"/>`)
	s.runFor(5 * time.Second)
	s.watchDependent(true)
	s.watchService(true)
	return s
}

func (s *orderedRemote) watchDependent(wasRunning bool) {
	runs := s.runningOn("r2") != ""
	s.startedAlone = s.startedAlone || runs && !wasRunning && s.runningOn(s.service) == ""
	s.after(20*time.Millisecond, func() { s.watchDependent(runs) })
}

func (s *orderedRemote) watchService(wasRunning bool) {
	runs := s.runningOn(s.service) != ""
	s.endedFirst = s.endedFirst || wasRunning && !runs && s.runningOn("r2") != ""
	s.after(20*time.Millisecond, func() { s.watchService(runs) })
}

func (s *orderedRemote) setOwnMeta(rsc, name string, value any) {
	s.modify("resources", fmt.Sprintf(`<primitive id="%s"><meta_attributes id="%[1]s-x">
<nvpair id="%[1]s-x-%[2]s" name="%[2]s" value="%v"/></meta_attributes></primitive>`, rsc, name, value))
}

// setMaintenance turns maintenance on or off. If scope is "cluster", it sets maintenance-mode for the whole
// cluster. Otherwise it sets the maintenance attribute of the node s.host.
func (s *orderedRemote) setMaintenance(scope string, on bool) {
	if scope == "cluster" {
		s.setClusterOption("maintenance-mode", fmt.Sprint(on))
		return
	}
	s.modify("nodes", fmt.Sprintf(`<node id="%d" uname="%s"><instance_attributes id="up-%[1]d">
<nvpair id="up-%[1]d-1" name="maintenance" value="%[3]t"/></instance_attributes></node>`, s.host.i+1, s.host.name, on))
}

// This test checks that r2 does not start until the cluster knows the state of a service on which r2 depends. That
// service runs on a remote or guest node. During maintenance, the service dies, and a network failure disconnects its
// node. After the maintenance, the cluster tries to reconnect to the node. Meanwhile, an unrelated change triggers
// another scheduler run, which must not start r2 either.
func TestDependentResourceWaitsForRemoteReconnection(t *testing.T) {
	parallel(t)
	for _, tc := range variants(t, [][2]string{{"inner", "cluster"}, {"inner", "host"}, {"far", "cluster"}, {"far", "host"}}) {
		t.Run(tc[0]+" "+tc[1], func(t *testing.T) {
			withControl(t, "new plan", func(t *testing.T, changes bool) {
				s := newOrderedRemote(t, tc[0])
				s.setOwnMeta("r2", "target-role", "Stopped")
				s.runFor(5 * time.Second)
				s.setMaintenance(tc[1], true)
				s.runFor(3 * time.Second)
				s.cutRemote(s.node, time.Hour)
				s.node.lrm.end(s.service)
				s.runFor(50 * time.Second)
				s.setOwnMeta("r2", "target-role", "Started")
				s.setMaintenance(tc[1], false)
				s.runFor(5 * time.Second)
				if changes {
					s.setOwnMeta("fence", "unrelated", 1)
				}
				s.runFor(3 * time.Minute)
				if s.startedAlone || !s.allRunning() {
					s.fatalf("r2 started without %s: %t; everything runs: %t", s.service, s.startedAlone, s.allRunning())
				}
			})
		})
	}
}

// This test checks that a healthy guest is not switched off when maintenance mode ends. During the maintenance, an
// administrator migrates the guest by hand, and the guest's former host then crashes.
func TestMigratedGuestSurvivesCrashOfFormerHost(t *testing.T) {
	parallel(t)
	withControl(t, "the former host dies", func(t *testing.T, dies bool) {
		s := newOrderedRemote(t, "inner")
		s.setMaintenance("cluster", true)
		s.runFor(3 * time.Second)
		delete(s.host.lrm.active, "vm")
		s.node.far.host, s.spare.lrm.active["vm"] = s.spare, true
		s.cleanUp(crmd.CleanupRequest{Resource: "vm"})
		s.modify("constraints", `<rsc_location id="stay" node="`+s.spare.name+`" score="500"/>`)
		s.runFor(10 * time.Second)
		if dies {
			s.crash(s.host.i)
		}
		s.runFor(10 * time.Second)
		s.setMaintenance("cluster", false)
		s.runFor(time.Minute)
		if s.node.gen > 0 {
			s.fatalf("the healthy guest was switched off")
		}
	})
}

// This test checks that r2 does not start while its prerequisite r1 is down. The resource r1 normally runs on a
// guest node. The guest crashes while its container resource is in maintenance, and an administrator cleans up the
// failures before the maintenance ends.
func TestDependentDoesNotStartWhileItsPrerequisiteIsOnACrashedGuest(t *testing.T) {
	parallel(t)
	withControl(t, "cleanup", func(t *testing.T, cleans bool) {
		s := newOrderedRemote(t, "inner")
		s.setOwnMeta("vm", "maintenance", true)
		s.runFor(3 * time.Second)
		s.crashRemote(s.node)
		s.runFor(50 * time.Second)
		if cleans {
			s.cleanUp(crmd.CleanupRequest{FailuresOnly: true})
		}
		s.runFor(50 * time.Second)
		s.setOwnMeta("vm", "maintenance", false)
		s.runFor(3 * time.Minute)
		if s.startedAlone {
			s.fatalf("r2 started while r1 ran nowhere")
		}
	})
}

// banContainer forces the guest to restart on another host. It also slows down the stop of r2, so that the test
// notices if the guest's service is stopped without waiting for r2.
func (s *orderedRemote) banContainer() {
	s.slow["r2 stop"] = 2 * time.Second
	s.setOwnMeta("vm", "allow-migrate", false)
	s.modify("constraints", `<rsc_location id="ban" rsc="vm" node="`+s.host.name+`" score="-INFINITY"/>`)
}

// This test checks that the service r1 in a guest stops only after its dependent r2, which runs on another node. A
// network outage during maintenance has disconnected the healthy guest, and a ban forces the guest to move when
// the maintenance ends.
func TestDependentStopsBeforeItsPrerequisiteOnADisconnectedGuest(t *testing.T) {
	parallel(t)
	withControl(t, "outage", func(t *testing.T, outage bool) {
		s := newOrderedRemote(t, "inner")
		s.setMaintenance("cluster", true)
		s.runFor(3 * time.Second)
		if outage {
			s.cutRemote(s.node, 45*time.Second)
		}
		s.runFor(time.Minute)
		s.banContainer()
		s.setMaintenance("cluster", false)
		s.runFor(time.Minute)
		if s.endedFirst || s.startedAlone || !s.allRunning() {
			s.fatalf("r1 ended under r2: %t; r2 started alone: %t; everything runs: %t", s.endedFirst, s.startedAlone, s.allRunning())
		}
	})
}

// This test checks the recovery of a guest that loses its connection during maintenance and has to move to another
// host afterward. Each subtest causes a different additional event before the maintenance ends, such as a crash of
// the host. In the end, all resources must be running. The resource r2 depends on r1, which runs in the guest. If
// r1 has survived the event, the cluster must stop r2 before it stops r1.
func TestDisconnectedGuestIsRecoveredAfterMaintenance(t *testing.T) {
	parallel(t)
	for name, event := range namedVariants(t, map[string]func(*orderedRemote){
		"the history is erased": func(s *orderedRemote) { s.cleanUp(crmd.CleanupRequest{}) },
		"fencing is disabled":   func(s *orderedRemote) { s.setClusterOption("stonith-enabled", "false") },
		"the guest is silent":   func(s *orderedRemote) { s.cutRemote(s.node, 70*time.Second) },
		"the guest dies":        func(s *orderedRemote) { s.crashRemote(s.node) },
		"the host dies":         func(s *orderedRemote) { s.crash(s.host.i) },
	}) {
		for _, scope := range variants(t, []string{"cluster", "host"}) {
			t.Run(name+"/"+scope, func(t *testing.T) {
				s := newOrderedRemote(t, "inner")
				s.setMaintenance(scope, true)
				s.runFor(3 * time.Second)
				s.cutRemote(s.node, 45*time.Second)
				s.runFor(time.Minute)
				event(s)
				s.runFor(time.Minute)
				// If the event was a crash, it has ended the service before r2 stopped. That is not the cluster's
				// fault.
				s.endedFirst = false
				s.banContainer()
				s.setMaintenance(scope, false)
				s.runFor(3 * time.Minute)
				if s.endedFirst || !s.allRunning() {
					s.fatalf("r1 ended under r2: %t; everything runs: %t", s.endedFirst, s.allRunning())
				}
			})
		}
	}
}
