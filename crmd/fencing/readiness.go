// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// A Proof is the result of a fence device check. It records whether the device could fence one particular target
// when a node last checked the device.
type Proof struct {
	At  int64  `json:"at"`            // the Unix time of the check
	Why string `json:"why,omitempty"` // the reason if the check failed
	// Foreign is set if the check failed because the device does not know the target.
	Foreign bool `json:"foreign,omitempty"`
}

// ProofText encodes a device's proofs, keyed by target, as the value of a node attribute.
func ProofText(proofs map[string]Proof) string {
	text, _ := json.Marshal(proofs) // Strings and numbers always encode.
	return string(text)
}

// Readiness describes whether a node could be fenced now.
type Readiness struct {
	Node   string
	Proven time.Time // the time of the successful check, or zero
	By     string    // the devices that passed that check
	// Fault says why the node cannot be fenced. It is "" if a device has passed its check or has not been checked
	// yet.
	Fault string

	foreign bool // no check result covers this node; this fault is shown only if there is no other
}

// Text describes the readiness in one line.
func (r Readiness) Text(now time.Time) string {
	switch {
	case r.Fault != "":
		return r.Node + " cannot be fenced: " + r.Fault
	case r.Proven.IsZero():
		return "fencing of " + r.Node + " is not proven"
	}
	return fmt.Sprintf("last proven able to fence %s: %.0f s ago, by %s", r.Node, max(now.Sub(r.Proven).Seconds(), 0), r.By)
}

// Checked reports whether the cluster status has the result of any fence device check or watchdog
// check.
func Checked(c *status.Cluster) bool {
	for _, n := range c.Nodes {
		for name := range n.Attrs {
			if strings.HasPrefix(name, status.ProofPrefix) {
				return true
			}
		}
		if document.Get(stateOf(c, n), WatchdogNote) != "" {
			return true
		}
	}
	return false
}

func stateOf(c *status.Cluster, n *status.Node) *etree.Element {
	return document.ChildWith(document.Section(c.Root, "status"), "node_state", "id", string(n.ID))
}

// Ready reports, for each online node, whether the node could be fenced now. It omits guest nodes, which need no fence
// device.
func Ready(c *status.Cluster) []Readiness {
	if !c.Options.FencingEnabled {
		return nil
	}
	devices := Registered(c.Root, c.Now, "")
	var list []Readiness
	for _, n := range c.Nodes {
		if !n.Online || n.IsGuest() {
			continue
		}
		best := Readiness{Fault: cmp.Or(whyBarred(c.Root, devices, "reboot", n.Name), "no fence device is configured for it"), foreign: true}
		for _, level := range slices.Backward(Levels(c.Root, devices, n.Name)) {
			if r := levelReadiness(c, level, n); r.rank() >= best.rank() {
				best = r
			}
		}
		best.Node = n.Name
		list = append(list, best)
	}
	return list
}

func (r Readiness) rank() int64 {
	if r.foreign {
		return -2
	}
	if r.Fault != "" {
		return -1
	}
	return max(r.Proven.Unix(), 0)
}

// levelReadiness returns the readiness of a fencing level. A level is only as ready as its least ready device.
func levelReadiness(c *status.Cluster, level []Device, target *status.Node) (worst Readiness) {
	var by []string
	for i, d := range level {
		r := deviceReadiness(c, d, target)
		by = append(by, r.By)
		if i == 0 || r.rank() < worst.rank() {
			worst = r
		}
	}
	worst.By = strings.Join(by, " and ")
	return worst
}

// deviceReadiness returns whether a device could fence the target now. Several nodes may have
// checked the device, and the best of their results counts.
func deviceReadiness(c *status.Cluster, d Device, target *status.Node) Readiness {
	if can, _ := d.Targets(target.Name); !can {
		return Readiness{Fault: "it is not in the host list of " + d.ID}
	}
	if d.Agent == WatchdogAgent {
		state := stateOf(c, target)
		if Armed(state) == 0 {
			return Readiness{Fault: cmp.Or(document.Get(state, WatchdogNote), "it has no watchdog")}
		}
		return Readiness{Proven: c.Now, By: document.Get(state, WatchdogNote)}
	}
	best := Readiness{Fault: "no other node that may run " + d.ID + " is online", foreign: true}
	for _, n := range c.Nodes {
		if !n.Online || n.Remote || n == target || d.Banned[n.Name] {
			continue
		}
		var proofs map[string]Proof
		_ = json.Unmarshal([]byte(n.Attrs[status.ProofPrefix+d.ID]), &proofs) // A node without the attribute has not checked the device.
		p, tried := proofs[target.Name]
		r := Readiness{Fault: p.Why, foreign: p.Foreign}
		if tried && p.Why == "" {
			r = Readiness{Proven: time.Unix(p.At, 0), By: d.ID + " from " + n.Name}
		}
		if why, at := lastFailure(c, d, n); why != "" && r.Fault == "" && at >= p.At {
			r = Readiness{Fault: why}
		}
		if r.rank() >= best.rank() {
			best = r
		}
	}
	return best
}

// lastFailure describes the latest failed start or monitor of a device on a node, and returns its Unix time. Such a
// failure outdates an earlier check, for example after a change of the password. The description is "" if there is no
// failure, or if the device has recovered and runs on some node.
func lastFailure(c *status.Cluster, d Device, n *status.Node) (why string, at int64) {
	for _, f := range c.Failed {
		if f.Node != n || f.Rsc == nil || f.Rsc.XMLID() != d.ID || f.Task != "start" && f.Task != "monitor" {
			continue
		}
		if len(f.Rsc.ActiveOn) > 0 && !f.Rsc.Is(status.Failed) {
			return "", 0
		}
		if when, _ := value.Int(document.Get(f.XML, "last-rc-change")); when >= at {
			why, at = strings.TrimSuffix(fmt.Sprintf("the %s of %s failed on %s: %s", f.Task, d.ID, n.Name, f.Reason), ": "), when
		}
	}
	return why, at
}
