// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a healthy service is not stopped because its monitor had to wait. Slow monitors of other
// resources occupy all of the executor's slots, which delays the first monitor of a newly started service.
func TestQueuedMonitorDoesNotFailHealthyService(t *testing.T) {
	slots := max(4, 2*runtime.NumCPU())
	for title, count := range map[string]int{"control": slots - 1, "full": slots} {
		t.Run(title, func(t *testing.T) {
			config := "property cluster-delay=5s\n" + hookedService + "timeout=5s meta target-role=Stopped" + preferNode3
			for i := range count {
				config += fmt.Sprintf("\nprimitive r%d ocf:test:service params mark=r%[1]d op monitor interval=1s timeout=120s"+
					"\nlocation l%[1]d r%[1]d 100: node3", i)
			}
			c := newHookedCluster(t, config)
			c.write("slow-monitor", 0o644, "60")
			c.pause(2 * time.Second)
			c.run(1, "crm resource start svc")
			c.pause(30 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop node3") {
				t.Errorf("the healthy service was stopped:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that the cluster does not stop a healthy clone instance after the executor restarts. The start
// operation of the instance has trace_ra=1. No resource parameter has changed, so the executor needs to run the
// agent only once to probe the instance. Each run takes 3 s, so a needless second run would exceed the probe's
// timeout of 5 s.
func TestExecutorRestartDoesNotStopTracedCloneInstance(t *testing.T) {
	for title, trace := range map[string]string{"control": "", "traced": "trace_ra=1"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "primitive svc ocf:test:service params mark=active op monitor interval=0 timeout=5s "+
				"op start timeout=20s "+trace+"\nclone db svc meta promotable=true")
			c.write("slow-monitor", 0o644, "3")
			c.restartExecutorOfNode3(syscall.SIGTERM)
			c.pause(14 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop node3") {
				t.Errorf("the healthy instance was stopped:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

func TestHeartbeatScriptCanReportStoppedInManyWays(t *testing.T) {
	for _, text := range []string{"not running", "not currently running", "stopped for BOOKS"} {
		t.Run(text, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for _, node := range []string{"node1", "node2", "node3"} {
				c.write(node+"/etc/ha.d/resource.d/app", 0o755, "#!/bin/sh\nf="+c.path("active-"+node)+
					"\ncase $1 in start) touch $f;; stop) rm -f $f;;\n"+
					"status) if [ -e $f ]; then echo app is running; else echo app is "+text+"; exit 3; fi;; esac\n")
			}
			c.loadConfig(1, "primitive svc heartbeat:app op monitor interval=1s\nprimitive web ocf:test:service params mark=web\ngroup g svc web")
			c.pause(5 * time.Second)
			if len(c.activeNodes()) != 1 {
				t.Errorf("the service runs on %v:\n%s", c.activeNodes(), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test uses a Heartbeat script that prints its state in capital letters, as supervisorctl does. The cluster must
// recognize that the service is running. Otherwise, a refresh would start the service on a second node.
func TestHeartbeatScriptCanReportStatusInUppercase(t *testing.T) {
	for _, word := range []string{"running", "RUNNING"} {
		t.Run(word, func(t *testing.T) {
			c := newHookedCluster(t, "")
			for _, node := range []string{"node1", "node2", "node3"} {
				c.write(node+"/etc/ha.d/resource.d/app", 0o755, "#!/bin/sh\nf="+c.path("active-"+node)+
					"\ncase $1 in start) touch $f;; stop) rm -f $f;;\n"+
					"status) if [ -e $f ]; then echo app "+word+"; else echo app STOPPED; exit 3; fi;; esac\n")
			}
			c.loadConfig(1, "primitive svc heartbeat:app meta resource-stickiness=1000"+preferNode3)
			c.awaitIdle(1)
			c.loadConfig(1, "location home svc 100: node1")
			c.run(1, "crm_resource -r svc --refresh")
			c.checkAtMostOneInstance(4 * time.Second)
		})
	}
}

// This test checks that the cluster demotes the instance on node3 before it promotes the instance on node1. The
// order must hold even if the resource history of node3 is erased while a notify action runs on node3. The test
// also checks that the cluster does not stop any instance.
func TestNoDoublePromotionIfHistoryIsErasedDuringNotify(t *testing.T) {
	for title, erase := range map[string]func(*cluster){
		"refresh": func(c *cluster) { c.run(1, "crm_resource --refresh") },
		"restart": handoverFaults["restart"],
		"crash":   handoverFaults["both crash"],
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedClone+"notify=true")
			c.setPromotionScore(3, "100")
			c.awaitIdle(1)
			c.write("hook-notify-node3", 0o644, "sleep 4")
			c.write("hook-promote-node1", 0o644, "[ ! -e promoted-node3 ] || touch twice")
			c.setPromotionScore(1, "1000")
			c.awaitCreation("ran-notify-node3")
			erase(c)
			c.awaitCreation("promoted-node1")
			if c.hasFile("twice") || strings.Contains(c.read("actions.log"), "stop") {
				t.Errorf("promoted twice: %v, actions:\n%s", c.hasFile("twice"), c.read("actions.log"))
			}
		})
	}
}
