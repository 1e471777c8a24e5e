// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

// writeIdentity updates dc-uuid and the cluster properties that the DC maintains.
func (s *nodeStates) writeIdentity() {
	if document.Get(s.Root, "dc-uuid") != s.UUID() {
		s.writer.claimRole()
	}
	props := [][2]string{
		{"have-watchdog", strconv.FormatBool(s.haveWatchdog())}, {"dc-version", s.Cfg.Version}, {"cluster-infrastructure", "corosync"},
	}
	if s.Cfg.Cluster != "" {
		props = append(props, [2]string{"cluster-name", s.Cfg.Cluster})
	}
	set := document.New("cluster_property_set", "id", "cib-bootstrap-options")
	for _, p := range props {
		if was := s.property(p[0]); was == p[1] || (was != "" && p[0] == "cluster-name") {
			continue
		}
		document.Add(set, "nvpair", "id", "cib-bootstrap-options-"+p[0], "name", p[0], "value", p[1])
	}
	if len(set.ChildElements()) == 0 {
		return
	}
	e := document.New("crm_config")
	e.AddChild(set)
	s.writer.write("cluster properties", cib.Request{
		Op:        cib.OpModify,
		Section:   "crm_config",
		CanCreate: true,
		Data:      document.Compact(e),
	})
}

// property returns the value of a cluster property in the CIB, without applying defaults.
func (s *nodeStates) property(name string) string {
	section := document.Section(s.Root, "crm_config")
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

// syncQuorum updates have-quorum in the CIB if it differs from the ring's quorum state.
func (s *nodeStates) syncQuorum() {
	if s.Root == nil || !s.HaveQuorum {
		return
	}
	have := "0"
	if s.Quorum.Quorate {
		have = "1"
	}
	was := s.lastQuorum
	if was == "" {
		was = document.Get(s.Root, "have-quorum")
	}
	s.lastQuorum = have
	if was == have {
		return
	}
	s.Log(step.Info, "quorum changed", "have_quorum", have)
	s.writer.mergeIntoRoot("have-quorum", document.New("cib", "have-quorum", have), nil)
	s.transitions.invalidate("quorum changed")
	if s.Quorum.Quorate {
		s.awaitStartingControllers()
	}
}

// awaitStartingControllers starts a grace period for each ring member without a controller. That controller may have crashed
// just before this one started, or its machine may just have rebooted.
func (s *nodeStates) awaitStartingControllers() {
	for _, n := range s.Peers.All() {
		if n.Ring && !n.Online() && !n.HasVanished {
			n.BeginGrace(s.Now.Mono)
		}
	}
}

// haveWatchdog returns the value for have-watchdog. As in Pacemaker, only the DC's own node is checked
// for SBD.
func (s *nodeStates) haveWatchdog() bool { return s.WatchesSBD || fencing.WatchdogWait(s.Options) > 0 }

// syncWatchdog updates have-watchdog in the CIB if it is out of date.
func (s *nodeStates) syncWatchdog() {
	if s.Root != nil && s.Options.Bool("have-watchdog") != s.haveWatchdog() {
		s.writeIdentity()
	}
}
