// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/pengine/status"
)

// writeNodesShuttingDown lists the nodes that are shutting down and what each node is waiting
// for. The status includes this list because the command that stops a node prints no
// progress.
func (v *View) writeNodesShuttingDown(s sink) {
	chosen := v.showOptions().Nodes
	nodes := slices.DeleteFunc(slices.Clone(v.Cluster.Nodes), func(n *status.Node) bool {
		return !n.Online || !n.ShutdownRequested() || !chosen.Has(n.Name)
	})
	if len(nodes) == 0 {
		return
	}
	s.Begin("Nodes Shutting Down")
	for _, n := range nodes {
		s.Item(v.nodeName(n) + v.shutdownDurationText(n) + ": " + v.shutdownBlockersText(n))
	}
	s.End()
}

// shutdownDurationText returns a text with two durations: how long the node has been shutting down, and the shutdown
// timeout. It omits the timeout of a remote or guest node, because shutdown-escalation does not apply there.
func (v *View) shutdownDurationText(n *status.Node) string {
	asked, ok := parseUnixTime(n.Attrs["shutdown"])
	if !ok {
		return ""
	}
	text := " for " + formatMillis(uint64(max(0, v.Cluster.Now.Sub(asked).Milliseconds())))
	if limit := options.Read(v.Cluster.Root, v.Cluster.Now).Duration("shutdown-escalation"); limit > 0 && !n.Remote {
		text += ", at most " + formatMillis(uint64(limit.Milliseconds()))
	}
	return text
}

func (v *View) shutdownBlockersText(n *status.Node) string {
	var list []string
	for _, r := range n.Running {
		if why := v.whyRunning(r, n); why != "" {
			list = append(list, why)
		}
	}
	if len(list) == 0 {
		return "waiting for the DC to approve the shutdown"
	}
	return "waiting for " + strings.Join(list, "; ")
}

// whyRunning describes a resource that is still active although its node is shutting down. The description is
// normally just the resource's ID. If the resource has failed to stop, the description also gives the cause of the
// failure and a remedy. If no stop has failed and the resource is unmanaged, whyRunning returns "", because the
// resource does not delay the shutdown.
func (v *View) whyRunning(r *status.Resource, n *status.Node) string {
	for _, f := range v.Cluster.Failed {
		if f.Rsc == r && f.Node == n && f.Task == "stop" {
			why := f.Reason
			if why == "" {
				why = f.Exit.Word()
			}
			return fmt.Sprintf("%s, whose stop failed (%s): fix the cause, then run crm_resource --cleanup -r %s",
				r.ID, why, r.XMLID())
		}
	}
	if !r.Is(status.Managed) {
		return ""
	}
	return r.ID
}
