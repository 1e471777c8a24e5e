// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/admin/settle"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
)

// An interruptingStore is a CIB store that simulates Ctrl-C after the first write. Like a real
// client, it rejects requests whose context is canceled.
type interruptingStore struct {
	cib.Store
	interrupt func()
}

func (s interruptingStore) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if ctx.Err() != nil {
		return cib.Result{}, ctx.Err()
	}
	res, err := s.Store.Do(ctx, req)
	if req.Op != cib.OpQuery {
		s.interrupt()
	}
	return res, err
}

// busyController is a controller whose cluster never becomes idle.
type busyController struct{ crmd.Controller }

func (busyController) Status(context.Context) (crmd.Status, error) { return crmd.Status{}, nil }

func TestInterruptedRestartDoesNotLeaveResourceStopped(t *testing.T) {
	for name, restart := range map[string]func(k *invocation) error{
		"everywhere":  func(k *invocation) error { return k.restartAsIfRunning(busyController{}, "box", "") },
		"on one node": func(k *invocation) error { return k.restartAsIfRunning(busyController{}, "box", "alpha") },
	} {
		b := withBundle(t)
		ctx, interrupt := context.WithCancel(t.Context())
		k := &invocation{o: new(options), ctx: ctx, io: &cli.IO{
			Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
		}}
		if err := k.load(); err != nil {
			t.Fatal(err)
		}
		k.store = interruptingStore{k.store, interrupt}
		err := restart(k)
		if closed := k.store.Close(); err == nil || closed != nil {
			t.Errorf("%s: the restart ended with %v, the file with %v", name, err, closed)
		}
		root := b.root()
		if document.Get(root, "epoch") != "3" {
			t.Errorf("%s: epoch %s, want a change and its undoing", name, document.Get(root, "epoch"))
		}
		if document.ByID(root, "nvpair", "box-meta_attributes-target-role-restart") != nil ||
			document.ByID(root, "rsc_location", "cli-ban-box-on-alpha-restart") != nil {
			t.Errorf("%s: the bundle stays stopped:\n%s", name, document.Format(root))
		}
	}
}

func TestUnmanagedResourceIsNotRestarted(t *testing.T) {
	b := withBundle(t)
	b.must("-r box --meta -p is-managed -v false --force")
	if _, code := b.call("--restart -r box"); code != exit.Unsatisfied {
		t.Errorf("exit code %s, want %s", code, exit.Unsatisfied)
	}
}

func TestRestartOnWrongNodeFails(t *testing.T) {
	if _, code := newRunningFixture(t).call("--restart -r db -N beta"); code != exit.NoSuch {
		t.Errorf("db runs on alpha: exit code %s, want %s", code, exit.NoSuch)
	}
}

// This test checks which restarts are allowed for a clone with one unmanaged instance. The clone runs on the nodes
// alpha and beta, and beta is in maintenance mode. A restart on alpha alone must be allowed. A restart on beta, or
// of the whole clone, must be refused, because the instance on beta would never stop. If a restart of the whole
// clone were allowed, the instance on alpha would stay stopped until the restart timed out.
func TestRestartIsRefusedIfItIncludesAnUnmanagedCloneInstance(t *testing.T) {
	b := newRunningFixture(t)
	root := b.root()
	set := document.Add(document.ByID(root, "node", "2"), "instance_attributes", "id", "beta-attributes")
	document.Add(set, "nvpair", "id", "beta-maintenance", "name", "maintenance", "value", "true")
	if err := os.WriteFile(b.path, document.Format(root), 0o600); err != nil {
		t.Fatal(err)
	}
	for node, refused := range map[string]bool{"": true, "beta": true, "alpha": false} {
		_, err := b.target("web-clone", node).Restart()
		if refusal, ok := errors.AsType[*resource.Error](err); (ok && refusal.Reason == resource.NotManaged) != refused {
			t.Errorf("on node %q: %v", node, err)
		}
	}
}

func TestUnfinishedWaitHasPacemakersExitCode(t *testing.T) {
	err := waitError(&settle.PendingError{Pending: []string{"db_stop_0 on alpha"}})
	want := "Pending actions:\n\tdb_stop_0 on alpha\nError performing operation: Timeout occurred"
	if exit.Of(err) != exit.Timeout || err.Error() != want {
		t.Errorf("got %q with the code %d", err, exit.Of(err))
	}
}
