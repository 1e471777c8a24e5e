// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cman

import (
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

// clusterFilesystem completes the conversion of a <clusterfs> element.
func (c *converter) clusterFilesystem(r *plan.Resource, e *etree.Element) {
	c.clusterMounts[r] = e
	if r.Params.Get("fstype") == "gfs" {
		c.Warnf(c.locationOf(e), "current kernels cannot mount GFS: convert the file system with gfs2_convert, and set fstype to gfs2")
	}
}

// convertLockManager adds a clone of DLM if a service mounts a cluster file system. Under cman, DLM always ran.
func (c *converter) convertLockManager() {
	var dlm *plan.Resource
	for _, s := range c.Services {
		if i := slices.IndexFunc(s.Members, func(r *plan.Resource) bool { return c.clusterMounts[r] != nil }); i >= 0 {
			if dlm == nil {
				dlm = c.addLockManager(c.clusterMounts[s.Members[i]])
			}
			s.Needs = dlm
		}
	}
}

// addLockManager adds the clone of DLM. The argument is the first element that needs it.
func (c *converter) addLockManager(e *etree.Element) *plan.Resource {
	why := c.withLocation(e, "a cluster file system needs the lock manager DLM")
	dlm := &plan.Resource{ID: c.ID("dlm"), Why: why, Class: "ocf", Provider: "pacemaker", Type: "controld"}
	dlm.Watch(30*time.Second, timeout)
	c.Clones = append(c.Clones, dlm)
	c.Options.Set("no-quorum-policy", "freeze", "a cluster file system cannot be unmounted without quorum")
	c.Warnf(c.locationOf(e), "<clusterfs> needs the lock manager DLM: install dlm-controld and libstonithd26 on each node, "+
		"and disable dlm.service. A node that loses quorum keeps its services until it is fenced")
	if len(c.Fences) == 0 {
		c.Warnf(c.locationOf(e), "DLM does not start without fencing, so the services with a <clusterfs> stay stopped: add a fence device")
	} else {
		dlm.Monitor.OnFail = "fence"
	}
	return dlm
}
