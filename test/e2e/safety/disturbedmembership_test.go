// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

var firstMembershipSeed = flag.Uint64("membership-seed", 0, "first seed of the disturbed membership changes")

func (w *membershipWalk) signalIfRunning(node int, daemon string, sig syscall.Signal) {
	for _, pid := range bare.Processes(w.path(name(node)), daemon) {
		_ = syscall.Kill(pid, sig) // The process may have exited already.
	}
}

// injectFault applies one fault to a node, and ends the fault after the given time. The function sleeps only to give
// the fault its duration. It does not wait for the cluster.
func (w *membershipWalk) injectFault(node int, fault string, lasts time.Duration) {
	verb, daemon, _ := strings.Cut(fault, " ")
	switch verb {
	case "kill":
		w.signalIfRunning(node, daemon, syscall.SIGKILL)
	case "pause":
		w.signalIfRunning(node, daemon, syscall.SIGSTOP)
		time.Sleep(lasts)
		w.signalIfRunning(node, daemon, syscall.SIGCONT)
	case "power":
		w.powerOff(node)
	case "isolate":
		w.inNamespace("nft", fmt.Sprintf("table ip cut%d { chain in { type filter hook input priority 0; "+
			"ip saddr 127.0.0.1%[1]d ip daddr != 127.0.0.1%[1]d drop; ip daddr 127.0.0.1%[1]d ip saddr != 127.0.0.1%[1]d drop; }; }", node))
		time.Sleep(lasts)
		w.inNamespace("nft", fmt.Sprint("delete table ip cut", node))
	}
}

// writeWithQuorum makes configuration changes on a node until done is closed. It records each
// acknowledged change, provided that the node had quorum both before and after the change.
func (w *membershipWalk) writeWithQuorum(node int, done <-chan struct{}) {
	hasQuorum := func() bool {
		out, _ := w.try(node, "crm_node -q")
		return strings.TrimSpace(out) == "1"
	}
	for {
		select {
		case <-done:
			return
		case <-time.After(400 * time.Millisecond):
		}
		if before := len(w.acked); hasQuorum() {
			w.commit(node)
			if !hasQuorum() {
				w.acked = w.acked[:before]
			}
		}
	}
}

// disturbedStep adds, removes or restarts a node, and injects a random fault into each of two
// nodes at the same time. It returns the nodes that the cluster is allowed to fence as a
// result.
func (w *membershipWalk) disturbedStep() []int {
	order := slices.Clone(w.listed)
	w.rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	admin, subject := order[0], order[len(order)-1]
	procedure := []string{"add", "remove", "restart"}[w.rng.IntN(3)]
	if procedure == "add" && len(order) == 5 || procedure == "remove" && len(order) == 3 {
		procedure = map[int]string{3: "add", 5: "remove"}[len(order)]
	}
	switch procedure {
	case "add":
		for subject = 1; slices.Contains(w.listed, subject); subject++ {
		}
		w.check(os.RemoveAll(w.path(name(subject), "var/lib/pacemaker")))
		w.listed = append(w.listed, subject)
		w.writeNodeList()
	case "remove":
		w.stop(subject)
		w.awaitOnline(order[:len(order)-1]...)
		w.listed = order[:len(order)-1]
		w.writeNodeList()
	default:
		w.stop(subject)
	}
	victims := slices.DeleteFunc(slices.Clone(w.listed), func(n int) bool { return n == admin })
	w.rng.Shuffle(len(victims), func(i, j int) { victims[i], victims[j] = victims[j], victims[i] })
	victims = victims[:2]
	var faults, writer sync.WaitGroup
	done := make(chan struct{})
	writer.Go(func() { w.writeWithQuorum(admin, done) })
	story := fmt.Sprint(time.Now().Format("15:04:05.000 "), procedure, " ", subject, " via ", admin, " in ", w.listed)
	if procedure != "restart" {
		w.run(admin, "corosync-cfgtool -R")
	}
	for _, n := range victims {
		fault := []string{"kill cibd", "pause cibd", "kill messagingd", "kill crmd", "power", "isolate", "pause"}[w.rng.IntN(7)]
		delay, lasts := time.Duration(w.rng.IntN(1200))*time.Millisecond, time.Duration(500+w.rng.IntN(7000))*time.Millisecond
		story += fmt.Sprintf("; %s %d after %v for %v", fault, n, delay, lasts)
		faults.Go(func() {
			time.Sleep(delay)
			w.injectFault(n, fault, lasts)
		})
	}
	w.t.Log(story)
	if procedure != "remove" {
		w.start(subject)
	}
	faults.Wait()
	w.pause(2 * time.Second)
	close(done)
	lab.Until(w.t, 2*limit, "all nodes are online", func() error {
		for _, n := range w.listed {
			if len(bare.Processes(w.path(name(n)), "")) == 0 {
				w.start(n)
				w.pause(time.Second)
			}
		}
		var names []string
		for _, n := range slices.Sorted(slices.Values(w.listed)) {
			names = append(names, name(n))
		}
		for _, n := range w.listed {
			if out, err := w.try(n, "crm_mon -1"); !strings.Contains(out, "Online: [ "+strings.Join(names, " ")+" ]") {
				return fmt.Errorf("%s: %s (error: %w)", name(n), out, err)
			}
		}
		_, err := w.try(admin, "crm_resource --wait -T 2s")
		return err
	})
	writer.Wait()
	if procedure == "remove" {
		w.run(admin, "crm_node --force --remove "+name(subject))
	}
	return victims
}

// This test injects two faults while a node is being added, removed or restarted. It checks
// that the service ends up on exactly one node, that no node is fenced without a cause, and
// that no acknowledged write is lost.
func TestMembershipChangesStaySafeDespiteTwoFaults(t *testing.T) {
	t.Parallel()
	for i := range uint64(6) {
		seed := *firstMembershipSeed + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := newCluster(t, 5)
			w := &membershipWalk{cluster: c, rng: rand.New(rand.NewPCG(seed, 71)), conf: c.read("node1" + ringConf), listed: []int{1, 2, 3, 4}}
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
			for range 12 {
				before := len(c.read("fencing.log"))
				suspects := w.disturbedStep()
				c.awaitService(w.listed...)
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
