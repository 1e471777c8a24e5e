// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// checkLockManager checks the settings on which DLM and the cluster file systems depend.
func (c *checker) checkLockManager() {
	resources := document.Section(c.root, "resources")
	var managers, mounts []*etree.Element
	for p := range document.All(resources, "primitive") {
		switch agent := document.Get(document.AgentOf(resources, p), "type"); {
		case agent == "controld":
			managers = append(managers, p)
		case agent == "Filesystem" && slices.Contains([]string{"gfs2", "ocfs2"}, c.parameter(p, "fstype")):
			mounts = append(mounts, p)
		}
	}
	for _, p := range mounts {
		c.checkClusterFilesystem(p, len(managers) > 0)
	}
	for _, p := range managers {
		if !isCloned(p) {
			c.addHint(p, "DLM must run on every node that uses its locks, but this resource runs on only one: make it a clone")
		}
	}
	if len(managers) == 0 || len(mounts) == 0 {
		return
	}
	// The other policies either leave the file system mounted or reset the node.
	if policy := options.Read(c.root, c.now).Text("no-quorum-policy"); policy == "stop" || policy == "demote" {
		c.addChosenHint(c.findOption("no-quorum-policy"), "%s cannot be unmounted without quorum, because DLM blocks, "+
			"so its stop would fail and the node would be fenced: set no-quorum-policy to freeze", document.ID(mounts[0]))
	}
}

func (c *checker) checkClusterFilesystem(p *etree.Element, hasManager bool) {
	// OCFS2 can also use its own cluster stack, and GFS2 can be mounted without locks on a single node.
	if !hasManager && c.parameter(p, "fstype") == "gfs2" && !strings.Contains(c.parameter(p, "options"), "lock_nolock") {
		c.addChosenHint(p, "GFS2 needs the lock manager DLM: add a clone of ocf:pacemaker:controld that starts first, "+
			"unless systemd starts dlm.service")
	}
	if isCloned(p) && c.parameter(p, "run_fsck") == "force" {
		c.addHint(p, "run_fsck=force would check the file system while other nodes have it mounted: remove the parameter")
	}
}

// parameter returns the first value that a primitive or its template gives to a parameter, or "".
func (c *checker) parameter(primitive *etree.Element, name string) string {
	for _, e := range []*etree.Element{primitive, document.AgentOf(document.Section(c.root, "resources"), primitive)} {
		for set := range document.Children(e, "instance_attributes") {
			if pair := document.ChildWith(c.resolveRef(set), "nvpair", "name", name); pair != nil {
				return document.Get(pair, "value")
			}
		}
	}
	return ""
}

func isCloned(primitive *etree.Element) bool {
	parent := primitive.Parent()
	if parent.Tag == "group" {
		parent = parent.Parent()
	}
	return parent.Tag == "clone" || parent.Tag == "master"
}
