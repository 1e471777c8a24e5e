// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/history"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/pengine/status"
)

const (
	maxChanges    = 200
	maxInput      = 8 << 20 // the size limit, in bytes, for a compressed input that is sent over the ring
	askTimeout    = 5 * time.Second
	checkTimeout  = 30 * time.Second
	maxConcurrent = 4 // the limit on concurrent user calls; the limit on concurrent answers derives from it
)

// Config holds the dependencies of a Keeper.
type Config struct {
	Bus   messaging.Bus
	Store cib.Store
	Paths paths.Tree
	Call  func(context.Context, fence.Call) agents.Result // runs a fence agent
	Clock clock.Clock
	Log   *slog.Logger
	// Executor says which agents are installed. It may be nil.
	Executor lrmd.Executor
	// ReliedOnBy provides the field of that name in [machine.Report]. It may be nil.
	ReliedOnBy func(context.Context) []string
}

// A Keeper serves the records on one node. It is safe for concurrent use.
type Keeper struct {
	cfg   Config
	slots chan struct{}

	mu      sync.Mutex
	group   messaging.Group // nil while not joined; this and the following fields are guarded by mu
	members []messaging.MemberID
	open    map[string]*pendingRequest

	inspecting *inspection // nil unless an inspection is running
}

// New returns a Keeper. It can query other nodes only while [Keeper.Run] is running.
func New(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, slots: make(chan struct{}, maxConcurrent), open: map[string]*pendingRequest{}}
}

// As returns a view of the records that is restricted by a user's permissions.
func (k *Keeper) As(u acl.User) records.Records { return reader{k, u} }

func (k *Keeper) document(ctx context.Context) (*etree.Element, error) {
	res, err := k.cfg.Store.Do(ctx, cib.Request{Op: cib.OpQuery})
	if err != nil {
		return nil, fmt.Errorf("records: cannot read the CIB: %w", err)
	}
	return document.Parse(res.Output)
}

type reader struct {
	*Keeper
	who acl.User
}

// withAccess calls f with the user's restrictions. It limits the number of concurrent calls, because each may hold
// a whole CIB in memory.
func (r reader) withAccess(ctx context.Context, f func(records.Access) error) error {
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if r.who.Privileged() {
		return f(records.Access{})
	}
	root, err := r.document(ctx)
	if err != nil {
		return err
	}
	return f(records.AccessOf(root, r.who))
}

// withHistoryAccess is like withAccess, but returns an error if the user is not allowed to read the history.
func (r reader) withHistoryAccess(ctx context.Context, f func(records.Access) error) error {
	return r.withAccess(ctx, func(a records.Access) error {
		if a.Blind {
			return fmt.Errorf("%w to read the history: "+
				"this requires read access to all nodes, resources, constraints and options", crmd.ErrDenied)
		}
		return f(a)
	})
}

// Access implements [records.Records].
func (r reader) Access(ctx context.Context) (access records.Access, err error) {
	err = r.withAccess(ctx, func(a records.Access) error { access = a; return nil })
	return access, err
}

// Changes implements [records.Records].
func (r reader) Changes(ctx context.Context) (list []records.Change, err error) {
	err = r.withHistoryAccess(ctx, func(a records.Access) error {
		for ch, err := range history.Edits(disk.Changes(r.cfg.Paths.CIBDir())) {
			if err != nil || len(list) == maxChanges {
				return err
			}
			list = append(list, records.Describe(ch, a, time.Local))
		}
		return nil
	})
	return list, err
}

// Reverse implements [records.Records].
func (r reader) Reverse(ctx context.Context, epoch uint64) (change merge.Change, err error) {
	err = r.withAccess(ctx, func(a records.Access) error {
		if a.Hides {
			return fmt.Errorf("%w to undo a past change: this requires read access to the whole configuration", crmd.ErrDenied)
		}
		now, err := r.document(ctx)
		if err != nil {
			return err
		}
		admin, _, _ := document.Versions(now)
		before, after, err := history.Around(now, disk.Changes(r.cfg.Paths.CIBDir()), cib.Version{AdminEpoch: admin, Epoch: epoch})
		if err == nil {
			change = merge.Diff(trial.Without(after), trial.Without(before))
		}
		return err
	})
	return change, err
}

// Inputs implements [records.Records].
func (r reader) Inputs(ctx context.Context) (list []records.Input, nodes []string, err error) {
	err = r.withHistoryAccess(ctx, func(records.Access) error {
		answers, err := r.queryMembers(ctx, message{Kind: kindList}, askTimeout)
		for _, a := range answers {
			if a.Failure == "" {
				nodes = append(nodes, a.Node)
			}
			for name, saved := range a.Inputs {
				list = append(list, records.Input{Node: a.Node, Name: name, Saved: time.Unix(0, saved)})
			}
		}
		return err
	})
	slices.SortFunc(list, func(a, b records.Input) int {
		return cmp.Or(a.Saved.Compare(b.Saved), status.CompareNames(a.String(), b.String()))
	})
	return list, nodes, err
}

// Read implements [records.Records].
func (r reader) Read(ctx context.Context, node, name string) (data []byte, err error) {
	err = r.withHistoryAccess(ctx, func(a records.Access) error {
		answers, err := r.queryMembers(ctx, message{Kind: kindRead, Node: node, Name: name}, askTimeout)
		i := slices.IndexFunc(answers, func(m message) bool { return m.Node == node })
		switch {
		case err != nil:
			return err
		case i < 0:
			return fmt.Errorf("%w: %s is not responding, and it is the only node that has %s", crmd.ErrNoNode, node, name)
		case answers[i].Failure != "":
			return fmt.Errorf("%w: %s: %s", crmd.ErrInvalid, node, answers[i].Failure)
		case !a.Hides:
			data = answers[i].Data
			return nil
		}
		root, err := document.Parse(answers[i].Data)
		if err == nil {
			records.Strip(root)
			data = document.Compact(root)
		}
		return err
	})
	return data, err
}

// CheckDevice implements [records.Records].
func (r reader) CheckDevice(ctx context.Context, device string) (list []records.Check, err error) {
	a, err := r.Access(ctx)
	if err != nil {
		return nil, err
	}
	if a.Blind || !a.Writes("status") || len(a.Protected) > 0 {
		return nil, fmt.Errorf("%w to check a fence device: this requires permission to fence", crmd.ErrDenied)
	}
	r.cfg.Log.Info("checking a fence device", "device", device, "user", r.who.Name)
	answers, err := r.queryMembers(ctx, message{Kind: kindCheck, Name: device}, checkTimeout+askTimeout)
	for _, m := range answers {
		if m.Tried || m.Failure != "" {
			list = append(list, records.Check{Node: m.Node, Failure: m.Failure, Took: m.Took})
		}
	}
	if err == nil && len(list) == 0 {
		err = fmt.Errorf("%w: no node can use fence device %q; the device is unknown, stopped or banned", crmd.ErrInvalid, device)
	}
	return list, err
}
