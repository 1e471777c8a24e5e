// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/conf"
	"github.com/quorate/quorate/messaging/engine"
)

// arbiterLookupLimit limits the wait for the arbitration server's address. A dead name server must not delay a restart
// of the daemon for so long that the node is fenced.
const arbiterLookupLimit = 400 * time.Millisecond

// applyRules passes the waivers to the engine. It returns an error if the file breaks a rule for which there is no safe
// value. A node does start with an arbitration server that it has already used, because staying away would be worse
// than the hazard.
func applyRules(s Source, c *conf.Config, cfg *engine.Config) error {
	cfg.Waived, cfg.ProtectionsOff = c.Quorum.Waived, c.ProtectionsOff()
	if c.Quorum.Device.Model == conf.ModelNet && isAnyNodeAt(s.Machine, cfg, lookUpArbiter(s, c.Quorum.Device.Net.Host)) {
		c.NoteArbiterOnNode()
	}
	var errs []error
	for _, v := range c.Violations {
		if v.Instead == "" && (v.Rule != conf.ArbiterOnNode || cfg.Quorum.AgreedDevice.ID != cfg.Quorum.DeviceID) {
			errs = append(errs, v)
		} else {
			s.Log.Error("corosync.conf has a setting that is refused", "refusal", describeViolation(v))
		}
	}
	return errors.Join(errs...)
}

// lookUpArbiter returns the addresses of the arbitration server, or nil if they cannot be found in time.
func lookUpArbiter(s Source, host string) []netip.Addr {
	found := make(chan []netip.Addr, 2)
	timer := s.Clock.AfterFunc(arbiterLookupLimit, func() { found <- nil })
	defer timer.Stop()
	go func() { // ends after resolveTimeout at the latest
		addrs, _ := s.Machine.Addresses(host) // the device reports a name that does not resolve
		found <- addrs
	}()
	return <-found
}

// isAnyNodeAt reports whether one of the addresses belongs to a node. If this node has a machine to itself, all
// addresses of that machine count.
func isAnyNodeAt(m conf.Machine, cfg *engine.Config, addrs []netip.Addr) bool {
	isAlone := m.NodeName == "" && !cfg.Links[0].Local.IsLoopback()
	return slices.ContainsFunc(addrs, func(a netip.Addr) bool {
		for _, n := range cfg.Nodes {
			for _, own := range n.Addrs {
				if own.Unmap() == a.Unmap() {
					return true
				}
			}
		}
		return isAlone && (a.IsLoopback() || m.Has(a))
	})
}

func describeViolation(v conf.Violation) string {
	if v.Instead == "" {
		return v.Error()
	}
	return v.Error() + "; meanwhile, " + v.Instead
}

// violationEntries returns the cmap keys below [messaging.RefusedPrefix].
func violationEntries(c *conf.Config) (out []messaging.CmapEntry) {
	for _, v := range c.Violations {
		out = append(out, cmap.Str(messaging.RefusedPrefix+string(v.Rule), describeViolation(v)))
	}
	return out
}
