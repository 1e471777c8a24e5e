// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/internal/lazy"
)

var inputName = lazy.Regexp(`^pe-(input|warn|error)-[0-9]+$`)

// computeAnswer computes this node's answer to a request.
func (k *Keeper) computeAnswer(ctx context.Context, self string, q message) message {
	a := message{Kind: kindAnswer, ID: q.ID, Node: self}
	var err error
	switch q.Kind {
	case kindList:
		a.Inputs, err = k.list()
	case kindRead:
		if q.Node == self {
			a.Data, err = k.read(q.Name)
		}
	case kindCheck:
		began := k.cfg.Clock.Now()
		a.Tried, err = k.checkDevice(ctx, self, q.Name)
		a.Took = k.cfg.Clock.Now() - began
	case kindInspect:
		a.Machine, err = k.inspect(ctx)
	default:
		err = errors.New("this node's release does not support the request")
	}
	if err != nil {
		a.Failure = err.Error()
	}
	return a
}

func (k *Keeper) list() (map[string]int64, error) {
	entries, err := os.ReadDir(k.cfg.Paths.PengineDir())
	inputs := map[string]int64{}
	for _, e := range entries {
		name := strings.TrimSuffix(e.Name(), ".bz2")
		if info, err := e.Info(); err == nil && inputName().MatchString(name) {
			inputs[name] = info.ModTime().UnixNano()
		}
	}
	return inputs, err
}

func (k *Keeper) read(name string) ([]byte, error) {
	if !inputName().MatchString(name) {
		return nil, fmt.Errorf("%q is not a valid name for a saved input; expected a name such as pe-input-7", name)
	}
	file := filepath.Join(k.cfg.Paths.PengineDir(), name+".bz2")
	if info, err := os.Stat(file); err == nil && info.Size() > maxInput {
		return nil, fmt.Errorf("%s is too large to send; read it on that node", file)
	}
	return os.ReadFile(file)
}

// checkDevice runs a fence device's monitor action, if this node is allowed to use the device.
func (k *Keeper) checkDevice(ctx context.Context, self, id string) (tried bool, err error) {
	root, err := k.document(ctx)
	if err != nil {
		return false, err
	}
	for _, d := range fencing.Registered(root, k.cfg.Clock.Wall(), self) {
		if d.ID != id || d.Banned[self] {
			continue
		}
		res := k.cfg.Call(ctx, fence.Call{Device: id, Agent: d.Agent, Params: d.Params, Action: "monitor", Timeout: checkTimeout})
		switch {
		case res.Status != agents.StatusDone:
			err = errors.New(cmp.Or(res.Reason, res.Status.String()))
		case res.Exit != agents.OK:
			err = errors.New(cmp.Or(res.Reason, res.Exit.String()))
		}
		return true, err
	}
	return false, nil
}
