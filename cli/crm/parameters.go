// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
)

// generalParameters are accepted for every agent, even if its metadata does not list them.
var generalParameters = []string{"trace_ra", "trace_dir", "trace_file", "OCF_CHECK_LEVEL"}

// checkAgents checks the objects with the given IDs against their agents' metadata.
func (sh *shell) checkAgents(ctx context.Context, conf *config.Config, ids []string) findings {
	var f findings
	if sh.prefs.Get("check-frequency") == "never" {
		return f
	}
	for _, id := range ids {
		o, ok := conf.Find(id)
		if !ok {
			continue
		}
		wrong, doubts := sh.checkAgainstAgent(ctx, conf, o)
		for _, err := range wrong {
			f.errors = append(f.errors, err.Error())
		}
		f.warnings = append(f.warnings, doubts...)
	}
	if sh.prefs.Get("check-mode") == "relaxed" {
		return findings{warnings: append(f.errors, f.warnings...)}
	}
	return f
}

// checkAgainstAgent checks a primitive or a template against its agent's metadata, and returns errors and
// warnings.
func (sh *shell) checkAgainstAgent(ctx context.Context, conf *config.Config, o grammar.Object) (wrong []error, doubts []string) {
	a, ok := agentOf(conf, o.Element)
	if !ok || !isPrimitive(o) && o.Kind.Name != "rsc_template" {
		return nil, nil
	}
	m := sh.cachedAgents().metadataOf(ctx, a)
	switch {
	case m != nil:
		wrong, doubts = checkValues(o, m, a.Class == "stonith")
		missing := checkRequired(conf, o, m)
		if len(missing) > 0 && isForeignSBDAgent(a) {
			missing = append(missing, errors.New(sbdHint))
		}
		return append(wrong, missing...), slices.Concat(doubts, checkTimeouts(o, m), checkUnique(conf, o, m))
	case inUse(conf.Base(), a), // the agent may exist only on other nodes, or in a container image
		o.Element.Parent().Tag == "bundle" && options.Unsupported(a.Class, a.Provider, a.Type) == "":
		return nil, []string{fmt.Sprintf("%s: cannot check the parameters, "+
			"because the agent %s is not on this node", o.ID, agentName(a))}
	}
	return []error{sh.noAgent(ctx, a)}, nil
}

func (sh *shell) noAgent(ctx context.Context, a lrmd.Agent) error {
	if why := options.Unsupported(a.Class, a.Provider, a.Type); why != "" {
		return wordErrorf(a.Type, "%s", why)
	}
	if isForeignSBDAgent(a) {
		return wordErrorf(a.Type, "%s: got no meta-data, does this RA exist? %s", agentName(a), sbdHint)
	}
	return wordErrorf(a.Type, "%s: got no meta-data, does this RA exist?%s", agentName(a), sh.suggestAgent(ctx, a))
}

const sbdHint = "For SBD, use stonith:fence_quorate_sbd, which is included and takes its disks from SBD_DEVICE"

// isForeignSBDAgent reports whether an agent is one of those that fence through the sbd package.
func isForeignSBDAgent(a lrmd.Agent) bool {
	return a.Class == "stonith" && (a.Type == "external/sbd" || a.Type == "fence_sbd")
}

func inUse(root *etree.Element, a lrmd.Agent) bool {
	conf := config.View(root)
	return slices.ContainsFunc(conf.Objects(), func(o grammar.Object) bool {
		used, _ := agentOf(conf, o.Element)
		return used == a
	})
}

// checkValues returns errors for unknown parameter names and warnings for values of the wrong
// type. Wrong types are only warnings, because agents often accept more than their metadata
// says.
func checkValues(o grammar.Object, m *metadata.Agent, fences bool) (wrong []error, doubts []string) {
	names := parameterNames(m.Parameters)
	for set := range document.Children(o.Element, "instance_attributes") {
		for nv := range document.Children(set, "nvpair") {
			name := document.Get(nv, "name")
			_, device := options.Lookup(options.OfDevice, name)
			_, meta := options.Lookup(options.OfPrimitive, name)
			switch i := slices.Index(names, name); {
			case name == "" || fences && (device || strings.HasPrefix(name, "pcmk_")) || slices.Contains(generalParameters, name):
			case i < 0 && meta:
				wrong = append(wrong, wordErrorf(name, "%s: parameter %q is not known; it is a meta attribute, so put "+
					"it after the keyword meta", o.ID, name))
			case i < 0:
				wrong = append(wrong, wordErrorf(name, "%s: parameter %q is not known%s", o.ID, name, didYouMean(name, names)))
			case !ofType(m.Parameters[i].Type, document.Get(nv, "value")):
				doubts = append(doubts, fmt.Sprintf("%s: the value of %s is not a valid %s", o.ID, name, m.Parameters[i].Type))
			case m.Parameters[i].Deprecated:
				doubts = append(doubts, fmt.Sprintf("%s: parameter %s is deprecated", o.ID, name))
			}
		}
	}
	return wrong, doubts
}

func ofType(typ, text string) bool {
	ok := true
	switch typ {
	case "integer":
		_, ok = value.Int(text)
	case "boolean":
		_, ok = value.Bool(text)
	}
	return ok || text == "" || text == "lrm://" // lrm:// marks a secret that is stored outside the CIB
}

// checkUnique returns a warning if a resource looks like a duplicate of another resource. An agent's metadata can
// mark parameters as unique, for example an IP address. Two resources are duplicates if they use the same agent
// and have the same values for all of the agent's unique parameters.
func checkUnique(conf *config.Config, o grammar.Object, m *metadata.Agent) []string {
	identity := func(e *etree.Element) map[string]string {
		out := map[string]string{}
		for nv := range document.Children(document.Child(e, "instance_attributes"), "nvpair") {
			name := document.Get(nv, "name")
			if slices.ContainsFunc(m.Parameters, func(p metadata.Parameter) bool { return p.Unique && p.Name == name }) {
				out[name] = document.Get(nv, "value")
			}
		}
		return out
	}
	own := identity(o.Element)
	if len(own) == 0 {
		return nil
	}
	agent, _ := agentOf(conf, o.Element)
	for other := range document.All(document.Section(conf.Root(), "resources"), "primitive") {
		if a, _ := agentOf(conf, other); other != o.Element && a == agent && maps.Equal(own, identity(other)) {
			return []string{fmt.Sprintf("%s has the same %s as %s; the agent cannot tell the two resources apart",
				o.ID, strings.Join(slices.Sorted(maps.Keys(own)), ", "), document.ID(other))}
		}
	}
	return nil
}

// checkRequired returns an error for each required parameter that is missing. Some fence agents list a required
// parameter twice, under a deprecated name and under a current name, and accept either name. checkRequired treats
// two such names as the same parameter if the metadata gives them identical descriptions.
func checkRequired(conf *config.Config, o grammar.Object, m *metadata.Agent) []error {
	given, foreign := parametersOf(conf, o.Element)
	if foreign || !isPrimitive(o) {
		return nil
	}
	var wrong []error
	for _, p := range m.Parameters {
		byOldName := func(q metadata.Parameter) bool { return q.Deprecated && given[q.Name] && q.Short == p.Short }
		if p.Required && !p.Deprecated && !given[p.Name] && !slices.ContainsFunc(m.Parameters, byOldName) {
			wrong = append(wrong, fmt.Errorf("%s: required parameter %q not defined", o.ID, p.Name))
		}
	}
	return wrong
}

// parametersOf returns the names of a resource's parameters. The result includes the parameters that the resource
// inherits from its template and from its parent resources. It does not include parameters that the resource gets
// through an id-ref. If the resource has such an id-ref, the second result is true, and the list of names might be
// incomplete.
func parametersOf(conf *config.Config, e *etree.Element) (given map[string]bool, foreign bool) {
	given = map[string]bool{}
	from := []*etree.Element{e}
	if o, ok := conf.Find(document.Get(e, "template")); ok {
		from = append(from, o.Element)
	}
	for above := e.Parent(); grammar.IsResource(above); above = above.Parent() {
		from = append(from, above)
	}
	for _, e := range from {
		for set := range document.Children(e, "instance_attributes") {
			foreign = foreign || document.Get(set, "id-ref") != ""
			for nv := range document.Children(set, "nvpair") {
				foreign = foreign || document.Get(nv, "id-ref") != ""
				given[document.Get(nv, "name")] = true
			}
		}
	}
	return given, foreign
}
