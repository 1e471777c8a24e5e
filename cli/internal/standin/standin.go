// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package standin

import (
	"context"
	"log/slog"
	"os"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	cibserver "github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd"
	crmdserver "github.com/quorate/quorate/crmd/server"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
)

// Serve serves a CIB file and an idle controller on the sockets of a node, until the returned function is called. The
// controller answers only the request for its status.
func Serve(node paths.Tree, file string) (stop func(), err error) {
	return serve(node, map[string]*ipc.Server{"cibd": cibserver.New(fileCIB(file), quiet), "crmd": crmdserver.New(idle{}, quiet)})
}

// ServeCIB is like [Serve], for a test that has its own controller.
func ServeCIB(node paths.Tree, file string) (stop func(), err error) {
	return serve(node, map[string]*ipc.Server{"cibd": cibserver.New(fileCIB(file), quiet)})
}

var quiet = slog.New(slog.DiscardHandler)

func serve(node paths.Tree, servers map[string]*ipc.Server) (stop func(), err error) {
	if err := os.MkdirAll(node.RunDir(), 0o750); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	stop = func() { cancel(); running.Wait() }
	for name, server := range servers {
		lis, err := ipc.Listen(node.Socket(name))
		if err != nil {
			stop()
			return nil, err
		}
		running.Go(func() { _ = ipc.Serve(ctx, server, lis) }) // A failure shows in the client's calls.
	}
	return stop, nil
}

// A fileCIB is the path of a CIB file.
type fileCIB string

func (f fileCIB) As(u acl.User) cib.Store {
	env := map[string]string{"CIB_file": string(f)}
	if !u.Privileged() {
		env["CIB_user"] = u.Name
	}
	store, err := cibsource.Open(&cli.IO{Env: func(name string) string { return env[name] }})
	if err != nil {
		return unreadable{err: err}
	}
	return store
}

// An unreadable store fails every request.
type unreadable struct {
	cib.Store
	err error
}

func (u unreadable) Do(context.Context, cib.Request) (cib.Result, error) { return cib.Result{}, u.err }

type idle struct{ crmd.Controller }

func (c idle) As(acl.User) crmd.Controller { return c }

func (idle) Status(context.Context) (crmd.Status, error) {
	name, err := os.Hostname()
	return crmd.Status{Node: name, DC: name, State: "S_IDLE", Idle: true}, err
}
