// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"html"
	"io"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

// Options choose what is shown and how.
type Options struct {
	Sections    Section
	ByNode      bool // group resources by node
	Inactive    bool // also what does not run
	Brief       bool
	Detail      bool   // node ids, single instances of clones
	Timing      bool   // times of operations
	Quiet       bool   // without times in the summary
	Node        string // only this node, or those of this tag
	Resource    string // only this resource, or those of this tag
	BanPrefix   string
	FullFencing bool // every fencing event, not the newest of each kind
	RscOnly     bool // primitives without the node they run on
	// Descriptions adds what resources are described as.
	Descriptions bool
}

// A Daemon is the state of the stack on this node, as the first line tells it.
type Daemon struct {
	State   string // running, …
	Updated time.Time
}

// A View is a state of the cluster with what to show of it.
type View struct {
	Cluster *status.Cluster
	Options Options
	Daemon  *Daemon // nil where the state comes from a file
	Fencing []crmd.FenceEvent
	// FencingUnknown is set where the history could not be had.
	FencingUnknown bool
}

// Text writes the picture for a terminal or a file.
func (v *View) Text(w io.Writer) {
	if v.Daemon != nil {
		fmt.Fprintf(w, "%s\n", v.daemonLine())
	}
	v.render(&textSink{w: w})
}

// HTML writes the picture as a page.
func (v *View) HTML(w io.Writer, title, stylesheet string) {
	fmt.Fprintf(w, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<title>%s</title>\n<meta charset=\"utf-8\">\n", html.EscapeString(title))
	if stylesheet != "" {
		fmt.Fprintf(w, "<link rel=\"stylesheet\" href=\"%s\">\n", html.EscapeString(stylesheet))
	}
	fmt.Fprint(w, "</head>\n<body>\n")
	if v.Daemon != nil {
		fmt.Fprintf(w, "<p>%s</p>\n", html.EscapeString(v.daemonLine()))
	}
	v.render(&htmlSink{w: w})
	fmt.Fprint(w, "</body>\n</html>\n")
}

func (v *View) daemonLine() string {
	state := v.Daemon.State
	if state == "running" {
		state = "Pacemaker is running"
	}
	return fmt.Sprintf("Status of pacemakerd: '%s' (last updated %s)", state, v.Daemon.Updated.UTC().Format(utcForm))
}

func (v *View) has(s Section) bool { return v.Options.Sections&s != 0 }

// render writes the sections in their order.
func (v *View) render(s sink) {
	v.summary(s)
	if v.has(SecNodes) {
		show.Nodes(s, v.Cluster, v.shown())
		v.leaving(s)
		v.unusableDaemons(s)
		v.storing(s)
		v.discarded(s)
		v.readiness(s)
	}
	if v.has(SecResources) {
		show.Resources(s, v.Cluster, v.shown())
	}
	if v.has(SecAttributes) {
		show.AttributeList(s, v.Cluster, v.shown())
	}
	if v.has(SecOperations | SecFailcounts) {
		v.history(s)
	}
	if v.has(SecFailures) {
		v.failures(s)
	}
	v.fencingFailed(s)
	if v.has(SecTickets) {
		v.tickets(s)
	}
	if v.has(SecBans) {
		v.bans(s)
	}
	v.fencingRest(s)
}

// shown are the options for what the tools have in common.
func (v *View) shown() show.Options {
	o := v.Options
	return show.Options{
		Inactive: o.Inactive, Pending: true, Detail: o.Detail, Implicit: o.Detail, Brief: o.Brief, ByNode: o.ByNode,
		Alone: o.RscOnly, Descriptions: o.Descriptions || o.Detail,
		Nodes: show.ChooseNodes(v.Cluster, o.Node), Resources: show.ChooseResources(v.Cluster, o.Resource),
	}
}

// nodeName is how a node is called in lists of nodes.
func (v *View) nodeName(n *status.Node) string { return show.NodeName(n, v.Options.Detail) }

// PrimitiveText is the line of one primitive, without the node where nodes are
// not to be shown.
func (v *View) PrimitiveText(r *status.Resource) string { return quote.Line(show.Line(r, v.shown())) }

// ResourceText writes one resource with what is below it, as the lists do.
func (v *View) ResourceText(r *status.Resource) string {
	var b strings.Builder
	show.Resource(&textSink{w: &b, depth: 1}, r, v.shown())
	return b.String()
}

// ResourceXML is the element of one resource with what is below it.
func (v *View) ResourceXML(r *status.Resource) *etree.Element { return show.ResourceXML(r, v.shown()) }

// summary writes the head.
func (v *View) summary(s sink) {
	c := v.Cluster
	shown := SecStack | SecDC | SecCounts
	if !v.Options.Quiet {
		shown |= SecTimes
	}
	if v.has(shown) {
		s.Begin("Cluster Summary")
		if stack := c.Options.Text("cluster-infrastructure"); v.has(SecStack) && stack != "" {
			s.Item("Stack: " + stack)
		}
		if v.has(SecDC) {
			s.Item("Current DC: " + v.dcText())
		}
		if v.has(SecTimes) && !v.Options.Quiet {
			s.Item("Last updated: " + c.Now.Format(time.ANSIC))
			s.Item("Last change:  " + v.lastChange())
		}
		if v.has(SecCounts) {
			s.Item(plural(v.nodeCount(), "node") + " configured")
			s.Item(v.resourceCount())
		}
		if v.has(SecOptions) {
			v.options(s)
		}
		s.End()
	}
	if v.has(SecMaintenance) {
		switch {
		case c.Options.Maintenance:
			s.line("\n              *** Resource management is DISABLED ***\n  The cluster will not attempt to start, stop or recover services")
		case c.Options.StopAll:
			s.line("\n    *** Resource management is DISABLED ***\n  The cluster will keep all resources stopped")
		}
	}
}

func (v *View) dcText() string {
	c := v.Cluster
	if c.DC == nil {
		return "NONE"
	}
	quorum := "with quorum"
	if !c.Quorate {
		quorum = "WITHOUT quorum"
	}
	partition := "partition"
	if v.mixedVersion() {
		partition = "MIXED-VERSION partition"
	}
	return fmt.Sprintf("%s (version %s) - %s %s", v.nodeName(c.DC), v.dcVersion(), partition, quorum)
}

func (v *View) dcVersion() string {
	if ver := v.Cluster.Options.Text("dc-version"); ver != "" {
		return ver
	}
	return "unknown"
}

// mixedVersion tells whether online nodes report different feature sets.
func (v *View) mixedVersion() bool {
	seen := ""
	for _, n := range v.Cluster.Nodes {
		if !n.Online || n.FeatureSet == "" {
			continue
		}
		if seen != "" && seen != n.FeatureSet {
			return true
		}
		seen = n.FeatureSet
	}
	return false
}

func (v *View) lastChange() string {
	root := v.Cluster.Root
	var text strings.Builder
	text.WriteString(document.Get(root, "cib-last-written"))
	for _, part := range [][2]string{{" by ", "update-user"}, {" via ", "update-client"}, {" on ", "update-origin"}} {
		if val := document.Get(root, part[1]); val != "" {
			text.WriteString(part[0] + val)
		}
	}
	return text.String()
}

func (v *View) nodeCount() int { return len(v.Cluster.Nodes) }

func (v *View) resourceCount() string {
	c := v.Cluster
	text := plural(c.Instances, "resource instance") + " configured"
	if c.Disabled == 0 && c.Blocked == 0 {
		return text
	}
	var notes []string
	if c.Disabled > 0 {
		notes = append(notes, fmt.Sprintf("%d DISABLED", c.Disabled))
	}
	if c.Blocked > 0 {
		notes = append(notes, fmt.Sprintf("%d BLOCKED from further action due to failure", c.Blocked))
	}
	return text + " (" + strings.Join(notes, ", ") + ")"
}

func (v *View) options(s sink) {
	o := &v.Cluster.Options
	s.Begin("Config Options")
	s.Item("STONITH of failed nodes: " + enabled(o.FencingEnabled))
	s.Item("Cluster is " + symmetry(o.SymmetricCluster))
	s.Item("No quorum policy: " + quorumPolicyText(o.NoQuorum))
	switch {
	case o.Maintenance:
		s.Item("Resource management: DISABLED (the cluster will not attempt to start, stop, or recover services)")
	case o.StopAll:
		s.Item("Resource management: STOPPED (the cluster will keep all resources stopped)")
	default:
		s.Item("Resource management: enabled")
	}
	s.End()
}
