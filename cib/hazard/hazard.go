// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Hazard is one violation of a rule.
type Hazard struct {
	// Rule is the name of the rule. The table sets this field.
	Rule string
	// Object is the ID of the element that breaks the rule. A hazard is new if the CIB had none with the same Rule and
	// Object before the write.
	Object string
	// Problem says what would go wrong, in a clause without a final period.
	Problem string
	// Remedy names the correct setting or procedure, in the imperative and without a final period.
	Remedy string
}

// String returns the problem, the remedy and the name of the rule on one line.
func (h Hazard) String() string { return fmt.Sprintf("%s: %s (rule %s)", h.Problem, h.Remedy, h.Rule) }

// Waiver returns the entry of waived-rules that waives this hazard and no other.
func (h Hazard) Waiver() string {
	if h.Object == "" {
		return h.Rule
	}
	return h.Rule + ":" + h.Object
}

// A rule is one row of the table. Exactly one of state and change is set.
type rule struct {
	name string
	// The state function lists the hazards of one CIB.
	state func(c *config) []Hazard
	// The change function lists the hazards that only a comparison with the previous CIB shows.
	change func(c *change) []Hazard
	// The atUse flag marks a state that is harmless as an intermediate step, such as a device that still lacks its
	// fencing level. Such a state is never refused. [Find] lists it, so that it is not used.
	atUse bool
	// The reads function reports whether the rule depends on an element. [Check] skips the rule for a write that touches no
	// such element, so that the write's cost does not grow with the configuration. If it is nil, the rule always runs.
	reads func(e *etree.Element) bool
}

// table returns all rules.
func table() []rule {
	return slices.Concat(resourceRules(), fencingRules(), commitRules(), maskRules(), secretRules(), quorumRules())
}

// Names returns the names of all rules.
func Names() []string {
	var names []string
	for _, r := range table() {
		names = append(names, r.name)
	}
	return names
}

// A Write is a change that a client has requested.
type Write struct {
	// Before and After are the whole CIB without and with the change. They are not modified.
	Before, After *etree.Element
	Now           time.Time
	// Client is the name of the requesting program.
	Client string
	// ByAgent is set if a resource agent makes the change.
	ByAgent bool
	// Forced is set if the administrator has used --force. It lifts only the rule [Quorum].
	Forced bool
	// Isolated is the reason why a later merge could discard a change that is made on this node, or "".
	Isolated string
}

// A change is a [Write] together with both CIBs in the form that the rules read.
type change struct {
	Write
	before, after *config
	// These are the results of [touchedBy].
	oldElements, newElements []*etree.Element
}

// Check returns the hazards that a write introduces and that are not waived.
func Check(w Write) []Hazard {
	if document.Equal(document.Child(w.Before, "configuration"), document.Child(w.After, "configuration")) {
		return nil
	}
	c := &change{Write: w, before: newConfig(w.Before, w.Now), after: newConfig(w.After, w.Now)}
	c.oldElements, c.newElements = touchedBy(w)
	var all []Hazard
	for _, r := range table() {
		switch {
		case !c.concerns(r):
		case r.change != nil:
			// A waiver that is in force also covers a write that replaces the whole configuration, and so removes the waiver.
			all = append(all, c.before.unwaived(r, c.after.unwaived(r, r.change(c)))...)
		case !r.atUse:
			all = append(all, c.introduced(r)...)
		}
	}
	return all
}

// introduced returns the hazards of a state rule that the CIB did not have before the change.
func (c *change) introduced(r rule) []Hazard {
	found := c.after.unwaived(r, r.state(c.after))
	if len(found) == 0 {
		return nil
	}
	had := map[string]bool{}
	for _, h := range r.state(c.before) {
		had[h.Object] = true
	}
	return slices.DeleteFunc(found, func(h Hazard) bool { return had[h.Object] })
}

// Find returns the hazards that a CIB has and does not waive.
func Find(root *etree.Element, now time.Time) []Hazard {
	c := newConfig(root, now)
	var all []Hazard
	for _, r := range table() {
		if r.state != nil {
			all = append(all, c.unwaived(r, r.state(c))...)
		}
	}
	return all
}

// unwaived sets the rule's name in each of its hazards, and removes those that the CIB waives.
func (c *config) unwaived(r rule, found []Hazard) []Hazard {
	for i := range found {
		found[i].Rule = r.name
	}
	return slices.DeleteFunc(found, func(h Hazard) bool {
		return slices.Contains(c.waivers, h.Rule) || slices.Contains(c.waivers, h.Waiver())
	})
}

// maxListed limits the number of hazards in a refusal.
const maxListed = 10

// Refusal returns the message with which a write is refused for one or more hazards.
func Refusal(found []Hazard) string {
	var b strings.Builder
	b.WriteString("Change is refused because it is unsafe")
	var waivers []string
	for _, h := range found[:min(len(found), maxListed)] {
		b.WriteString("\n  " + h.String())
		waivers = append(waivers, h.Waiver())
	}
	if len(found) > maxListed {
		fmt.Fprintf(&b, "\n  and %d more", len(found)-maxListed)
	}
	fmt.Fprintf(&b, "\n  To accept the risk, add %q to the cluster option %s", strings.Join(slices.Compact(waivers), " "), WaiverOption)
	return b.String()
}
