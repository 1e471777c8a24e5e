// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

// writeIdentity puts the cluster's own properties into the CIB where they
// differ.
func (d *Controller) writeIdentity() {
	if document.Get(d.Root, "dc-uuid") != d.UUID() {
		d.write("dc-uuid", cib.Request{Op: cib.OpModify, Data: []byte(fmt.Sprintf(`<cib dc-uuid="%s"/>`, d.UUID()))})
	}
	props := [][2]string{
		{"have-watchdog", strconv.FormatBool(d.haveWatchdog())}, {"dc-version", d.Cfg.Version}, {"cluster-infrastructure", "corosync"},
	}
	if d.Cfg.Cluster != "" {
		props = append(props, [2]string{"cluster-name", d.Cfg.Cluster})
	}
	set := document.New("cluster_property_set", "id", "cib-bootstrap-options")
	for _, p := range props {
		if was := d.property(p[0]); was == p[1] || (was != "" && p[0] == "cluster-name") {
			continue
		}
		document.Add(set, "nvpair", "id", "cib-bootstrap-options-"+p[0], "name", p[0], "value", p[1])
	}
	if len(set.ChildElements()) == 0 {
		return
	}
	e := document.New("crm_config")
	e.AddChild(set)
	d.write("cluster properties", cib.Request{Op: cib.OpModify, Section: "crm_config", CanCreate: true, Data: document.Compact(e)})
}

// property returns a cluster property as it stands in the CIB, without defaults.
func (d *Controller) property(name string) string {
	section := document.Section(d.Root, "crm_config")
	if section == nil {
		return ""
	}
	for set := range document.Children(section, "cluster_property_set") {
		if nv := document.ChildWith(set, "nvpair", "name", name); nv != nil {
			return document.Get(nv, "value")
		}
	}
	return ""
}

// Removed drops a node that left for good from the CIB.
func (d *Controller) Removed(name string) {
	d.removing[name] = true
	d.remove(name)
	d.void("node " + name + " removed")
}

// SyncQuorum writes the ring's word on quorum where the CIB differs.
func (d *Controller) SyncQuorum() {
	if d.Root == nil || !d.HaveQuorum {
		return
	}
	have := "0"
	if d.Quorum.Quorate {
		have = "1"
	}
	was := d.lastQuorum
	if was == "" {
		was = document.Get(d.Root, "have-quorum")
	}
	d.lastQuorum = have
	if was == have {
		return
	}
	d.Log(step.Info, "quorum changed", "have_quorum", have)
	d.write("have-quorum", cib.Request{Op: cib.OpModify, Data: []byte(`<cib have-quorum="` + have + `"/>`)})
	d.void("quorum changed")
}

// NodeGone handles a node whose controller or ring membership was
// lost.
func (d *Controller) NodeGone(n *peer.Node, why messaging.Reason) {
	d.failNode(n)
	d.fenceOut(d.fences.Lost(d.Now.Mono, d.Now.Wall, n.Name, d.runners()))
	if why != messaging.ReasonProcDown {
		d.outdate(n)
	}
	d.void("node " + n.Name + " left")
}

// haveWatchdog goes by the DC's own node for SBD, as Pacemaker does.
func (d *Controller) haveWatchdog() bool { return d.WatchesSBD || fencing.WatchdogWait(d.Options) > 0 }

// SyncWatchdog writes have-watchdog where the CIB differs.
func (d *Controller) SyncWatchdog() {
	if d.Root != nil && d.Options.Bool("have-watchdog") != d.haveWatchdog() {
		d.writeIdentity()
	}
}
