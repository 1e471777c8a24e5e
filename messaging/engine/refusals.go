// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/totem"
)

// This file refuses an administrator's request if it could allow two quorate partitions. Only the node that receives
// the request checks it, so the members cannot disagree about an operation that the ring has delivered.

// refusals holds the engine's state for those checks.
type refusals struct {
	isArmed        bool               // [messaging.ForceKey] has been set, and no request has used it yet
	isReloadForced bool               // the reload that this node has requested is forced
	forced         []conf.Rule        // the rules that were overridden since all nodes were last present
	departed       []messaging.NodeID // the nodes that have left cleanly and have not returned
}

// takeForce reports whether the current request is forced. The next one is not.
func (r *refusals) takeForce() bool {
	isForced := r.isArmed
	r.isArmed = false
	return isForced
}

// noteChange is called for each change of the membership.
func (r *refusals) noteChange(c *totem.ConfChange) {
	r.isArmed = false
	r.departed = slices.DeleteFunc(append(r.departed, c.LeftClean...), func(id messaging.NodeID) bool {
		return slices.Contains(c.Members, id)
	})
}

// enforce returns an error for a request that breaks a rule, unless the rule is waived or the request is forced. An
// empty rule means that the request breaks none.
func (e *Engine) enforce(rule conf.Rule, isForced bool) error {
	switch {
	case rule == "" || slices.Contains(e.cfg.Waived, rule):
		return nil
	case !isForced:
		return fmt.Errorf("%w by %s", messaging.ErrUnsafe, rule.Refusal())
	}
	e.cfg.Log.Warn("a change was forced; absent nodes may form a second quorate partition",
		"rule", string(rule), "members", plainIDs(e.countedSet))
	if !slices.Contains(e.refusals.forced, rule) {
		e.refusals.forced = append(e.refusals.forced, rule)
	}
	return nil
}

// checkOperation applies the rules to a client's operation. It leaves an invalid operation to the quorum core.
func (e *Engine) checkOperation(op *operation) error {
	var rule conf.Rule
	switch now := e.votes.Result(); op.Op {
	case opExpected:
		mayGainQuorum := op.Value < now.ExpectedVotes || !now.Quorate && op.Value <= now.TotalVotes
		if mayGainQuorum && e.missesNodes() && e.votes.CheckExpected(op.Value) == nil {
			rule = conf.LoweredVotes
		}
	case opVotes:
		configured, isListed := e.cfg.quorumConfig().NodeVotes[op.Node]
		votes, isMember := now.Nodes[op.Node]
		isHarmless := now.Quorate && isMember && op.Value == votes || isListed && op.Value == configured && !e.missesNodes()
		if !isHarmless && e.votes.CheckVotes(op.Node, op.Value) == nil {
			rule = conf.TemporaryVotes
		}
	case opCancelWFA:
		// The survivor of two nodes has no other way to continue, and this request is about its only peer.
		q := &e.cfg.Quorum
		mayHaveRival := q.LastManStanding || q.AllowDownscale || e.votes.IsDeviceUnconfirmed() || e.votes.PeersMayShrink()
		if mayHaveRival && e.missesNodes() && len(e.cfg.Nodes) != 2 {
			rule = conf.CanceledWait
		}
	default:
		return nil
	}
	return e.enforce(rule, e.refusals.takeForce())
}

// missesNodes reports whether a node is absent. Without a nodelist, only the votes can show that.
func (e *Engine) missesNodes() bool {
	if len(e.cfg.Nodes) == 0 {
		now := e.votes.Result()
		return now.TotalVotes < now.ExpectedVotes
	}
	return !e.hasAllNodes(e.countedSet)
}

// checkReload applies the rules to a reload that a client of this node has requested.
//
// A plain majority may add nodes and remove all absent ones, because the absent nodes are a minority under the former
// file. With two_node or a quorum device they can be quorate, so only a node that has left cleanly may be removed.
func (e *Engine) checkReload(next *Config) error {
	if slices.Contains(next.Waived, conf.ReloadWhileAbsent) {
		return nil
	}
	was, will := e.cfg.quorumConfig(), next.quorumConfig()
	isAnyAbsent := len(e.cfg.Nodes) == 0 && e.missesNodes()
	staysAbsent := isAnyAbsent
	isQuorate := e.votes.Result().Quorate
	for id := range was.NodeVotes {
		_, stays := will.NodeVotes[id]
		isRetired := isQuorate && !stays && slices.Contains(e.refusals.departed, id)
		if !slices.Contains(e.countedSet, id) && !isRetired {
			isAnyAbsent, staysAbsent = true, staysAbsent || stays
		}
	}
	changesTerms := will.ChangesVotesOf(was) || will.DeviceID != was.DeviceID
	lowersQuorum := will.ExpectedVotes < was.ExpectedVotes || will.TwoNode && !was.TwoNode
	changesCount := lowersQuorum || will.ExpectedVotes != was.ExpectedVotes || will.TwoNode != was.TwoNode ||
		!maps.Equal(was.NodeVotes, will.NodeVotes)
	mayHaveRival := !isQuorate || was.TwoNode || was.Device.Name != ""
	if staysAbsent && (changesTerms || lowersQuorum) || isAnyAbsent && mayHaveRival && (changesTerms || changesCount) {
		return e.enforce(conf.ReloadWhileAbsent, e.refusals.isReloadForced)
	}
	return nil
}

// publishProtections updates [messaging.UnprotectedKey]. A forced change is listed until all nodes are present, and
// votes that differ from the file for as long as they do.
func (e *Engine) publishProtections(v *messaging.QuorumView) {
	if !e.missesNodes() {
		e.refusals.forced = nil
	}
	off := slices.Clone(e.cfg.ProtectionsOff)
	for _, rule := range e.refusals.forced {
		off = append(off, "forced change against rule "+string(rule))
	}
	if configured := e.cfg.Quorum.ExpectedVotes; v.ExpectedVotes < configured && len(e.countedSet) > 0 && !e.cfg.Quorum.Off {
		off = append(off, fmt.Sprintf("expected votes lowered from %d to %d", configured, v.ExpectedVotes))
	}
	for _, listed := range e.cfg.Nodes {
		i := slices.IndexFunc(v.Nodes, func(n messaging.Node) bool { return n.ID == listed.ID })
		if votes := v.Nodes[i].Votes; votes != listed.Votes {
			off = append(off, fmt.Sprintf("votes of %s changed from %d to %d", e.nameOf(listed.ID), listed.Votes, votes))
		}
	}
	if len(off) == 0 {
		e.cfg.Cmap.Delete(messaging.UnprotectedKey)
	} else {
		e.setCmapStr(messaging.UnprotectedKey, strings.Join(off, ", "))
	}
}
