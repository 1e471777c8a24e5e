// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package consoletest

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/login"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/calls"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

// A Cluster simulates the daemons of one node. Set its exported fields before calling the
// methods that read them.
type Cluster struct {
	Failures    []string     // operations that fail, as RSC_OP_INTERVAL@NODE=RC
	Frozen      bool         // if true, the scheduler does not react to writes
	BeforeWrite func()       // called once, just before the next write
	Calls       atomic.Int32 // counts the controller calls that would change the cluster
	Open        atomic.Int32 // the number of open backends

	Reports   atomic.Pointer[[]machine.Report] // the reports of the machines, if any
	Truncated sync.Map                         // holds the names of the saved inputs that are cut short
	Accounts  sync.Map                         // maps a user name to the error that a check of the account returns

	mu       sync.Mutex
	versions []*etree.Element // versions and changed are guarded by mu
	changed  chan struct{}
}

// New returns a simulated cluster whose initial CIB is root.
func New(root *etree.Element) *Cluster {
	return &Cluster{versions: []*etree.Element{root}, changed: make(chan struct{})}
}

// Root returns the current CIB.
func (c *Cluster) Root() *etree.Element {
	all, _ := c.state()
	return all[len(all)-1]
}

// Set stores root as the next version of the CIB.
func (c *Cluster) Set(root *etree.Element) {
	old := c.Root()
	v := operation.VersionOf(old)
	if !document.Equal(document.Child(old, "configuration"), document.Child(root, "configuration")) {
		v.Epoch++
	}
	document.SetVersions(root, 0, v.Epoch, v.NumUpdates+1)
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.changed)
	c.versions, c.changed = append(c.versions, root), make(chan struct{})
}

func (c *Cluster) state() ([]*etree.Element, chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.versions, c.changed
}

// Login accepts any user whose password is "right".
func (c *Cluster) Login(name, password string) (feed.Backend, error) {
	if password != "right" {
		return feed.Backend{}, login.ErrRefused
	}
	c.Open.Add(1)
	u := caller{c, acl.User{Name: name}}
	return feed.Backend{
		Identity: name, Store: store{u: u}, Controller: controller{u: u}, Records: u, Bus: bus{u: u}, Agents: executor{},
		Alive: func() bool { return true }, Close: func() { c.Open.Add(-1) },
		Check: func() error {
			v, _ := c.Accounts.Load(name)
			err, _ := v.(error)
			return err
		},
		Collect: func(time.Time) (io.ReadCloser, error) {
			var b bytes.Buffer
			t := tar.NewWriter(&b)
			return io.NopCloser(&b), errors.Join(t.WriteHeader(&tar.Header{Name: "RUNNING"}), t.Close())
		},
	}, nil
}

type caller struct {
	*Cluster
	acl.User
}

func (u caller) Access(context.Context) (records.Access, error) {
	return records.AccessOf(u.Root(), u.User), nil
}

func (u caller) Changes(context.Context) (list []records.Change, _ error) {
	all, _ := u.state()
	for i := len(all) - 1; i > 0; i-- {
		if document.Get(all[i-1], "epoch") != document.Get(all[i], "epoch") {
			a, b := view.Configuration(all[i-1]), view.Configuration(all[i])
			list = append(list, records.Describe(disk.Change{Forward: patch.Make(a, b), Back: patch.Make(b, a)},
				records.AccessOf(all[i], u.User), time.UTC))
		}
	}
	return list, nil
}

func (caller) Reverse(context.Context, uint64) (merge.Change, error) {
	return merge.Change{}, history.ErrUnknown
}

func (u caller) Inputs(context.Context) (list []records.Input, nodes []string, _ error) {
	all, _ := u.state()
	for i := range all {
		list = append(list, records.Input{Node: "node2", Name: strconv.Itoa(i), Saved: Now})
	}
	return list, []string{"node1", "node2", "node3"}, nil
}

func (u caller) Read(_ context.Context, _, name string) ([]byte, error) {
	all, _ := u.state()
	i, err := strconv.Atoi(name)
	if err != nil || i < 0 || i >= len(all) {
		return nil, crmd.ErrInvalid
	}
	saved := document.Clone(all[i])
	document.Set(saved, "execution-date", strconv.FormatInt(Now.Unix(), 10))
	res, err := operation.Query(saved, cib.Request{Op: cib.OpQuery, User: u.Name})
	if _, cut := u.Truncated.Load(name); cut {
		return res.Output[:len(res.Output)/2], err
	}
	return res.Output, err
}

func (u caller) Machines(context.Context) ([]machine.Report, error) {
	if reports := u.Reports.Load(); reports != nil {
		return *reports, nil
	}
	return nil, nil
}

func (u caller) CheckDevice(context.Context, string) ([]records.Check, error) {
	return []records.Check{{Node: "node2"}}, calls.RightsOf(u.Root(), u.User).ToFence("*")
}

type store struct {
	cib.Store
	u caller
}

func (s store) Do(_ context.Context, req cib.Request) (cib.Result, error) {
	req.User = s.u.Name
	if req.Op == cib.OpQuery {
		return operation.Query(s.u.Root(), req)
	}
	if f := s.u.BeforeWrite; f != nil && !req.DryRun {
		s.u.BeforeWrite = nil
		f()
	}
	out, err := operation.Apply(s.u.Root(), req, operation.Meta{User: req.User, Client: req.Client})
	if err != nil || req.DryRun || !out.Changed {
		return out.Result, err
	}
	if !s.u.Frozen {
		err = settle(out.Root, s.u.Failures)
	}
	s.u.Set(out.Root)
	return out.Result, err
}

func (s store) Watch(context.Context) (cib.Watch, error) { return &watch{u: s.u}, nil }

type watch struct {
	u       caller
	last    *etree.Element
	changed chan struct{}
}

func (w *watch) Close() error { return nil }

func (w *watch) Next(ctx context.Context) (ch cib.Change, err error) {
	if w.last != nil {
		select {
		case <-w.changed:
		case <-ctx.Done():
			return ch, ctx.Err()
		}
	}
	all, changed := w.u.state()
	root, err := operation.View(all[len(all)-1], w.u.User)
	if err != nil {
		return ch, err
	}
	ch.Version = operation.VersionOf(root)
	if w.last == nil {
		ch.Snapshot = document.Compact(root)
	} else {
		ch.Patchset = document.Compact(patch.Make(w.last, root))
	}
	w.last, w.changed = root, changed
	return ch, nil
}

type controller struct {
	crmd.Controller
	u caller
}

func (controller) Status(context.Context) (crmd.Status, error) { return atRest, nil }

func (controller) NodeStatus(context.Context, string) (crmd.Status, error) { return atRest, nil }

func (controller) FenceHistory(context.Context, string) ([]crmd.FenceEvent, error) { return nil, nil }

func (c controller) Cleanup(context.Context, crmd.CleanupRequest) error { c.u.Calls.Add(1); return nil }

// Fence always fails.
func (c controller) Fence(context.Context, string, string, time.Duration, time.Duration) error {
	c.u.Calls.Add(1)
	return crmd.ErrFencing
}

type bus struct {
	messaging.Bus
	u caller
}

func (b bus) Status(context.Context) (messaging.Status, error) { return ring(b.u.Root()), nil }

type executor struct{ lrmd.Executor }

func (executor) Metadata(context.Context, lrmd.Agent) (string, error) { return description, nil }

func (executor) Providers(context.Context, string) ([]string, error) { return []string{"x"}, nil }

func (executor) Agents(context.Context, string, string) ([]string, error) { return []string{"y"}, nil }
