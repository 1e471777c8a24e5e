// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// adminNode returns the node on which the administrator runs a step's command. If the required daemon
// is not running on the node that the step names, adminNode picks another node. It returns nil if the
// daemon runs nowhere.
func (w *world) adminNode(l Line, needs daemon) *machine {
	for _, m := range append([]*machine{w.pickNode(l.text("via", "dc"))}, w.nodes...) {
		if m.procs[needs].running() && (needs != controllerDaemon || m.controller.core != nil) {
			return m
		}
	}
	return nil
}

// configure merges the given cluster options and XML sections into the configuration. Each change carries a unique
// number, so that the check for lost writes (G5) can recognize the change.
func (w *world) configure(l Line, options, sections string) {
	m := w.adminNode(l, cibDaemon)
	if m == nil {
		return
	}
	w.ledger.last++
	note := noteID(w.ledger.last)
	data := fmt.Sprintf(`<configuration><crm_config>%s<cluster_property_set id="notes">`+
		`<nvpair id="%s" name="%[2]s" value="1"/></cluster_property_set></crm_config>%s</configuration>`,
		options, note, sections)
	req := cib.Request{Op: cib.OpModify, Section: "configuration", CanCreate: true, Data: []byte(data)}
	w.submit(m.cib, req, func() { w.onWriteAcknowledged(m, note) })
}

// configureFor changes the configuration. If the scenario step has a duration, configureFor undoes the change when that
// duration has passed. The callback returns the XML to apply, and is called with true to make the change and with false
// to undo it.
func (w *world) configureFor(l Line, change func(on bool) (options, sections string)) {
	options, sections := change(true)
	w.configure(l, options, sections)
	if l.has("for") {
		w.afterFault(length(l), func() {
			options, sections := change(false)
			w.configure(l, options, sections)
		})
	}
}

// submit sends an administrator's write. If the node would refuse a change of the configuration because a merge could
// discard it, the administrator forces the change. A forced change does not count as acknowledged.
func (w *world) submit(s *cibServer, req cib.Request, acknowledged func()) {
	s.post(requestStream, func() {
		isConfiguration := req.Section != "status"
		isForced := isConfiguration && s.core.Isolation() != ""
		if isForced {
			w.logf(s.m, "the administrator forces a write: %s", s.core.Isolation())
		}
		s.write(req, isConfiguration && !isForced, func(_ cib.Result, err error) {
			w.logf(s.m, "the administrator's write ends: %v", err)
			if err == nil && !isForced {
				acknowledged()
			}
		})
	})
}

func (w *world) writeNotes(l Line) {
	for range l.number("times", 1) {
		w.configure(l, "", "")
	}
}

func (w *world) command(l Line, call func(step.Token) step.Event, done func(error)) {
	if m := w.adminNode(l, controllerDaemon); m != nil {
		m.controller.callAPI(call, func(err error) {
			w.logf(m, "%s ends: %v", l.Verb, err)
			if done != nil {
				done(err)
			}
		})
	}
}

func (w *world) refresh(l Line) { w.eraseHistory(l, false) }
func (w *world) cleanUp(l Line) { w.eraseHistory(l, true) }

func (w *world) eraseHistory(l Line, failuresOnly bool) {
	req := crmd.CleanupRequest{FailuresOnly: failuresOnly}
	if r := w.pickResource(l); r != nil && r.kind != "unique" {
		req.Resource = r.id()
	} else if far := w.machine(l.text("resource", "")); far != nil {
		req.Resource = far.name
	}
	if l.has("node") {
		req.Node = w.pick(l.text("node", "")).name
	}
	w.command(l, func(t step.Token) step.Event { return step.Cleanup{Token: t, Req: req} }, w.onCleanupRequested(req))
}

func (w *world) clearHistory(l Line) {
	w.command(l, func(t step.Token) step.Event { return step.ClearFencing{Token: t, Node: "*"} }, nil)
}

func (w *world) fenceByHand(l Line) {
	target := w.pick(l.text("node", "node1"))
	if target.remote != nil && target.remote.container != "" {
		return
	}
	check := w.onFencingRequested(w.adminNode(l, controllerDaemon), target)
	w.command(l, func(t step.Token) step.Event {
		return step.Fence{Token: t, Node: target.name, Action: l.text("action", "reboot")}
	}, check)
}

// unfenceByHand runs stonith_admin --unfence. It does nothing if the target is running and a network split separates it
// from the administrator's node. By unfencing a node, an administrator asserts that the node runs no resources. That
// assertion might be false for a node in another partition.
func (w *world) unfenceByHand(l Line) {
	target, via := w.pick(l.text("node", "node1")), w.adminNode(l, controllerDaemon)
	if via == nil || target.on && !sameRing(via, target) {
		return
	}
	w.command(l, func(t step.Token) step.Event { return step.Fence{Token: t, Node: target.name, Action: "on"} }, nil)
}

// confirmFencing runs stonith_admin --confirm. Like a careful administrator, it confirms only a machine that is off.
func (w *world) confirmFencing(l Line) {
	target := w.pick(l.text("node", "node1"))
	if target.on {
		return
	}
	target.fencingStatus.lostServices = nil
	w.command(l, func(t step.Token) step.Event { return step.ConfirmFenced{Token: t, Node: target.name} }, nil)
}

// setTerminate sets the transient attribute "terminate", which asks the cluster to fence a node.
func (w *world) setTerminate(l Line) {
	target, via := w.pick(l.text("node", "node1")), w.adminNode(l, cibDaemon)
	if via == nil || !target.on {
		return
	}
	id := target.name
	if target.remote == nil {
		id = fmt.Sprint(target.id)
	}
	data := fmt.Sprintf(`<status><node_state id="%s"><transient_attributes id="%[1]s"><instance_attributes id="status-%[1]s">`+
		`<nvpair id="status-%[1]s-terminate" name="terminate" value="true"/>`+
		`</instance_attributes></transient_attributes></node_state></status>`, id)
	target.fencingStatus.mustTerminate = true
	w.submit(via.cib, cib.Request{Op: cib.OpModify, Section: "status", Data: []byte(data)}, func() {})
}

func (w *world) maintenance(l Line) {
	w.configureFor(l, func(on bool) (string, string) {
		var x xmlText
		x.pair("option", "maintenance-mode", fmt.Sprint(on))
		return `<cluster_property_set id="cib-bootstrap-options">` + x.String() + `</cluster_property_set>`, ""
	})
}

// unmanage makes a resource unmanaged, or puts a node into maintenance if the step names no resource.
func (w *world) unmanage(l Line) {
	r, m := w.pickResource(l), w.pickNode(l.text("node", "dc"))
	w.configureFor(l, func(on bool) (string, string) {
		if r != nil {
			return "", r.attribute("meta_attributes", "meta", "is-managed", fmt.Sprint(!on))
		}
		return "", m.attribute("maintenance", fmt.Sprint(on))
	})
}

func (w *world) standby(l Line) {
	m := w.pickNode(l.text("node", "dc"))
	w.configureFor(l, func(on bool) (string, string) {
		if !m.configured {
			// Do not update a node that has been removed from the cluster, because the update would add the node back
			// to the CIB. The real tools skip such a node too.
			return "", ""
		}
		return "", m.attribute("standby", fmt.Sprint(on))
	})
}

// move adds a location constraint so that a resource, or its promoted role, prefers a node.
func (w *world) move(l Line) {
	if r := w.pickResource(l); r != nil {
		w.addLocation(l, r, "move", w.pick(l.text("to", "node1")), "INFINITY")
	}
}

// ban keeps a resource, or its promoted role, off a node. If the step names no node, the ban applies to the node on
// which the resource runs.
func (w *world) ban(l Line) {
	if r := w.pickResource(l); r != nil {
		w.addLocation(l, r, "ban", w.pick(l.text("node", "host:"+r.name)), "-INFINITY")
	}
}

func (w *world) addLocation(l Line, r *resource, id string, m *machine, score string) {
	role := "Started"
	if r.kind == "promotable" {
		role = "Promoted"
	}
	w.configureFor(l, func(on bool) (string, string) {
		if !on {
			score = "0"
		}
		return "", fmt.Sprintf(
			`<constraints><rsc_location id="%s-%s" rsc="%s" role="%s" node="%s" score="%s"/></constraints>`,
			id, r.name, r.topLevelID(), role, m.name, score)
	})
}

func (w *world) disable(l Line) {
	r := w.pickResource(l)
	if r == nil {
		return
	}
	w.configureFor(l, func(on bool) (string, string) {
		role := "Started"
		if on {
			role = "Stopped"
		}
		return "", r.attribute("meta_attributes", "meta", "target-role", role)
	})
}

// deleteResource deletes a resource and its location constraints. If the step has a duration, deleteResource creates
// the resource again when that duration has passed.
func (w *world) deleteResource(l Line) {
	r, m := w.pickResource(l), w.adminNode(l, cibDaemon)
	if r == nil || m == nil {
		return
	}
	r.mayBeDeleted = true
	path := fmt.Sprintf(`//rsc_location[@rsc='%s'] | //resources/*[@id='%[1]s']`, r.topLevelID())
	w.submit(m.cib, cib.Request{Op: cib.OpDeleteAll, XPath: path}, func() {})
	if l.has("for") {
		w.afterFault(length(l), func() {
			var x xmlText
			r.write(&x)
			w.configure(l, "", "<resources>"+x.String()+"</resources>")
		})
	}
}

// setParameter changes the resource parameter "size", which forces a restart. If the step has the
// argument "reload", setParameter changes the reloadable parameter "tune" instead. If the step has the
// argument "agent", setParameter changes the type of the resource's agent.
func (w *world) setParameter(l Line) {
	name := "size"
	if l.has("reload") {
		name = "tune"
	}
	switch r := w.pickResource(l); {
	case r == nil:
	case l.has("agent"):
		w.configure(l, "", r.inSection(fmt.Sprintf(`<primitive id="%s" type="%s"/>`, r.id(), l.text("agent", ""))))
	default:
		w.configure(l, "", r.attribute("instance_attributes", "params", name, fmt.Sprint(w.script.next)))
	}
}

// attribute returns a resources section that sets one attribute of the resource.
func (r *resource) attribute(tag, set, name, value string) string {
	var x xmlText
	if r.isContainer {
		x.add(`<%s id="%s-%s">`, tag, r.bundle, set)
		x.pair(r.bundle, name, value)
		x.add(`</%s>`, tag)
		return r.inSection(x.String())
	}
	x.add(`<primitive id="%s"><%s id="%s-%s">`, r.id(), tag, r.name, set)
	x.pair(r.name, name, value)
	x.add(`</%s></primitive>`, tag)
	return r.inSection(x.String())
}

// inSection wraps a primitive element in the resource's parents, up to the resources section.
func (r *resource) inSection(text string) string {
	if r.bundle != "" {
		text = fmt.Sprintf(`<bundle id="%s">%s</bundle>`, r.bundle, text)
	} else if r.cloned() {
		text = fmt.Sprintf(`<clone id="%s">%s</clone>`, r.topLevelID(), text)
	}
	if r.group != "" {
		text = fmt.Sprintf(`<group id="%s">%s</group>`, r.group, text)
	}
	return "<resources>" + text + "</resources>"
}

// setTicket grants the ticket, or revokes it if the step has the argument "revoke".
func (w *world) setTicket(l Line) {
	m := w.adminNode(l, cibDaemon)
	if m == nil {
		return
	}
	serial := w.script.next
	if l.has("revoke") {
		w.ledger.revoked, w.ledger.revocation = true, serial
	}
	data := fmt.Sprintf(
		`<status><tickets><ticket_state id="site" granted="%t" last-granted="%d" serial="%d"/></tickets></status>`,
		!l.has("revoke"), m.wall().Unix(), serial)
	req := cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: []byte(data), Client: "crm_ticket"}
	w.submit(m.cib, req, func() { w.ticketAcknowledged(m, serial) })
}

// joinNewNode adds a node with an empty disk to the ring's configuration and boots it.
func (w *world) joinNewNode(Line) {
	if w.cfg.twoNode() || w.cfg.hasArbiter() || len(w.nodes) > 5 {
		return
	}
	m := w.addNode()
	m.fencingStatus.cause = "the cluster has not seen it yet"
	w.onNodeListChanged()
	m.powerOn()
}

// removeNode stops a node, removes the node from the ring's configuration, and runs the command that deletes the
// node from the cluster. Like a careful administrator, removeNode cancels the removal and restarts the node in two
// cases: resources might still be running on the node, or the cluster has at most three nodes or a quorum device.
func (w *world) removeNode(l Line) {
	m := w.pickNode(l.text("node", "node1"))
	w.recovery.stopRequested(m)
	m.stopStack(func() {
		m.plans++
		w.afterFault(2*time.Second, func() {
			if w.isMajority(2) || w.cfg.hasArbiter() || m.enabled || len(m.services)+len(m.fencingStatus.lostServices) > 0 {
				m.restorePower()
				return
			}
			m.configured = false
			w.onNodeListChanged()
			w.forgetNode(l, m)
		})
	})
}

// forgetNode runs the command that removes a node from the cluster. If no controller is running or the
// command fails, the command is retried as soon as a healthy node has quorum.
func (w *world) forgetNode(l Line, m *machine) {
	var repeat func(error)
	repeat = func(err error) {
		if err == nil {
			return
		}
		w.after(time.Second, func() {
			if able := w.healthyQuorateNodes(); len(able) > 0 {
				w.forgetNode(Line{Verb: l.Verb, Args: []Arg{{Name: "via", Value: able[0].name}}}, m)
			} else {
				repeat(err)
			}
		})
	}
	if w.adminNode(l, controllerDaemon) == nil {
		repeat(errUnavailable)
	}
	w.command(l, func(t step.Token) step.Event { return step.RemoveNode{Token: t, Node: m.name} }, repeat)
}

func (w *world) onNodeListChanged() {
	w.noteNewWork()
	for _, m := range w.nodes {
		if m.procs[messagingDaemon].running() {
			m.bus.publishView()
		}
	}
}
