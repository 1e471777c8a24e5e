// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"math"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// activeNodes maps the ID of each primitive that may be active to the node_state elements of its nodes. The scheduler
// makes a finer judgment, but it lies in a higher layer. This one errs toward "active".
func (c *config) activeNodes() map[string][]*etree.Element {
	active := map[string][]*etree.Element{}
	for state := range document.Children(document.Section(c.root, "status"), "node_state") {
		if c.isDown(state) {
			continue
		}
		for history := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			if !endsStopped(history) {
				id, _, _ := strings.Cut(document.ID(history), ":") // the suffix numbers a clone instance
				active[id] = append(active[id], state)
			}
		}
	}
	return active
}

// isDown reports whether the cluster assumes that a node runs nothing.
func (c *config) isDown(state *etree.Element) bool {
	isMember, known := value.Bool(document.Get(state, "in_ccm")) // a member may have a timestamp instead
	return known && !isMember && (document.Get(state, "expected") != "member" || !c.options.Bool("stonith-enabled"))
}

// endsStopped reports whether the latest operation in a resource's history on one node shows that it is stopped there.
func endsStopped(history *etree.Element) bool {
	latest, stopped := -1, true
	for op := range document.Children(history, "lrm_rsc_op") {
		action, rc := document.Get(op, "operation"), document.Get(op, "rc-code")
		call, _ := strconv.Atoi(document.Get(op, "call-id"))
		isPending := document.Get(op, "op-status") == "-1"
		if isPending {
			call = math.MaxInt
		}
		interval, _ := strconv.Atoi(document.Get(op, "interval"))
		if interval != 0 || action == "notify" || isPending && action == "monitor" || call < latest {
			continue
		}
		latest = call
		switch action {
		case "stop":
			stopped = !isPending && rc == "0"
		case "monitor": // not running, or a probe that found the software missing or the parameters invalid
			stopped = rc == "7" || rc == "5" || rc == "2" || rc == "6"
		default:
			stopped = false
		}
	}
	return stopped
}
