// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package fenceconfig lets a controller notice that its copy of the fencing configuration is outdated.
//
// A controller whose CIB daemon is down or hung keeps using its last copy of the CIB, and a hang goes unnoticed
// for several seconds. If that copy has an outdated outlet number or fencing level, a fencing could succeed
// although the target keeps running. Whenever a controller sees a change in the fencing configuration, it
// therefore announces the CIB version that contains the change. The announcements travel through the controllers'
// own process group, so they arrive even if the CIB daemon hangs.
//
// The package performs no I/O.
package fenceconfig

import (
	"crypto/sha256"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

// A Tracker compares this node's fencing configuration with the versions that other controllers have announced. The
// zero value is ready for use.
type Tracker struct {
	digest    string      // the digest of the last observed configuration, or "" before the first one
	changedIn cib.Version // the version in which the digest last changed
	announced map[messaging.MemberID]cib.Version
}

// Observe records the local CIB, and reports whether the caller has to announce the CIB's version to the other
// controllers. An announcement is needed if the fencing configuration has changed. An announcement is also needed if
// the CIB has been rolled back to a version that is older than the last announced version. Without a new announcement,
// the other controllers would keep waiting for the discarded version.
func (t *Tracker) Observe(root *etree.Element, version cib.Version) bool {
	version.NumUpdates = 0
	maps.DeleteFunc(t.announced, func(_ messaging.MemberID, v cib.Version) bool { return v.Compare(version) <= 0 })
	former := t.digest
	t.digest = digestOf(root)
	if former == "" || former == t.digest && version.Compare(t.changedIn) >= 0 {
		return false
	}
	t.changedIn = version
	return true
}

// Announced records the version that a controller has announced, unless the local CIB already has that version.
func (t *Tracker) Announced(from messaging.MemberID, version, local cib.Version) {
	if version.Compare(local) <= 0 {
		delete(t.announced, from)
		return
	}
	if t.announced == nil {
		t.announced = map[messaging.MemberID]cib.Version{}
	}
	t.announced[from] = version
}

// KeepOnly keeps the announcements of the given members and deletes all others. Once a controller has left, this node
// might never receive the CIB version that the controller announced.
func (t *Tracker) KeepOnly(members []messaging.MemberID) {
	maps.DeleteFunc(t.announced, func(m messaging.MemberID, _ cib.Version) bool { return !slices.Contains(members, m) })
}

// ChangedAfter reports whether a member has announced a CIB version that is newer than both the local CIB and the
// given version.
func (t *Tracker) ChangedAfter(version cib.Version) bool {
	for _, v := range t.announced {
		if v.Compare(version) > 0 {
			return true
		}
	}
	return false
}

// digestOf returns a digest of the parts of a CIB that decide which devices fence a node, and with which parameters.
// It runs after every configuration change, so it reads the XML instead of asking the scheduler.
func digestOf(root *etree.Element) string {
	hash := sha256.New()
	attributes := map[string]bool{} // the node attributes on which devices or levels depend
	for _, part := range fencingElements(root) {
		part = document.Resolved(root, part)
		hash.Write(document.Compact(part))
		for e := range document.All(part, "") {
			attributes[document.Get(e, "target-attribute")] = true
			attributes[document.Get(e, "attribute")] = true
		}
	}
	delete(attributes, "")
	if len(attributes) == 0 {
		return string(hash.Sum(nil))
	}
	for node := range document.Children(document.Section(root, "nodes"), "node") {
		for pair := range document.All(document.Resolved(root, node), "nvpair") {
			if attributes[document.Get(pair, "name")] {
				hash.Write([]byte(document.Get(node, "uname")))
				hash.Write(document.Compact(pair))
			}
		}
	}
	return string(hash.Sum(nil))
}

// fencingElements returns the CIB elements that affect fencing, or nil if there are no fence
// devices. The elements are:
//
//   - the resources and templates that contain a fence device
//   - the fencing levels
//   - the resource defaults, because a default can disable a device
func fencingElements(root *etree.Element) []*etree.Element {
	resources := document.Section(root, "resources")
	templates := map[string]bool{}
	for t := range document.Children(resources, "template") {
		templates[document.ID(t)] = document.Get(t, "class") == "stonith"
	}
	var found []*etree.Element
	for top := range document.Children(resources, "") {
		for e := range document.All(top, "") {
			if document.Get(e, "class") == "stonith" || templates[document.Get(e, "template")] {
				found = append(found, top)
				break
			}
		}
	}
	if found == nil {
		return nil
	}
	for _, name := range []string{"fencing-topology", "rsc_defaults"} {
		if section := document.Section(root, name); section != nil {
			found = append(found, section)
		}
	}
	return found
}
