// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/quorum"
	"github.com/quorate/quorate/messaging/reload"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

// A Draft is a valid configuration that a reload has read but not yet applied.
type Draft struct {
	// Config holds the new values of the fields that can change at run time: Name,
	// ConfVersion, Nodes, Links, Totem, TokenWarning, Link, Quorum, Packer, Key, Device,
	// Waived, ProtectionsOff and StrictSource. The other fields are ignored.
	Config Config
	// Wire holds the socket settings for the links in Config.Links.
	Wire []transport.LinkConfig
	// Text holds the file's cluster-wide settings, and Digest is their hash.
	Digest reload.Digest
	Text   []byte
	// Compare lists the differences between the local settings and another node's
	// settings. The other node's settings are given in the format of the Text field.
	Compare func(node messaging.NodeID, theirs []byte) []string
	// The Report field lists the settings that the reload will change. It also lists the edited settings that cannot
	// take effect until the daemon restarts.
	Report messaging.ReloadReport
	// Publish stores the configuration in cmap.
	Publish func() error
	// Apply applies the settings that the engine does not handle, such as log files. It
	// runs in a separate goroutine, and calls do not overlap.
	Apply func()
}

// allowedSources lists the addresses from which each node may send.
type allowedSources struct {
	known  map[messaging.NodeID]map[netip.Addr]uint8 // bit mask of links; a nil map allows any node and address
	strict bool
}

func sourcesOf(c *Config) *allowedSources {
	s := &allowedSources{strict: c.StrictSource}
	if len(c.Nodes) == 0 {
		return s
	}
	s.known = map[messaging.NodeID]map[netip.Addr]uint8{}
	for _, n := range c.Nodes {
		s.known[n.ID] = map[netip.Addr]uint8{}
		for l, a := range n.Addrs {
			s.known[n.ID][a.Unmap()] |= 1 << l
		}
	}
	return s
}

func (s *allowedSources) allow(id messaging.NodeID, src netip.Addr) bool {
	if s.known == nil {
		return true
	}
	addrs, ok := s.known[id]
	return ok && (!s.strict || addrs[src.Unmap()] != 0)
}

// allowOn reports whether a node may send from the given address on the given link. Each address is allowed only
// on its own link. Otherwise, a packet from one working link could make a failed link appear alive.
func (s *allowedSources) allowOn(id messaging.NodeID, src netip.Addr, link int) bool {
	return s.known == nil || !s.strict || s.known[id][src.Unmap()]&(1<<link) != 0
}

// A sourceFilter checks whether a node may send from an address. It allows the addresses in
// the running configuration, and those in a configuration that is about to be applied.
type sourceFilter struct {
	present, staged atomic.Pointer[allowedSources]
}

func (k *sourceFilter) allow(id messaging.NodeID, src netip.Addr) bool {
	if k.present.Load().allow(id, src) {
		return true
	}
	s := k.staged.Load()
	return s != nil && s.allow(id, src)
}

func (k *sourceFilter) allowOn(id messaging.NodeID, src netip.Addr, link int) bool {
	if k.present.Load().allowOn(id, src, link) {
		return true
	}
	s := k.staged.Load()
	return s != nil && s.allowOn(id, src, link)
}

// maxFaultText is the maximum size in bytes of the error text in a node's vote on a
// reload.
const maxFaultText = reload.MaxFault * reload.MaxFaults

// errorLines splits an error into lines, to be sent in this node's vote on a
// reload.
func errorLines(err error) []string {
	text := err.Error()
	return slices.DeleteFunc(strings.Split(text[:min(len(text), maxFaultText)], "\n"), func(s string) bool { return s == "" })
}

// validateDraft returns the reasons why this node cannot apply a new configuration.
func (e *Engine) validateDraft(d *Draft) (out []string) {
	c := &d.Config
	if c.Self != e.cfg.Self {
		out = append(out,
			fmt.Sprintf("this node's id would change from %d to %d, which requires a restart of the daemon", e.cfg.Self, c.Self))
	}
	_, badTotem := totem.New(c.Totem)
	_, badLink := link.New(c.Link)
	_, badQuorum := quorum.New(c.Quorum)
	if err := errors.Join(badTotem, badLink, badQuorum, c.validate()); err != nil {
		out = append(out, errorLines(err)...)
	}
	for _, id := range e.ringSet {
		if len(c.Nodes) > 0 && !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.ID == id }) {
			out = append(out, fmt.Sprintf("node %d is missing from the new nodelist but is still a member of the "+
				"ring: stop it first", id))
		}
	}
	for _, id := range e.ringSet {
		if losesLastLink(id, &e.cfg, c, e.links.States()) {
			out = append(out, fmt.Sprintf("the new file removes or changes every reliable link to node %d: "+
				"before this reload, repair another link or add one in a separate reload, and wait until that link is stable", id))
		}
	}
	if err := e.checkRaisedVotes(c.Quorum); err != nil {
		out = append(out, fmt.Sprintf("%s: start the missing nodes first", err))
	}
	return out
}

// checkRaisedVotes returns an error if new settings raise the expected votes so far that this
// partition would lose quorum.
func (e *Engine) checkRaisedVotes(next quorum.Config) error {
	next, _ = next.Normalize()
	now, want := e.votes.Result(), next.ExpectedVotes
	// A one-node cluster may grow to two nodes if two_node is set, because the existing node then
	// keeps quorum on its own.
	if want <= now.ExpectedVotes || next.TwoNode && want == 2 {
		return nil
	}
	endsTwoNode := slices.Contains(now.Flags, "2Node") && !next.TwoNode && next.Device.Name == ""
	if endsTwoNode && now.Quorate && 2*now.TotalVotes <= want {
		return fmt.Errorf("%w: the change turns off two_node and sets the expected votes to %d, "+
			"so this partition of %d votes would lose quorum",
			quorum.ErrVotes, want, now.TotalVotes)
	}
	return e.votes.CheckExpected(want)
}

// stageDraft prepares for a reload without applying the new configuration. From then on, the engine accepts the key and
// the addresses of both the current and the new configuration. This node can therefore still receive a peer's packets
// if the peer switches to the new configuration before this node does.
func (e *Engine) stageDraft(d *Draft) error {
	if r, ok := e.wire.(transport.Rewirer); ok {
		if err := r.Stage(d.Wire); err != nil {
			return err
		}
	} else if !slices.EqualFunc(d.Config.Links, e.cfg.Links, func(a, b Link) bool { return a == b }) {
		return fmt.Errorf("%w: the links of this transport cannot change at run time", messaging.ErrInvalid)
	}
	e.guard.Stage(d.Config.Key)
	e.known.staged.Store(sourcesOf(&d.Config))
	return nil
}

// retireOldConfig stops accepting the previous key and addresses after a reload.
func (e *Engine) retireOldConfig() {
	e.reload.overlap = nil
	e.known.staged.Store(nil)
	e.guard.Retire()
	if r, ok := e.wire.(transport.Rewirer); ok {
		if err := r.Retire(); err != nil {
			e.cfg.Log.Warn("cannot close the old sockets", "error", err)
		}
	}
}

// applyDraft switches to a new configuration after all nodes have staged it.
func (e *Engine) applyDraft(d *Draft) error {
	old, c := e.cfg, &d.Config
	if err := e.guard.Switch(c.Key); err != nil {
		return err
	}
	e.cfg.Name, e.cfg.ConfVersion, e.cfg.Nodes, e.cfg.Links = c.Name, c.ConfVersion, c.Nodes, c.Links
	e.cfg.Totem, e.cfg.Link, e.cfg.Quorum, e.cfg.StrictSource = c.Totem, c.Link, c.Quorum, c.StrictSource
	e.cfg.TokenWarning, e.cfg.Waived, e.cfg.ProtectionsOff = c.TokenWarning, c.Waived, c.ProtectionsOff
	e.packing.packer.Store(c.Packer)
	e.names[e.cfg.Self] = c.Name
	if r, ok := e.wire.(transport.Rewirer); ok {
		r.Switch(d.Wire)
	}
	e.keepPortsIfUseful()
	// Both the old and the new addresses are accepted until retireOldConfig is called.
	e.known.staged.Store(sourcesOf(&old))
	e.known.present.Store(sourcesOf(c))
	if err := e.links.Reconfigure(e.cfg.linkConfig()); err != nil {
		return err
	}
	for _, p := range e.peers {
		p.limit = [maxLinks]int{} // clear the packet size limits; the next tick recomputes them
	}
	e.updatePeers()
	e.ringMTU = c.Totem.MTU
	e.reconfigureRing(c.Totem)
	e.reconfigureVotes(c.quorumConfig(), c.Device)
	e.adjustLease()
	if c.quorumConfig().ChangesVotesOf(old.quorumConfig()) {
		e.cfg.Log.Warn("the reload changed node votes; "+
			"check that all nodes have applied it, because otherwise two partitions may become quorate",
			"setting", "quorum_votes")
	}
	return nil
}

// updatePeers updates the peers and their addresses to match the nodelist.
func (e *Engine) updatePeers() {
	if len(e.cfg.Nodes) == 0 {
		return
	}
	defer func() { e.fan = e.fan[:0] }()
	listed := map[messaging.NodeID]bool{}
	for _, n := range e.cfg.Nodes {
		if n.ID == e.cfg.Self {
			continue
		}
		listed[n.ID] = true
		p := e.peers[n.ID]
		if p == nil {
			e.addPeer(n.ID, n.Addrs)
			continue
		}
		for _, l := range slices.Sorted(maps.Keys(p.addrs)) {
			if !e.hasLink(l) || !n.Addrs[l].IsValid() {
				delete(p.addrs, l)
				e.handleLinkActions(e.links.Remove(n.ID, l))
			}
		}
		e.setPeerAddresses(n.ID, p, n.Addrs)
	}
	for _, id := range slices.Sorted(maps.Keys(e.peers)) {
		if listed[id] {
			continue
		}
		for _, l := range slices.Sorted(maps.Keys(e.peers[id].addrs)) {
			e.handleLinkActions(e.links.Remove(id, l))
		}
		delete(e.peers, id)
	}
}

func (e *Engine) hasLink(number int) bool {
	return slices.ContainsFunc(e.cfg.Links, func(l Link) bool { return l.Number == number })
}
