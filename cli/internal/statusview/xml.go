// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package statusview

import (
	"fmt"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

// XML returns the status as a list of elements, which form the body of <pacemaker-result> or the legacy <crm_mon>.
func (v *View) XML() []*etree.Element {
	var out []*etree.Element
	o := v.showOptions()
	o.Inactive = true
	add := func(on bool, e *etree.Element) {
		if on && e != nil {
			out = append(out, e)
		}
	}
	if v.Daemon != nil {
		add(true, document.New("pacemakerd", "sys_from", "pacemakerd", "state", v.Daemon.State,
			"last_updated", v.Daemon.Updated.UTC().Format(utcForm)))
	}
	add(v.has(SecStack|SecDC|SecTimes|SecCounts|SecOptions), v.summaryXML())
	add(v.has(SecNodes), o.NodesXML(v.Cluster))
	add(v.has(SecResources), show.ResourcesXML(v.Cluster, o))
	add(v.has(SecAttributes), show.AttributesXML(v.Cluster, o))
	add(v.has(SecOperations|SecFailcounts), v.historyXML())
	add(v.has(SecFailures), v.failuresXML())
	add(v.has(SecFencing), v.fencingXML())
	add(v.has(SecTickets), v.ticketsXML())
	add(v.has(SecBans), v.bansXML())
	return out
}

// failuresXML returns the failed actions in the words of the Pacemaker version that the tools report, such as
// "complete". The scheduler's own output uses the words of Pacemaker 3.
func (v *View) failuresXML() *etree.Element {
	failures := v.shownFailures()
	list := show.FailuresXML(failures)
	if list == nil {
		return nil
	}
	for i, e := range list.ChildElements() {
		document.Set(e, "exitstatus", failures[i].Exit.Word())
		document.Set(e, "status", failures[i].Status.String())
	}
	return list
}

func formatBool(b bool) string { return strconv.FormatBool(b) }

func (v *View) summaryXML() *etree.Element {
	c := v.Cluster
	e := document.New("summary")
	if v.has(SecStack) {
		document.Add(e, "stack", "type", v.stack())
	}
	if v.has(SecDC) {
		if c.DC == nil {
			document.Add(e, "current_dc", "present", "false")
		} else {
			document.Add(e, "current_dc", "present", "true", "version", v.dcVersion(), "name", c.DC.Name, "id", string(c.DC.ID),
				"with_quorum", formatBool(c.Quorate), "mixed_version", formatBool(v.hasMixedVersions()))
		}
	}
	if v.has(SecTimes) {
		document.Add(e, "last_update", "time", c.Now.Format(time.ANSIC))
		document.Add(e, "last_change", "time", document.Get(c.Root, "cib-last-written"), "user", document.Get(c.Root, "update-user"),
			"client", document.Get(c.Root, "update-client"), "origin", document.Get(c.Root, "update-origin"))
	}
	if v.has(SecCounts) {
		document.Add(e, "nodes_configured", "number", strconv.Itoa(v.nodeCount()))
		document.Add(e, "resources_configured", "number", strconv.Itoa(c.Instances),
			"disabled", strconv.Itoa(c.Disabled), "blocked", strconv.Itoa(c.Blocked))
	}
	if v.has(SecOptions) {
		o := &c.Options
		fencing, timeout := formatBool(o.FencingEnabled), fmt.Sprint(o.FencingTimeoutMS)
		document.Add(e, "cluster_options", "fencing-enabled", fencing, "fencing-timeout-ms", timeout,
			"symmetric-cluster", formatBool(o.SymmetricCluster), "no-quorum-policy", quorumPolicyWord(o.NoQuorum),
			"maintenance-mode", formatBool(o.Maintenance), "stop-all-resources", formatBool(o.StopAll),
			"priority-fencing-delay-ms", fmt.Sprint(o.PriorityFencingDelayMS), "stonith-enabled", fencing, "stonith-timeout-ms", timeout)
	}
	return e
}

func (v *View) historyXML() *etree.Element {
	histories := v.histories()
	if len(histories) == 0 {
		return nil
	}
	list := document.New("node_history")
	for _, h := range histories {
		ne := document.New("node", "name", h.node.Name)
		for _, r := range h.resources {
			if len(r.ops) > 0 || r.failCount > 0 {
				ne.AddChild(v.resourceHistoryXML(r))
			}
		}
		if len(ne.ChildElements()) > 0 {
			list.AddChild(ne)
		}
	}
	return list
}

func (v *View) resourceHistoryXML(r resourceHistory) *etree.Element {
	e := document.New("resource_history", "id", r.id)
	document.Set(e, "orphan", "false")
	document.Set(e, "removed", "false")
	document.Set(e, "migration-threshold", fmt.Sprintf("%d", r.rsc.MigrationThreshold))
	if r.failCount > 0 {
		document.Set(e, "fail-count", fmt.Sprintf("%d", r.failCount))
	}
	if !r.lastFail.IsZero() {
		document.Set(e, "last-failure", r.lastFail.Format(time.ANSIC))
	}
	for _, op := range r.ops {
		rc, _ := strconv.Atoi(document.Get(op, "rc-code"))
		oe := document.Add(e, "operation_history", "call", document.Get(op, "call-id"), "task", opTask(op),
			"rc", strconv.Itoa(rc), "rc_text", status.ExitCode(rc).Word())
		if i := document.Get(op, "interval"); i != "" && i != "0" {
			document.Set(oe, "interval", i+"ms")
		}
		if t := localTime(document.Get(op, "last-rc-change")); t != "" {
			document.Set(oe, "last-rc-change", t)
		}
		for _, name := range []string{"exec-time", "queue-time"} {
			if val := document.Get(op, name); val != "" {
				document.Set(oe, name, val+"ms")
			}
		}
	}
	return e
}

func (v *View) fencingXML() *etree.Element {
	if v.FencingUnknown || v.Fencing == nil {
		return nil
	}
	list := document.New("fence_history")
	for _, ev := range v.Fencing {
		if v.Options.Node == "" || ev.Target == v.Options.Node {
			list.AddChild(FenceXML(ev))
		}
	}
	if len(list.ChildElements()) == 0 {
		return nil
	}
	return list
}

func (v *View) ticketsXML() *etree.Element {
	ids := v.ticketIDs()
	if len(ids) == 0 {
		return nil
	}
	list := document.New("tickets")
	for _, id := range ids {
		t := v.Cluster.Tickets[id]
		e := document.Add(list, "ticket", "id", id, "status", ticketState(t), "standby", formatBool(t.Standby))
		if t.LastGranted > 0 {
			document.Set(e, "last-granted", time.Unix(t.LastGranted, 0).Format(time.ANSIC))
		}
	}
	return list
}

func (v *View) bansXML() *etree.Element {
	bans := v.shownBans()
	if len(bans) == 0 {
		return nil
	}
	list := document.New("bans")
	for _, b := range bans {
		document.Add(list, "ban", "id", b.ID, "resource", b.Resource, "node", b.Node.Name, "weight", strconv.Itoa(int(b.Score)),
			"promoted-only", formatBool(b.Promoted), "master_only", formatBool(b.Promoted))
	}
	return list
}
