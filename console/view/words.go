// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// maxListed limits the number of names in one sentence.
const maxListed = 5

// List joins names as in "a, b and c". A long list ends with a count of the remaining names.
func List(names []string) string {
	if more := len(names) - maxListed; more > 1 {
		names = append(slices.Clone(names[:maxListed]), fmt.Sprintf("%d more", more))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// Count formats a quantity, such as "1 node" or "3 nodes".
func Count(n int, noun string) string { return plural.Count(n, noun) }

// IDs returns the ids of services.
func IDs(list []*Service) []string {
	ids := make([]string, len(list))
	for i, s := range list {
		ids[i] = s.ID
	}
	return ids
}

// Query encodes alternating names and values as a URL query. It omits empty values.
func Query(pairs ...string) string {
	q := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			q.Add(pair[0], pair[1])
		}
	}
	return q.Encode()
}

// Decision describes a scheduler action in a phrase without a subject, such as "starts on node1".
// It returns "" if the change involves no action.
func Decision(cluster *status.Cluster, c sched.Change) string {
	from := cluster.FindNode(c.From)
	lost := from != nil && !from.Online
	to := cmp.Or(c.To, c.From)
	verb, _, _ := strings.Cut(c.Verb, " ")
	text := map[string]string{
		"Start":      "starts on " + to,
		"Stop":       "stops on " + c.From,
		"Move":       "stops on " + c.From + ", starts on " + to,
		"Migrate":    "migrates live from " + c.From + " to " + to,
		"Restart":    "restarts on " + to,
		"Recover":    "is recovered on " + to,
		"Reload":     "reloads its parameters on " + to + ", without a restart",
		"Promote":    "is promoted on " + to,
		"Demote":     "is demoted on " + c.From,
		"Re-promote": "is demoted and promoted again on " + to,
		"Fence":      "is fenced",
		"Shutdown":   "leaves the cluster",
	}[verb]
	switch {
	case c.Verb == "Fence (on)":
		return "is unfenced"
	case lost && c.Blocked:
		return "goes down with " + c.From + " and is not recovered"
	case lost && verb == "Stop":
		return "goes down with " + c.From
	case lost && verb == "Move":
		return "goes down with " + c.From + ", starts on " + to
	case c.Blocked && text != "":
		return strings.TrimSuffix("should "+strings.ToLower(verb)+" but cannot: "+c.Reason, ": ")
	case verb == "Stop" && c.Role == status.RolePromoted:
		return "is demoted and " + text
	}
	return text
}

// Label returns the button label for an edit.
func Label(e explain.Edit) string {
	switch e.Kind {
	case explain.SetMeta:
		metaVerbs := map[string]string{
			"target-role=Started": "Start ",
			"target-role=Stopped": "Stop ",
			"is-managed=true":     "Manage ",
		}
		if verb := metaVerbs[e.Name+"="+e.Value]; verb != "" {
			return verb + e.Resource
		}
		return fmt.Sprintf("Set %s=%s for %s", e.Name, e.Value, e.Resource)
	case explain.SetNodeAttr, explain.SetCapacity:
		return nodeLabel(e)
	case explain.SetOption:
		return "Set " + e.Name + "=" + e.Value
	case explain.RemoveConstraint:
		return "Remove constraint " + e.ID
	case explain.SetScore:
		return "Set the score of " + e.ID + " to " + e.Value
	case explain.CleanUp:
		return strings.TrimSuffix("Clean up "+e.Resource+" on "+e.Node, " on ")
	case explain.Forget:
		return "Probe " + e.Resource + " again on " + e.Node
	case explain.GrantTicket:
		return "Grant ticket " + e.ID
	case explain.Prefer:
		return "Pin " + e.Resource + " to " + e.Node
	case explain.Ban:
		return "Ban " + e.Resource + " from " + e.Node
	case explain.Allow:
		return "Allow " + e.Resource + " on " + e.Node
	case explain.BringUp:
		return "Bring " + e.Node + " back online"
	}
	return "Restore quorum"
}

func nodeLabel(e explain.Edit) string {
	switch mode := e.Name == "standby" || e.Name == "maintenance"; {
	case mode && value.True(e.Value):
		return "Put " + e.Node + " in " + e.Name
	case mode:
		return "Take " + e.Node + " out of " + e.Name
	case e.Value == "":
		return "Remove " + e.Name + " from " + e.Node
	}
	return fmt.Sprintf("Set %s=%s for %s", e.Name, e.Value, e.Node)
}

// Labels joins the labels of several edits into one button label.
func Labels(edits []explain.Edit) string {
	var list []string
	for i, e := range edits {
		text := Label(e)
		if i > 0 {
			text = strings.ToLower(text[:1]) + text[1:]
		}
		list = append(list, text)
	}
	return List(list)
}
