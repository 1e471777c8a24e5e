// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

// Options selects what is shown and how.
type Options struct {
	Sections    Section
	ByNode      bool // group resources by node
	Inactive    bool // include inactive resources
	Brief       bool
	Detail      bool   // show node IDs and individual clone instances
	Timing      bool   // show the timing of operations
	Quiet       bool   // omit the times from the summary
	Node        string // show only this node, or the nodes with this tag
	Resource    string // show only this resource, or the resources with this tag
	BanPrefix   string
	FullFencing bool // show all fencing events, not just the newest of each kind
	RscOnly     bool // show primitives without the node that they run on
	// Descriptions adds the description of each resource.
	Descriptions bool
}

// A Daemon describes the state of this node's cluster daemons, for the first line of the output.
type Daemon struct {
	State   string // such as "running"
	Updated time.Time
}

// A View is a cluster status together with the options for displaying it.
type View struct {
	Cluster *status.Cluster
	Options Options
	Daemon  *Daemon // nil if the status comes from a file
	Fencing []crmd.FenceEvent
	// FencingUnknown is set if the fencing history could not be fetched.
	FencingUnknown bool
	// Blocks is an optional function that returns the scheduler's warnings about blocked actions. It is called
	// only if the output includes those warnings.
	Blocks func() []string
}

// Text writes the status as plain text.
func (v *View) Text(w io.Writer) {
	if v.Daemon != nil {
		fmt.Fprintf(w, "%s\n", v.daemonLine())
	}
	v.render(&textSink{w: w})
}

// HTML writes the status as an HTML page.
func (v *View) HTML(w io.Writer, title, stylesheet string) {
	fmt.Fprintf(w,
		"<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<title>%s</title>\n<meta charset=\"utf-8\">\n",
		html.EscapeString(title))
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

// render writes the selected sections in order.
func (v *View) render(s sink) {
	v.writeSummary(s)
	if v.has(SecNodes) {
		show.Nodes(s, v.Cluster, v.showOptions())
		v.writeNodesShuttingDown(s)
		v.writeUnusableDaemons(s)
		v.writeBlockedRecovery(s)
		v.writeStorageProblems(s)
		v.writeDiscardedConfigs(s)
		v.writeFencingReadiness(s)
		v.writeProtectionsOff(s)
	}
	if v.has(SecResources) {
		show.Resources(s, v.Cluster, v.showOptions())
	}
	if v.has(SecAttributes) {
		show.AttributeList(s, v.Cluster, v.showOptions())
	}
	if v.has(SecOperations | SecFailcounts) {
		v.writeHistory(s)
	}
	if v.has(SecFailures) {
		v.writeFailures(s)
	}
	v.writeFailedFencing(s)
	if v.has(SecTickets) {
		v.writeTickets(s)
	}
	if v.has(SecBans) {
		v.writeBans(s)
	}
	v.writeFencingHistory(s)
}

// showOptions converts the view's options to a show.Options.
func (v *View) showOptions() show.Options {
	o := v.Options
	return show.Options{
		Inactive: o.Inactive, Pending: true, Detail: o.Detail, Implicit: o.Detail, Brief: o.Brief, ByNode: o.ByNode,
		Alone: o.RscOnly, Descriptions: o.Descriptions || o.Detail,
		Nodes: show.ChooseNodes(v.Cluster, o.Node), Resources: show.ChooseResources(v.Cluster, o.Resource),
	}
}

// nodeName returns the name of a node as it appears in node lists.
func (v *View) nodeName(n *status.Node) string { return show.NodeName(n, v.Options.Detail) }

// PrimitiveText returns the status line of one primitive. It omits the node if Options.RscOnly is set.
func (v *View) PrimitiveText(r *status.Resource) string {
	return quote.Line(show.Line(r, v.showOptions()))
}

// ResourceXML returns the XML element for a resource and its children, whether or not they are active. It never
// returns nil. The element of a resource that has no children to show has only the ID.
func (v *View) ResourceXML(r *status.Resource) *etree.Element {
	o := v.showOptions()
	o.Inactive = true
	if e := show.ResourceXML(r, o); e != nil {
		return e
	}
	tags := map[status.Variant]string{status.Group: "group", status.Clone: "clone", status.BundleVariant: "bundle"}
	return document.New(cmp.Or(tags[r.Variant], "resource"), "id", r.ID)
}

// writeSummary writes the "Cluster Summary" section.
func (v *View) writeSummary(s sink) {
	c := v.Cluster
	shown := SecStack | SecDC | SecCounts
	if !v.Options.Quiet {
		shown |= SecTimes
	}
	if v.has(shown) {
		s.Begin("Cluster Summary")
		if v.has(SecStack) {
			s.Item("Stack: " + v.stack())
		}
		if v.has(SecDC) {
			s.Item("Current DC: " + v.dcText())
		}
		if v.has(SecTimes) && !v.Options.Quiet {
			s.Item("Last updated: " + c.Now.Format(time.ANSIC))
			s.Item("Last change:  " + v.lastChange())
		}
		if v.has(SecCounts) {
			s.Item(plural.Count(v.nodeCount(), "node") + " configured")
			s.Item(v.resourceCount())
		}
		if v.has(SecOptions) {
			v.writeOptions(s)
		}
		s.End()
	}
	if v.has(SecMaintenance) {
		switch {
		case c.Options.Maintenance:
			s.line("\n              *** Resource management is DISABLED ***\n" +
				"  The cluster will not attempt to start, stop or recover services")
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
	if v.hasMixedVersions() {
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

// hasMixedVersions reports whether the online nodes have different feature sets.
func (v *View) hasMixedVersions() bool {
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
	text := plural.Count(c.Instances, "resource instance") + " configured"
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

func (v *View) writeOptions(s sink) {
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

// stack returns the name of the messaging layer. A CIB that no cluster has written does not record that name.
func (v *View) stack() string {
	return cmp.Or(v.Cluster.Options.Text("cluster-infrastructure"), "unknown")
}
