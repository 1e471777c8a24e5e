// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"
)

// UnfencingDevices returns the fence devices that unfence nodes, in reverse order of Resources.
func (c *Cluster) UnfencingDevices() []*Resource {
	list := unfencingDevices(c.Resources, nil)
	slices.Reverse(list)
	return list
}

func unfencingDevices(list, out []*Resource) []*Resource {
	for _, r := range list {
		switch {
		case len(r.Children) > 0:
			out = unfencingDevices(r.Children, out)
		case r.Unfences():
			out = append(out, r)
		}
	}
	return out
}

// Unfences reports whether the resource is a fence device that unfences nodes.
func (r *Resource) Unfences() bool {
	return r.Is(FenceDevice) && (r.Is(NeedsUnfencing) || strings.EqualFold(r.Meta["provides"], "unfencing"))
}

// An UnfencingDigest holds the hashes of a fence device's parameters.
type UnfencingDigest struct {
	Digest

	// Summary and SecureSummary are the values that are stored in a node's attributes after it has
	// been unfenced.
	Summary, SecureSummary string
	// Notes describe what has changed, using Pacemaker's wording.
	Notes []string
}

// UnfencingDigest compares a fence device's parameters with those that were used to unfence the node.
//
// A disabled device is not used for unfencing, so its parameters never count as changed. The digest summaries of a
// disabled device get the suffix ":disabled", so they stop matching once the device is enabled. As a result,
// enabling the device causes a new unfencing of each node that was unfenced without the device.
func (c *Cluster) UnfencingDigest(r *Resource, n *Node) *UnfencingDigest {
	d := &UnfencingDigest{Digest: *c.digest(r, n, "stonith-on", 0, nil, true)}
	agent := r.ID + ":" + r.Meta["type"] + ":"
	d.Summary, d.SecureSummary = agent+d.All, agent+d.Secure
	d.Result = DigestSame
	all, has := n.Attrs["#digests-all"]
	switch {
	case r.Disabled() && c.IsRunByQuorate():
		d.Summary, d.SecureSummary = d.Summary+":disabled", d.SecureSummary+":disabled"
	case !has:
		d.Result = DigestUnknown
	case r.isInSummaries(all, d.All):
	case r.isInSummaries(n.Attrs["#digests-secure"], d.Secure):
		d.Notes = append(d.Notes, "Only 'private' parameters to "+r.ID+" for unfencing "+n.Name+" changed")
	default:
		d.Result = DigestChanged
		if c.Sanitized {
			d.Notes = append(d.Notes,
				"Parameters to "+r.ID+" for unfencing "+n.Name+" changed, try '"+d.SecureSummary+"'")
		}
		d.Notes = append(d.Notes, "notice: Unfencing node "+n.Name+" because the definition of "+r.ID+" changed")
	}
	return d
}

// isInSummaries reports whether a list of summaries has the given hash for this fence device. It ignores the instance
// numbers of a cloned device, because the clone gains an instance with each new node.
func (r *Resource) isInSummaries(list, hash string) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(summary string) bool {
		return strings.HasPrefix(summary, r.XMLID()+":") && strings.HasSuffix(summary, ":"+r.Meta["type"]+":"+hash)
	})
}

// UnfencingNotes describes the changes to unfencing devices for each node that has to be fenced.
func (c *Cluster) UnfencingNotes() []string {
	if !c.EnableUnfencing {
		return nil
	}
	var notes []string
	var reported []*Node
	for _, i := range c.Intents {
		if i.Kind != IntentFence || slices.Contains(reported, i.Node) {
			continue
		}
		reported = append(reported, i.Node)
		for _, d := range c.UnfencingDevices() {
			notes = append(notes, c.UnfencingDigest(d, i.Node).Notes...)
		}
	}
	return notes
}
