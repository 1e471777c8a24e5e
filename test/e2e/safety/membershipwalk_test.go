// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// waitingSwitch is a fence agent that reports success only after the test has powered the target off.
const waitingSwitch = `#!/bin/sh
cd @DIR@
input=$(cat)
case $input in
*action=off* | *action=reboot*)
	target=$(echo "$input" | sed -n 's/^nodename=//p')
	echo "$target" >>fencing.log
	touch "cut-$target"
	while [ -e "cut-$target" ]; do sleep 0.1; done ;;
*) echo '<resource-agent name="fence_recorded"><parameters/><actions>
<action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// A membershipWalk applies random procedures and faults to a cluster of three to five nodes.
type membershipWalk struct {
	*cluster
	rng    *rand.Rand
	conf   string // corosync.conf with all five nodes
	listed []int
	acked  []string
	writes int
}

func (w *membershipWalk) writeNodeList() {
	conf := w.conf
	for n := 1; n <= 5; n++ {
		if !slices.Contains(w.listed, n) {
			conf = regexp.MustCompile(`node \{\nname: `+name(n)+`\n[^}]*\}\n`).ReplaceAllString(conf, "")
		}
	}
	for _, n := range w.listed {
		w.write(name(n)+ringConf, 0o644, conf)
	}
}

// servePower acts as the power switch until done is closed: it powers off each node that the
// fence agent asks to fence. It also checks that the service never runs twice.
func (w *membershipWalk) servePower(done <-chan struct{}) {
	for {
		select {
		case <-done:
			return
		case <-time.After(30 * time.Millisecond):
		}
		for n := 1; n <= 5; n++ {
			if _, err := os.Stat(w.path("cut-" + name(n))); err == nil {
				w.powerOff(n)
				_ = os.Remove(w.path("cut-" + name(n)))
			}
		}
		if active := w.activeNodes(); len(active) > 1 {
			w.t.Errorf("the service runs on %v", active)
			return
		}
	}
}

// commit makes a configuration change on a node that has quorum.
func (w *membershipWalk) commit(node int) {
	w.writes++
	key := fmt.Sprintf("key%d-", w.writes)
	if _, err := w.try(node, "crm_attribute --type rsc_defaults --update 1 --name "+key); err == nil {
		w.acked = append(w.acked, key)
	} else {
		w.t.Log(err)
	}
}

// step performs one random administrative procedure or injects one random fault. It returns
// the nodes that the cluster is allowed to fence as a result.
func (w *membershipWalk) step() (suspects []int) {
	order := slices.Clone(w.listed)
	w.rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	first, last, majority := order[0], order[len(order)-1], len(order)/2+1
	kind := w.rng.IntN(8)
	w.t.Logf("%s: step %d, nodes %v", time.Now().Format("15:04:05.000"), kind, order)
	switch {
	case kind <= 2 && (len(order) == 3 || len(order) == 4 && kind == 0):
		added := 1
		for slices.Contains(w.listed, added) {
			added++
		}
		w.listed = append(w.listed, added)
		w.writeNodeList()
		w.run(first, "corosync-cfgtool -R")
		if w.rng.IntN(2) == 0 {
			w.signalProcesses(last, "cibd", syscall.SIGKILL)
		}
		w.start(added)
		w.commit(first)
	case kind <= 2:
		w.stop(last)
		w.listed = order[:len(order)-1]
		w.writeNodeList()
		w.run(first, "corosync-cfgtool -R")
		w.run(first, "crm_node --force --remove "+name(last))
		w.commit(first)
		if w.rng.IntN(2) == 0 {
			w.powerOff(w.listed...)
			w.start(w.listed...)
		}
	case kind == 3: // Cold-start the cluster, beginning with a node whose CIB is outdated.
		w.stop(first)
		w.commit(last)
		w.powerOff(order...)
		for _, n := range order {
			w.start(n)
			w.pause(time.Duration(w.rng.IntN(1500)) * time.Millisecond)
		}
	case kind == 4: // Every cibd crashes.
		w.commit(first)
		for _, n := range order {
			w.signalProcesses(n, "cibd", syscall.SIGKILL)
			w.pause(time.Duration(w.rng.IntN(200)) * time.Millisecond)
		}
	case kind == 5: // A node restarts while the cibd of another node crashes.
		w.stop(first)
		w.commit(last)
		w.start(first)
		w.pause(time.Duration(w.rng.IntN(600)) * time.Millisecond)
		w.signalProcesses(last, "cibd", syscall.SIGKILL)
	case kind == 6: // Shut all nodes down cleanly, and start them again.
		w.commit(last)
		w.stop(order...)
		w.start(order...)
	default: // Isolate a minority of the nodes, and crash cibd on a node of the majority.
		suspects = order[majority:]
		addresses := func(nodes []int) string {
			var list []string
			for _, n := range nodes {
				list = append(list, fmt.Sprint("127.0.0.1", n))
			}
			return "{ " + strings.Join(list, ", ") + " }"
		}
		w.dropPackets(fmt.Sprintf("ip saddr %s ip daddr %s drop; ip saddr %[2]s ip daddr %[1]s", addresses(order[:majority]), addresses(suspects)))
		w.pause(time.Duration(w.rng.IntN(5000)) * time.Millisecond)
		w.signalProcesses(first, "cibd", syscall.SIGKILL)
		w.commit(order[1])
		w.awaitOnline(order[:majority]...)
		w.awaitIdle(order[1])
		w.heal()
		w.powerOff(suspects...)
		w.start(suspects...)
	}
	return suspects
}

// This test adds, removes, restarts and isolates nodes in a random order. It checks that the
// service never runs twice, that no node is fenced without a cause, and that no acknowledged
// write is lost.
func TestRandomMembershipChangesStaySafe(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := newCluster(t, 5)
			w := &membershipWalk{cluster: c, rng: rand.New(rand.NewPCG(seed, 70)), conf: c.read("node1" + ringConf), listed: []int{1, 2, 3}}
			for n := 1; n <= 5; n++ {
				c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(waitingSwitch, "@DIR@", c.dir))
			}
			w.writeNodeList()
			done := make(chan struct{})
			defer close(done)
			go w.servePower(done)
			c.start(w.listed...)
			c.awaitOnline(w.listed...)
			c.loadConfig(1, strings.Replace(fenceDevice, "node4", "node4 node5", 1)+service)
			c.awaitService(w.listed...)
			for range 25 {
				before := len(c.read("fencing.log"))
				suspects := w.step()
				c.awaitOnline(w.listed...)
				c.awaitService(w.listed...)
				c.awaitIdle(w.listed[0])
				for target := range strings.FieldsSeq(c.read("fencing.log")[before:]) {
					if !slices.ContainsFunc(suspects, func(n int) bool { return name(n) == target }) {
						t.Fatalf("%s was fenced without a cause", target)
					}
				}
				config := c.run(w.listed[0], "cibadmin --query --scope configuration")
				for _, key := range w.acked {
					if !strings.Contains(config, key) {
						t.Fatalf("the acknowledged write %s is lost", key)
					}
				}
			}
		})
	}
}
