// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"maps"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/transition/graph"
)

// DigestMatch is the result of comparing recorded parameters with the configured ones.
type DigestMatch int

// The results of a digest comparison.
const (
	DigestSame    DigestMatch = iota
	DigestUnknown             // no digest was recorded
	DigestChanged             // a reloadable parameter has changed
	DigestRestart             // a parameter that requires a restart has changed
)

// A Digest holds the hashes of an operation's parameters.
type Digest struct {
	Result               DigestMatch
	All, Restart, Secure string
	restart              bool // the Restart field has been computed
	// pacemakerDigests translates Pacemaker's digests to Quorate's. The two can compute different
	// digests for the same parameters. The field holds entries of the form "theirs=ours;". It is not a map, because
	// a Digest must be comparable.
	pacemakerDigests string
}

// sum returns the digest of the parameters and records the equivalent Pacemaker digests.
func (d *Digest) sum(params map[string]string) string {
	own := opdigest.Sum(params)
	for _, other := range opdigest.Foreign(params) {
		d.pacemakerDigests += other + "=" + own + ";"
	}
	return own
}

// Same reports whether a digest recorded in the history matches a current digest. The argument "now" is
// the current digest, and must be d.All, d.Restart or d.Secure.
func (d *Digest) Same(recorded, now string) bool {
	return recorded == now ||
		d.pacemakerDigests != "" && len(recorded) == len(now) && strings.Contains(d.pacemakerDigests, recorded+"="+now+";")
}

// digestKey is the key of the digest cache.
type digestKey struct {
	node          *Node
	op            string
	restartParams string
}

// digestParams returns the parameters for an operation's digest. The first result holds all of
// them, and the second holds only the resource's own parameters. The third result is true if the
// operation has instance attributes of its own. Values in the overrides map take precedence over
// configured values.
func (c *Cluster) digestParams(
	r *Resource, n *Node, task string, intervalMS uint, overrides map[string]string,
) (all, own map[string]string, operation bool) {
	all = copyMap(overrides)
	add := func(m map[string]string, meta bool) {
		for k, v := range m { // any order: names that could collide are filtered out below
			if meta {
				if strings.ContainsAny(k, "#:") {
					continue
				}
				k = opdigest.MetaName(k)
			}
			if _, has := all[k]; !has {
				all[k] = v
			}
		}
	}
	if addr := c.BundleAddress(r); addr != "" {
		all["addr"] = addr
	}
	own = c.Params(r, n)
	add(own, false)
	config := r.Operation(task, intervalMS, true)
	ofOp := c.OpParams(config, n)
	add(ofOp, false)
	add(c.OpMeta(r, n, task, intervalMS, config), true)
	return opdigest.Filter(all), own, len(ofOp) > 0
}

// digest computes the digests of an operation's parameters. The op argument is the operation's
// history entry, or nil if there is none.
func (c *Cluster) digest(r *Resource, n *Node, task string, intervalMS uint, op *etree.Element, secure bool) *Digest {
	all, own, operation := c.digestParams(r, n, task, intervalMS, nil)
	d := &Digest{}
	d.All = d.sum(all)
	if intervalMS == 0 && operation {
		d.Result = DigestRestart // a change to an operation's own parameters requires a restart
	}
	if secure {
		d.Secure = d.sum(c.publicParams(r, op, all, own))
	}
	_, d.restart = c.RestartDigest(op)
	if d.restart {
		d.Restart = d.sum(restartParams(op, all))
	}
	return d
}

// restartParams returns the parameters that cannot be changed without a restart.
func restartParams(op *etree.Element, all map[string]string) map[string]string {
	names, has := document.Lookup(op, "op-force-restart")
	if !has {
		return all
	}
	out := map[string]string{}
	for name := range strings.SplitSeq(names, " ") {
		if v, ok := all[name]; ok {
			out[name] = v
		}
	}
	return out
}

// publicParams returns an operation's parameters without the private ones, such as passwords. If the history entry's
// feature set is older than 3.16.0, it also omits the parameters that are meant for the fencer itself.
func (c *Cluster) publicParams(r *Resource, op *etree.Element, all, own map[string]string) map[string]string {
	private := "passwd password user"
	if op != nil {
		private = document.Get(op, "op-secure-params")
	}
	version := document.Get(op, "crm_feature_set")
	if version == "" {
		version = document.Get(c.Root, "crm_feature_set")
	}
	public := copyMap(all)
	if version != "" && rule.CompareVersions(version, "3.16.0") < 0 {
		public = copyMap(own)
		if hasCap(document.Get(r.XML, "class"), capFenceParams) {
			for k := range public { // any order: the names are independent of each other
				if strings.HasPrefix(k, "pcmk_") || k == "provides" || k == "stonith-timeout" {
					delete(public, k)
				}
			}
		}
		public = opdigest.Filter(public)
	}
	delete(public, opdigest.MetaName("timeout")) // present only for recurring operations
	for name := range strings.FieldsSeq(private) {
		delete(public, name)
	}
	return public
}

func copyMap(m map[string]string) map[string]string {
	out := make(map[string]string, len(m))
	maps.Copy(out, m)
	return out
}

// expiredRestart replaces the restart digest of an expired history entry. It never matches a real
// digest, so the entry looks as if the parameters had changed.
const expiredRestart = "calculated-failure-timeout"

// RestartDigest returns a history entry's digest of the non-reloadable parameters, and whether the
// entry has one.
func (c *Cluster) RestartDigest(op *etree.Element) (string, bool) {
	if op != nil && c.restarts[op] {
		return expiredRestart, true
	}
	return document.Lookup(op, "op-restart-digest")
}

// CompareDigest compares the parameters of a history entry with the configured ones.
//
// Like Pacemaker, CompareDigest computes the digests for the first history entry of an
// operation and reuses them for later entries of the same operation. A later entry's own lists
// of excluded parameters are therefore ignored. Its restart digest is ignored too, if the
// first entry had none. In a Quorate cluster, the digests are reused only if both entries list
// the same non-reloadable parameters.
//
// A probe's entry also counts as unchanged if its digest matches that of a start, migrate_from
// or reload. The reason is that Quorate's executor can record a probe with the parameters that
// the running service was started or reloaded with. Those may include parameters of the start
// or reload operation itself, such as trace_ra.
func (c *Cluster) CompareDigest(r *Resource, op *etree.Element, n *Node) *Digest {
	task, intervalMS := document.Get(op, "operation"), uintAttr(op, "interval")
	d := c.compareDigestAs(r, op, n, task, intervalMS)
	if d.Result == DigestSame || task != "monitor" || intervalMS != 0 || !c.IsRunByQuorate() {
		return d
	}
	for _, applying := range []string{"start", "migrate_from", "reload", "reload-agent"} {
		if other := c.digest(r, n, applying, 0, op, c.Sanitized); other.Same(document.Get(op, "op-digest"), other.All) {
			other.Result = DigestSame
			return other
		}
	}
	return d
}

func (c *Cluster) compareDigestAs(r *Resource, op *etree.Element, n *Node, task string, intervalMS uint) *Digest {
	key := digestKey{n, graph.OpKey(r.ID, task, intervalMS), ""}
	if c.IsRunByQuorate() {
		// Include the list of non-reloadable parameters in the cache key, because an upgrade of the agent can change
		// the list.
		key.restartParams = document.Get(op, "op-force-restart")
	}
	d := c.digests[key]
	if d == nil {
		d = c.digest(r, n, task, intervalMS, op, c.Sanitized)
		if c.digests == nil {
			c.digests = map[digestKey]*Digest{}
		}
		c.digests[key] = d
	}
	restart, hasRestart := c.RestartDigest(op)
	all, hasAll := document.Lookup(op, "op-digest")
	switch {
	case d.restart && hasRestart && !d.Same(restart, d.Restart):
		d.Result = DigestRestart
	case !hasAll:
		d.Result = DigestUnknown
	case d.Same(all, d.All):
		d.Result = DigestSame
	case d.Result == DigestRestart && intervalMS == 0:
	default:
		d.Result = DigestChanged
	}
	return d
}
