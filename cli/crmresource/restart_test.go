// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"io"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
)

// The interrupting type is a CIB store that simulates Ctrl-C after the first write. Like a
// real client, it rejects requests whose context is canceled.
type interrupting struct {
	cib.Store
	interrupt func()
}

func (s interrupting) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	if ctx.Err() != nil {
		return cib.Result{}, ctx.Err()
	}
	res, err := s.Store.Do(ctx, req)
	if req.Op != cib.OpQuery {
		s.interrupt()
	}
	return res, err
}

// busy is a controller whose cluster never becomes idle.
type busy struct{ crmd.Controller }

func (busy) Status(context.Context) (crmd.Status, error) { return crmd.Status{}, nil }

func TestInterruptedRestartLeavesNoResourceStopped(t *testing.T) {
	for name, restart := range map[string]func(k *call) error{
		"everywhere":  func(k *call) error { return k.restartAll(k.ctx, busy{}, k.find("box")) },
		"on one node": func(k *call) error { return k.restartOn(k.ctx, busy{}, "box", "alpha") },
	} {
		b := withBundle(t)
		ctx, interrupt := context.WithCancel(t.Context())
		k := &call{o: new(options), ctx: ctx, io: &cli.IO{
			Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
		}}
		if err := k.load(); err != nil {
			t.Fatal(err)
		}
		k.store = interrupting{k.store, interrupt}
		err := restart(k)
		if closed := k.store.Close(); err == nil || closed != nil {
			t.Errorf("%s: the restart ended with %v, the file with %v", name, err, closed)
		}
		root := b.root()
		if document.Get(root, "epoch") != "3" {
			t.Errorf("%s: epoch %s, want a change and its undoing", name, document.Get(root, "epoch"))
		}
		if document.ByID(root, "nvpair", "box-meta_attributes-target-role") != nil || document.ByID(root, "rsc_location", "cli-ban-box-on-alpha-restart") != nil {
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

// A restart fails on a node where the resource is not running.
func TestRestartFailsOnANodeWhereTheResourceIsNotRunning(t *testing.T) {
	if _, code := running(t).call("--restart -r db -N beta"); code != exit.NoSuch {
		t.Errorf("db runs on alpha: exit code %s, want %s", code, exit.NoSuch)
	}
}
