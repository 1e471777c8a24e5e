// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

// A request is something that an administrator asks of node 1. It can edit the file that the next reload reads.
type request func(ctx context.Context, bus *engine.Bus, edit *func(*engine.Config)) error

func setExpected(votes uint32) request {
	return func(ctx context.Context, bus *engine.Bus, _ *func(*engine.Config)) error {
		return bus.SetExpectedVotes(ctx, votes)
	}
}

func setVotesOfNode1(votes uint32) request {
	return func(ctx context.Context, bus *engine.Bus, _ *func(*engine.Config)) error {
		return bus.SetVotes(ctx, 1, votes)
	}
}

func cancelWait(ctx context.Context, bus *engine.Bus, _ *func(*engine.Config)) error {
	return bus.SetCmap(ctx, messaging.CmapEntry{Key: "quorum.cancel_wait_for_all", Type: "u8", Value: "1"})
}

func reloadWith(change func(*engine.Config)) request {
	return func(ctx context.Context, bus *engine.Bus, edit *func(*engine.Config)) error {
		*edit = change
		_, err := bus.Reload(ctx)
		return err
	}
}

func dropLastNode(c *engine.Config) {
	c.Nodes = c.Nodes[:len(c.Nodes)-1]
	c.Quorum.ExpectedVotes, c.Quorum.TwoNode = uint32(len(c.Nodes)), false
}

func doubleVotesOfNode2(c *engine.Config) {
	c.Nodes[1].Votes = 2
	c.Quorum.ExpectedVotes++
}

// A refusalCase describes a cluster in which the nodes above a given ID are absent, and a request to it.
type refusalCase struct {
	nodes, present int
	hasLeftCleanly bool
	options        string
	request        request
	rule           conf.Rule // "" if the request is accepted
}

func TestRequestsThatAllowTwoQuorumsAreRefusedUnlessForced(t *testing.T) {
	const twoNode, shrinks = "two_node: 1", "last_man_standing: 1"
	for name, tc := range map[string]refusalCase{
		"lower votes in a minority":       {3, 1, false, "", setExpected(1), conf.LoweredVotes},
		"lower votes in a majority":       {5, 3, true, "", setExpected(3), conf.LoweredVotes},
		"raise votes in a majority":       {5, 4, false, "", setExpected(6), ""},
		"give a node more votes":          {3, 3, false, "", setVotesOfNode1(4), conf.TemporaryVotes},
		"give a minority more votes":      {3, 1, false, "", setVotesOfNode1(2), conf.TemporaryVotes},
		"give a node its own votes":       {3, 2, false, "", setVotesOfNode1(1), ""},
		"cancel the wait of two nodes":    {2, 1, false, twoNode + "\n" + shrinks, cancelWait, ""},
		"cancel a plain wait":             {3, 2, false, "wait_for_all: 1", cancelWait, ""},
		"cancel the wait after shrinking": {5, 3, false, shrinks, cancelWait, conf.CanceledWait},
		"reload the same file":            {3, 1, false, "", reloadWith(func(*engine.Config) {}), ""},
		"majority removes a lost node":    {3, 2, false, "", reloadWith(dropLastNode), ""},
		"majority removes one of two":     {5, 3, false, "", reloadWith(dropLastNode), conf.ReloadWhileAbsent},
		"minority removes a node":         {3, 1, false, "", reloadWith(dropLastNode), conf.ReloadWhileAbsent},
		"minority removes stopped nodes":  {3, 1, true, "", reloadWith(func(c *engine.Config) { dropLastNode(c); dropLastNode(c) }), conf.ReloadWhileAbsent},
		"two_node removes a lost node":    {2, 1, false, twoNode, reloadWith(dropLastNode), conf.ReloadWhileAbsent},
		"two_node removes a stopped node": {2, 1, true, twoNode, reloadWith(dropLastNode), ""},
		"reload votes with all nodes":     {3, 3, false, "", reloadWith(doubleVotesOfNode2), ""},
		"reload votes without a node":     {5, 4, true, "", reloadWith(doubleVotesOfNode2), conf.ReloadWhileAbsent},
		"reload two_node without a node": {
			2, 1, true, "", reloadWith(func(c *engine.Config) { c.Quorum.TwoNode = true }), conf.ReloadWhileAbsent,
		},
		"reload the device without a node": {
			3, 2, false, "", reloadWith(func(c *engine.Config) { c.Quorum.DeviceID++ }), conf.ReloadWhileAbsent,
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, tc.run) })
	}
}

func (tc refusalCase) run(t *testing.T) {
	var edit func(*engine.Config)
	l := votingLab(t, tc.nodes, tc.options, func(c *engine.Config) {
		c.Waived = nil
		readUnchangedFile(c)
		read := c.Read
		c.Read = func(ctx context.Context) (*engine.Draft, error) {
			d, err := read(ctx)
			d.Config.Nodes = slices.Clone(d.Config.Nodes)
			edit(&d.Config)
			return d, err
		}
	})
	var present side
	for id := messaging.NodeID(1); int(id) <= tc.nodes; id++ {
		if int(id) <= tc.present {
			present = append(present, id)
		} else if tc.hasLeftCleanly {
			l.Stop(id)
		}
	}
	splitInto(l, present)
	l.Await(1, 2*tc.present > tc.nodes || strings.Contains(tc.options, "two_node"), present...)
	ctx, bus := t.Context(), l.Nodes[1].Bus
	before := l.Nodes[1].Engine.View()
	err := tc.request(ctx, bus, &edit)
	if tc.rule == "" {
		if err != nil {
			t.Errorf("the request failed: %v", err)
		}
		return
	}
	isRefused := errors.Is(err, messaging.ErrUnsafe) || errors.Is(err, messaging.ErrRefused)
	if !isRefused || !strings.Contains(err.Error(), "rule "+string(tc.rule)) {
		t.Fatalf("got %v, want a refusal by %s", err, tc.rule)
	}
	if after := l.Nodes[1].Engine.View(); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("the refused request changed the view from %v to %v", before, after)
	}
	if err := bus.SetCmap(ctx, messaging.CmapEntry{Key: messaging.ForceKey, Type: "u8", Value: "1"}); err != nil {
		t.Fatal(err)
	}
	if err := tc.request(ctx, bus, &edit); err != nil {
		t.Fatalf("the forced request failed: %v", err)
	}
	// A removed node is no longer absent, so its removal leaves nothing to show.
	if shown, err := bus.Cmap(ctx, messaging.UnprotectedKey); err != nil || len(shown) == 0 && len(l.Nodes[1].Engine.View().Nodes) > 1 {
		t.Errorf("the status does not show the forced change: %v", err)
	}
	if err := bus.SetVotes(ctx, 1, 9); !errors.Is(err, messaging.ErrUnsafe) {
		t.Errorf("the request after the forced one gave %v", err)
	}
}
