// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// generalParameters are accepted for every agent, even if its metadata does not list them.
var generalParameters = []string{"trace_ra", "trace_dir", "trace_file", "OCF_CHECK_LEVEL"}

// An agentCheck checks one primitive or template against its agent.
type agentCheck struct {
	*checker

	element  *etree.Element
	id       string
	agent    lrmd.Agent
	about    *metadata.Agent
	mismatch Severity // the severity of a definite mistake in this resource
}

func (c *checker) checkAgents() {
	if c.Machine.Describe == nil {
		return
	}
	missing := map[lrmd.Agent]string{}
	identities := map[lrmd.Agent]map[string][]string{}
	for _, e := range c.resources.list {
		r := agentCheck{checker: c, element: e, id: document.ID(e), agent: c.resources.agentOf(e), mismatch: Warning}
		if r.agent.Type == "" || !c.selected(r.id) {
			continue
		}
		// A mistake that has already been committed must not make later commits or "crm configure verify" fail.
		if c.Before != nil && !c.before.hasEqual(e) {
			r.mismatch = Error
		}
		if r.about = c.metadataOf(e); r.about == nil {
			r.reportMissingAgent(missing)
			continue
		}
		r.checkValues()
		r.checkRequired()
		r.checkTimeouts()
		r.checkUnique(identities)
	}
}

func (r agentCheck) report(s Severity, e *etree.Element, word, format string, args ...any) {
	r.addAt(e, Finding{Severity: s, Kind: Agent, Text: fmt.Sprintf(format, args...), Word: word})
}

// reportMissingAgent reports that the resource's agent is not installed. The map caches the description of each
// missing agent, because listing the similar agents can be slow.
func (r agentCheck) reportMissingAgent(texts map[lrmd.Agent]string) {
	a := r.agent
	if _, known := texts[a]; !known {
		texts[a] = ""
		if r.Machine.expects(a) {
			texts[a] = r.Machine.Missing(a)
		}
	}
	severity := r.mismatch
	// The agent may exist only on other nodes, or in a container image.
	if r.before.uses[a] || r.element.Parent().Tag == "bundle" && options.Unsupported(a.Class, a.Provider, a.Type) == "" {
		severity = Warning
	}
	if texts[a] != "" {
		r.report(severity, r.element, a.Type, "%s (needed by %s)", texts[a], r.id)
	}
}

// checkValues reports unknown parameter names and values of the wrong type. A wrong type is only a warning, because
// agents often accept more than their metadata says.
func (r agentCheck) checkValues() {
	var names []string
	for _, p := range r.about.Parameters {
		names = append(names, p.Name)
	}
	for set := range document.Children(r.element, "instance_attributes") {
		for nv := range document.Children(set, "nvpair") {
			name := document.Get(nv, "name")
			_, meta := options.Lookup(options.OfPrimitive, name)
			switch i := slices.Index(names, name); {
			case name == "" || r.agent.Class == "stonith" && strings.HasPrefix(name, "pcmk_") || slices.Contains(generalParameters, name):
			case i < 0 && meta:
				r.report(r.mismatch, nv, name, "%s", metaAmongParameters(r.id, name))
			case i < 0:
				r.report(r.mismatch, nv, name, "%s: parameter %q is not known%s", r.id, name, nearest.Hint(name, names))
			case !ofType(r.about.Parameters[i].Type, document.Get(nv, "value")):
				r.report(Warning, nv, "", "%s: the value of %s is not a valid %s", r.id, name, r.about.Parameters[i].Type)
			case r.about.Parameters[i].Deprecated:
				r.report(Warning, nv, "", "%s: parameter %s is deprecated", r.id, name)
			}
		}
	}
}

func metaAmongParameters(id, name string) string {
	return fmt.Sprintf("%s: parameter %q is not known; it is a meta attribute, so put it after the keyword meta", id, name)
}

func ofType(typ, text string) bool {
	ok := true
	switch typ {
	case "integer":
		_, ok = value.Int(text)
	case "boolean":
		_, ok = value.Bool(text)
	}
	return ok || text == "" || secret.IsPlaceholder(text)
}

// checkRequired reports each required parameter that is missing. Some fence agents list a required parameter twice,
// under a deprecated name and under a current name, and accept either name. Two such names count as the same
// parameter if the metadata gives them identical descriptions.
func (r agentCheck) checkRequired() {
	given, complete := r.parameterNames()
	if !complete || r.element.Tag != "primitive" {
		return
	}
	missing := false
	for _, p := range r.about.Parameters {
		byOldName := func(q metadata.Parameter) bool { return q.Deprecated && given[q.Name] && q.Short == p.Short }
		if p.Required && !p.Deprecated && !given[p.Name] && !slices.ContainsFunc(r.about.Parameters, byOldName) {
			r.report(r.mismatch, r.element, "", "%s: required parameter %q not defined", r.id, p.Name)
			missing = true
		}
	}
	if missing && isForeignSBDAgent(r.agent) {
		r.report(r.mismatch, r.element, "", "%s", sbdHint)
	}
}

// parameterNames returns the names of the resource's own and inherited parameters. The set is not complete if the
// resource gets parameters through an id-ref.
func (r agentCheck) parameterNames() (given map[string]bool, complete bool) {
	given, complete = map[string]bool{}, true
	for _, from := range append(r.resources.inherited(r.element), r.element) {
		sets := []*etree.Element{from}
		if from.Tag != "instance_attributes" {
			sets = slices.Collect(document.Children(from, "instance_attributes"))
		}
		for _, set := range sets {
			complete = complete && document.Get(set, "id-ref") == ""
			for nv := range document.Children(set, "nvpair") {
				complete = complete && document.Get(nv, "id-ref") == ""
				given[document.Get(nv, "name")] = true
			}
		}
	}
	return given, complete
}

// checkUnique warns if the resource looks like a duplicate of another resource. An agent's metadata can mark
// parameters as unique, for example an IP address. Two resources are duplicates if they use the same agent and have
// the same values for all of the agent's unique parameters. For each agent, the map caches the IDs of the primitives
// by those values.
func (r agentCheck) checkUnique(identities map[lrmd.Agent]map[string][]string) {
	own := r.uniqueParameters(r.element)
	if len(own) == 0 {
		return
	}
	if identities[r.agent] == nil {
		byValues := map[string][]string{}
		for _, e := range r.resources.list {
			if e.Tag == "primitive" && r.resources.agentOf(e) == r.agent {
				values := fmt.Sprintf("%q", r.uniqueParameters(e))
				byValues[values] = append(byValues[values], document.ID(e))
			}
		}
		identities[r.agent] = byValues
	}
	same := identities[r.agent][fmt.Sprintf("%q", own)]
	i := slices.IndexFunc(same, func(id string) bool { return id != r.id })
	if i < 0 {
		return
	}
	// Name the pair in document order, so that both resources yield the same finding.
	first, second := same[i], r.id
	if i > 0 {
		first, second = second, first
	}
	text := fmt.Sprintf("%s has the same %s as %s; the agent cannot tell the two resources apart",
		second, strings.Join(slices.Sorted(maps.Keys(own)), ", "), first)
	if !r.reported[text] {
		r.report(Warning, r.element, "", "%s", text)
	}
}

func (r agentCheck) uniqueParameters(e *etree.Element) map[string]string {
	values := map[string]string{}
	for nv := range document.Children(document.Child(e, "instance_attributes"), "nvpair") {
		name := document.Get(nv, "name")
		if slices.ContainsFunc(r.about.Parameters, func(p metadata.Parameter) bool { return p.Unique && p.Name == name }) {
			values[name] = document.Get(nv, "value")
		}
	}
	return values
}

// checkTimeouts warns of each timeout that is shorter than the agent advises.
func (r agentCheck) checkTimeouts() {
	for op := range document.All(r.element, "op") {
		want, ok := AdvisedTimeout(r.about, op)
		have, valid := value.Duration(document.Get(op, "timeout"))
		if ok && valid && have > 0 && have < want {
			r.report(Warning, op, "", "%s: timeout %s for %s is smaller than the advised %s",
				r.id, document.Get(op, "timeout"), document.Get(op, "name"), agents.Readable(want))
		}
	}
}

// AdvisedTimeout returns the timeout that an agent advises for an op element. The metadata may be nil.
func AdvisedTimeout(m *metadata.Agent, op *etree.Element) (time.Duration, bool) {
	if m == nil {
		return 0, false
	}
	role := status.ParseRole(document.Get(op, "role"))
	for _, a := range m.Actions {
		if a.Name == document.Get(op, "name") && status.ParseRole(a.Role) == role && a.Timeout > 0 {
			return a.Timeout, true
		}
	}
	return 0, false
}
