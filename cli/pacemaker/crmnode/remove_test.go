// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmnode

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/cib/engine"
	cibserver "github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/crmd"
	crmdserver "github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

// A controllerWithoutDC is a fake controller in a cluster that has not elected a DC yet. It
// relies on the DC to delete a removed node's entry from the CIB. It therefore accepts a
// request to remove a node, but the entry stays in the CIB.
type controllerWithoutDC struct {
	crmd.Controller
	refusal error
}

func (c controllerWithoutDC) As(acl.User) crmd.Controller { return c }

func (c controllerWithoutDC) RemoveNode(context.Context, string) error { return c.refusal }

func serve(t *testing.T, socket string, s *ipc.Server) {
	t.Helper()
	lis, err := ipc.Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- ipc.Serve(t.Context(), s, lis) }()
	t.Cleanup(func() { <-served })
}

func TestSuccessfulNodeRemovalDeletesCIBEntry(t *testing.T) {
	for name, refusal := range map[string]error{"absent node": nil, "ring member": crmd.ErrInvalid} {
		t.Run(name, func(t *testing.T) {
			root, err := os.MkdirTemp("", "node") //nolint:usetesting // the path of a socket must be short
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = os.RemoveAll(root) })
			tree, log := paths.Tree{Root: root}, slog.New(slog.DiscardHandler)
			if err := os.MkdirAll(tree.RunDir(), 0o700); err != nil {
				t.Fatal(err)
			}
			store, err := engine.Open(engine.Config{Bus: cibtest.NewNet().Bus(1, "node1"), Clock: clock.Runtime(), Log: log})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = store.Close() })
			nodes := []byte(`<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>`)
			if _, err := store.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: "nodes", Data: nodes}); err != nil {
				t.Fatal(err)
			}
			serve(t, tree.Socket("cibd"), cibserver.New(store, log))
			serve(t, tree.Socket("crmd"), crmdserver.New(controllerWithoutDC{refusal: refusal}, log))

			var out bytes.Buffer
			io := &cli.IO{Stdout: &out, Stderr: &out, Env: func(string) string { return "" }, Paths: tree, Tool: "crm_node"}
			succeeded := RunNode(t.Context(), io, []string{"--force", "-R", "node2"}) == 0
			res, err := store.Do(t.Context(), cib.Request{Op: cib.OpQuery, Section: "nodes"})
			deleted := !bytes.Contains(res.Output, []byte("node2"))
			if err != nil || succeeded != (refusal == nil) || deleted != succeeded {
				t.Errorf("succeeded: %t, deleted: %t, error: %v, output: %s", succeeded, deleted, err, &out)
			}
		})
	}
}
