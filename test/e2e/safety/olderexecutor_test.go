// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/client"
	"github.com/quorate/quorate/test/e2e/lab"
)

// The tests in this file cover the executor calls SetUnits and ExpectArrival, which release 70c3bf3 lacks.

// startExecutorFrom starts only the executor of node1, and returns a client and the executor's first snapshot.
func (c *cluster) startExecutorFrom(bin string) (*client.Client, lrmd.Snapshot) {
	c.startDaemonsFrom(bin, 1, "lrmd")
	executor, err := client.Dial(c.path("node1/run/quorate/lrmd.sock"))
	c.check(err)
	c.t.Cleanup(func() { _ = executor.Close() })
	var snap lrmd.Snapshot
	lab.Until(c.t, limit, "lrmd answers", func() error {
		w, err := executor.Watch(c.t.Context())
		if err != nil {
			return err
		}
		snap = w.Snapshot()
		return w.Close()
	})
	return executor, snap
}

// startWitness starts a resource of the agent "witness" through an executor, and waits for the result.
func (c *cluster) startWitness(executor *client.Client, id string) {
	ctx, cancel := context.WithTimeout(c.t.Context(), limit)
	defer cancel()
	w, err := executor.Watch(ctx)
	c.check(err)
	defer w.Close()
	_, err = executor.Execute(ctx, lrmd.Op{
		Resource: id, Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "witness"}, Action: "start", Timeout: limit,
	})
	c.check(err)
	res, err := w.Next(ctx)
	if err != nil || res.Status != lrmd.StatusDone || res.ExitCode != 0 {
		c.t.Fatalf("the start of %s ended with %+v (error: %v)", id, res, err)
	}
}

// This test checks how an executor of the older release handles the calls SetUnits and
// ExpectArrival, which it does not know. It must reject them with an error that the controller
// does not retry, and must keep working afterward.
func TestOlderExecutorRejectsNewerCalls(t *testing.T) {
	old := releasePrograms(t)
	c := newCluster(t, 1)
	c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.dir))
	executor, _ := c.startExecutorFrom(old)
	for call, err := range map[string]error{
		"SetUnits":      executor.SetUnits(t.Context(), []string{"db"}),
		"ExpectArrival": executor.ExpectArrival(t.Context(), "vm"),
	} {
		t.Logf("%s: %v", call, err)
		if err == nil || errors.Is(err, ipc.ErrUnavailable) || errors.Is(err, lrmd.ErrClosed) || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s returned %v, want a final refusal", call, err)
		}
	}
	c.startWitness(executor, "vm")
}

// This test checks that the executor's journal stays readable across a downgrade and an
// upgrade. The current executor starts one resource, handles the calls SetUnits and
// ExpectArrival, and starts a second resource. An older executor then opens the journal,
// followed by the current executor again. Both must know about both resources.
func TestOlderExecutorReadsJournalOfNewerExecutor(t *testing.T) {
	old := releasePrograms(t)
	for end, sig := range map[string]syscall.Signal{"crash": syscall.SIGKILL, "stop": syscall.SIGTERM} {
		t.Run(end, func(t *testing.T) {
			c := newCluster(t, 1)
			c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.dir))
			executor, _ := c.startExecutorFrom(c.bin)
			c.startWitness(executor, "before")
			c.check(executor.SetUnits(t.Context(), []string{"db"}))
			c.check(executor.ExpectArrival(t.Context(), "vm"))
			c.startWitness(executor, "after")
			for _, bin := range []string{old, c.bin} {
				c.signal(1, "lrmd", sig)
				// If the signal has killed the supervisor, the executor needs a moment longer to exit.
				c.pause(time.Second)
				_, snap := c.startExecutorFrom(bin)
				known := slices.Clone(snap.Strays)
				for _, res := range snap.Results {
					known = append(known, res.Op.Resource)
				}
				t.Logf("%s reports %d results and the strays %q", bin, len(snap.Results), snap.Strays)
				if !slices.Contains(known, "before") || !slices.Contains(known, "after") {
					t.Errorf("the executor in %s knows only %q", bin, known)
				}
				sig = syscall.SIGKILL // Release 70c3bf3 empties its journal when it stops.
			}
		})
	}
}

// This test checks that an upgraded controller works with a local executor and a remote
// executor of the older release. Both executors reject the call SetUnits, which lists the
// configured units. The remote executor also rejects ExpectArrival, which announces an
// incoming migration.
func TestUpgradedControllerWorksWithOlderExecutors(t *testing.T) {
	old := releasePrograms(t)
	c, key := newCluster(t, 3, "token: 3000"), string(lab.NewKey())
	c.write("ocf/test/witness", 0o755, strings.ReplaceAll(witnessAgent, "@DIR@", c.dir))
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.startDaemons(1, strings.Replace(allDaemons, "lrmd,", "", 1))
	c.startDaemonsFrom(old, 1, "lrmd")
	c.awaitFirstDC()
	c.start(2, 3)
	c.running[supervisor{4, allDaemons}] = c.spawn(4, filepath.Join(old, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+stepAbbreviations.Replace("REMOTE | location c node4 100: node1"+
		" | primitive vm AGENT meta allow-migrate=true | location home vm 100: node1"))
	c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
	c.awaitIdle(1)
	// Add an LSB resource, which makes the controller call SetUnits. The resource is banned
	// from all nodes and is never probed, so no executor calls the host's init system.
	c.write("unit.xml", 0o644, `<configuration><resources><primitive id="unit" class="lsb" type="absent"/></resources><constraints>`+
		`<rsc_location id="nowhere" rsc="unit" resource-discovery="never"><rule id="all" score="-INFINITY">`+
		`<expression id="any" attribute="#uname" operation="defined"/></rule></rsc_location></constraints></configuration>`)
	c.run(1, "cibadmin --modify --scope configuration --xml-file "+c.path("unit.xml"))
	before := c.read("witness.log")
	for _, node := range []string{"node4", "node1"} {
		c.loadConfig(1, "location home vm 100: "+node)
		lab.Until(t, limit, "vm has migrated", c.fileContains("witness.log", "migrate_from vm "+node))
		c.awaitIdle(1)
	}
	const want = "migrate_to vm node1\nmigrate_from vm node4\nstop vm node1\nmigrate_to vm node4\nmigrate_from vm node1\nstop vm node4\n"
	if got := strings.TrimPrefix(c.read("witness.log"), before); got != want || c.fencings() > 0 {
		t.Errorf("%d fencings and the actions %q, want none and %q", c.fencings(), got, want)
	}
	log := c.read("node1.log")
	for subject, want := range map[string]int{"the configured systemd units": 2, "a migration": 1} {
		if got := strings.Count(log, fmt.Sprintf("about=%q", subject)); got != want {
			t.Errorf("the controller has logged %d refusals about %s, want %d", got, subject, want)
		}
	}
	if strings.Contains(log, "resource=unit") {
		t.Error("the unit was probed or started")
	}
	c.check(os.Remove(c.path("state-vm-node1")))
	lab.Until(t, limit, "vm is recovered", c.fileContains("state-vm-node1", "0"))
}
