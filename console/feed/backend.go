// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib"
	cibclient "github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/console/login"
	"github.com/quorate/quorate/crmd"
	crmdclient "github.com/quorate/quorate/crmd/client"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/crmd/records"
	recordsclient "github.com/quorate/quorate/crmd/records/client"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
	lrmdclient "github.com/quorate/quorate/lrmd/client"
	"github.com/quorate/quorate/messaging"
	messagingclient "github.com/quorate/quorate/messaging/client"
)

// Records provides the cluster's records and the reports about its machines.
type Records interface {
	records.Records
	Machines(ctx context.Context) ([]machine.Report, error)
}

// A Backend holds one user's connections to the daemons of this node.
type Backend struct {
	Identity   string // equal for sessions with the same user and groups
	Store      cib.Store
	Controller crmd.Controller
	Records    Records
	Bus        messaging.Bus
	Agents     lrmd.Executor
	// Collect runs crm_report on this node and returns the resulting tar archive.
	Collect func(from time.Time) (io.ReadCloser, error)
	Alive   func() bool // reports whether the backend can still connect to the daemons
	// Check reports whether the user may still act; see [login.Session.Check]. It is nil if there was no login.
	Check func() error
	Close func()
}

// Dial returns clients for the daemons under a root directory. The daemons need not be running yet.
func Dial(tree paths.Tree, how ...ipc.DialOption) (Backend, error) {
	store, err1 := cibclient.Dial(tree.Socket("cibd"), how...)
	controller, err2 := crmdclient.Dial(tree.Socket("crmd"), how...)
	kept, err3 := recordsclient.Dial(tree.Socket("crmd"), how...)
	bus, err4 := messagingclient.Dial(tree.Socket("messagingd"), how...)
	executor, err5 := lrmdclient.Dial(tree.Socket("lrmd"), how...)
	return Backend{Store: store, Controller: controller, Records: kept, Bus: bus, Agents: executor, Close: func() {
		for _, c := range []io.Closer{store, controller, kept, bus, executor} {
			_ = c.Close()
		}
	}}, errors.Join(err1, err2, err3, err4, err5)
}

// Login checks a password with the login helper, and returns connections to the daemons as that
// user.
func Login(tree paths.Tree, name, password string) (Backend, error) {
	s, err := login.Open(tree.Abs(login.Socket), name, password)
	if err != nil {
		return Backend{}, err
	}
	b, err := Dial(tree, ipc.Through(func(ctx context.Context, path string) (net.Conn, error) {
		return s.Connect(ctx, strings.TrimSuffix(filepath.Base(path), ".sock"))
	}))
	if err != nil {
		return b, errors.Join(err, s.Close())
	}
	clients := b.Close
	b.Identity, b.Collect, b.Alive, b.Check = s.Identity, s.Report, s.Alive, s.Check
	b.Close = func() { _ = s.Close(); clients() }
	return b, nil
}

// Describe returns the metadata of an agent, given a name such as ocf:heartbeat:IPaddr2.
func (b Backend) Describe(ctx context.Context, agent string) (metadata.Agent, error) {
	var a lrmd.Agent
	a.Class, a.Type, _ = strings.Cut(agent, ":")
	if a.Class == "ocf" {
		a.Provider, a.Type, _ = strings.Cut(a.Type, ":")
	}
	text, err := b.Agents.Metadata(ctx, a)
	if err != nil {
		return metadata.Agent{}, err
	}
	return metadata.Parse([]byte(text))
}

// Installed lists the full names of this node's agents. It skips any class that cannot be listed.
func (b Backend) Installed(ctx context.Context) ([]string, error) {
	providers, err := b.Agents.Providers(ctx, "")
	families := []string{"stonith", "systemd"}
	for _, p := range providers {
		families = append(families, "ocf:"+p)
	}
	var list []string
	for _, family := range families {
		class, provider, _ := strings.Cut(family, ":")
		types, _ := b.Agents.Agents(ctx, class, provider)
		for _, t := range types {
			list = append(list, family+":"+t)
		}
	}
	slices.Sort(list)
	return list, err
}
