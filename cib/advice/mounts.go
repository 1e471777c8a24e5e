// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package advice

import (
	"path"

	"github.com/quorate/quorate/cib/document"
)

// checkMountPoints looks for Filesystem resources that have the same mount point (the parameter "directory"). The
// Filesystem agent identifies a file system only by its mount point. Each of the resources would therefore appear
// to be running whenever any of the file systems is mounted. The problem exists even if one of the resources is
// disabled.
func (c *checker) checkMountPoints() {
	owners, resources := map[string]string{}, document.Section(c.root, "resources")
	for primitive := range document.All(resources, "primitive") {
		agent := document.AgentOf(resources, primitive)
		if document.Get(agent, "type") != "Filesystem" || primitive.Parent().Tag == "bundle" {
			continue
		}
		for set := range document.Children(primitive, "instance_attributes") {
			dir := path.Clean(document.Get(document.ChildWith(c.resolveRef(set), "nvpair", "name", "directory"), "value"))
			if owner := owners[dir]; owner != "" && owner != document.ID(primitive) && path.IsAbs(dir) {
				c.addChosenHint(primitive, "%s is also the mount point of %s, so each resource can unmount the "+
					"other's file system: use another directory, "+
					"unless resource-discovery keeps the two resources on separate nodes", dir, owner)
			}
			owners[dir] = document.ID(primitive)
		}
	}
}
