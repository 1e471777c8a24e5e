// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/lrmd"
)

var (
	clauseWords = []string{"params", "meta", "utilization", "op"}
	scoreWords  = []string{"inf:", "-inf:", "100:", "0:"}
	roleWords   = []string{"Started", "Promoted", "Unpromoted"}
	actionWords = []string{"start", "stop", "promote", "demote"}
	ruleWords   = []string{"#uname", "#kind", "defined", "not_defined", "date", "eq", "ne", "lt", "gt", "lte", "gte", "and", "or"}
)

// completeDefinition completes a word in the definition of an object. It does not offer a word that is already in the
// current clause.
func (sh *shell) completeDefinition(ctx context.Context, kind string, args []string, begun string) []string {
	clause, used := "", args
	for i, w := range args {
		if i > 0 && (slices.Contains(clauseWords, w) || w == "rule" || w == "and" || w == "or") {
			clause, used = w, args[i+1:]
		}
	}
	var found []string
	optionKinds := map[string]options.Kind{
		"property":     options.OfCluster,
		"rsc_defaults": options.OfPrimitive,
		"op_defaults":  options.OfOperation,
	}
	switch of, ok := optionKinds[kind]; {
	case ok:
		found = optionWords(of, begun)
	case kind == "primitive" || kind == "rsc_template":
		found = sh.completePrimitive(ctx, args, clause, used, begun)
	case clause == "meta":
		found = append(optionWords(options.OfCollection, begun), optionWords(options.OfPrimitive, begun)...)
	case clause == "":
		found = sh.completeDefinitionHead(ctx, kind, len(args), begun)
	case kind == "location":
		found = slices.Concat(ruleWords, scoreWords, sh.ids(ctx, isNode))
	}
	return filterByPrefix(found, begun, used)
}

// completeDefinitionHead lists the completions for word n in the head of an object's definition. The head consists
// of the words that precede the first clause (params, meta, op and so on). An example of a head is "primitive web
// apache".
func (sh *shell) completeDefinitionHead(ctx context.Context, kind string, n int, begun string) []string {
	// The function pick selects the completions for word n. Its arguments are the lists of completions for word 0,
	// word 1 and so on. The last list also applies to all later words.
	pick := func(lists ...[]string) []string { return lists[min(n, len(lists)-1)] }
	resources := func(afterColon []string, more ...string) []string {
		if id, _, ok := strings.Cut(begun, ":"); ok {
			return wrapEach(id+":", afterColon, "")
		}
		return append(sh.ids(ctx, isTopLevelResource), more...)
	}
	switch kind {
	case "node":
		return pick(sh.ids(ctx, isNode), []string{"attributes", "utilization"})
	case "group":
		return pick(nil, sh.ids(ctx, isTopLevelPrimitive), append(sh.ids(ctx, isTopLevelPrimitive), "meta", "params"))
	case "clone", "ms":
		return pick(nil, sh.ids(ctx, isCloneable), []string{"meta", "params"})
	case "bundle":
		return pick(nil, []string{"docker", "podman"},
			append(sh.ids(ctx, isTopLevelPrimitive), "image=", "replicas=", "network", "storage", "primitive", "meta"))
	case "location":
		return pick(nil, resources(nil), append([]string{"rule"}, scoreWords...), sh.ids(ctx, isNode))
	case "colocation":
		return pick(nil, scoreWords, resources(roleWords))
	case "order":
		return pick(nil, []string{"Mandatory:", "Optional:", "Serialize:"}, resources(actionWords, "symmetrical="))
	case "rsc_ticket":
		return pick(nil, wrapEach("", sh.ticketWords(ctx), ":"), resources(roleWords, "loss-policy="))
	case grammar.FencingTopology:
		devices := sh.ids(ctx, func(o grammar.Object) bool { return document.Get(o.Element, "class") == "stonith" })
		return append(devices, wrapEach("", sh.ids(ctx, isNode), ":")...)
	case "tag":
		return pick(nil, sh.ids(ctx, everyObject))
	case "role":
		return pick(nil, []string{"read", "write", "deny", "xpath:", "ref:", "type:"})
	case "acl_target", "acl_group":
		return pick(nil, sh.ids(ctx, ofKind("role")))
	case "alert":
		return pick(nil, fileWords(begun), []string{"attributes", "meta", "select", "to"})
	}
	return nil
}

func wrapEach(before string, list []string, behind string) []string {
	var out []string
	for _, w := range list {
		out = append(out, before+w+behind)
	}
	return out
}

// completePrimitive lists the completions for the next word in a clause of a primitive. The
// argument clauseArgs holds the words already typed in that clause.
func (sh *shell) completePrimitive(ctx context.Context, args []string, clause string, clauseArgs []string, begun string) []string {
	switch {
	case len(args) == 0:
		return nil
	case len(args) == 1:
		return sh.completeAgent(ctx, begun)
	case clause == "meta":
		return append(optionWords(options.OfPrimitive, begun), clauseWords...)
	case clause == "utilization":
		return clauseWords
	}
	m := sh.metadataByName(ctx, args[1])
	if clause != "op" {
		out := append(completeAssignments(m.Parameters, begun), clauseWords...)
		if strings.HasPrefix(args[1], "stonith:") {
			out = append(out, optionWords(options.OfDevice, begun)...)
		}
		return out
	}
	var out []string
	for _, a := range m.Actions {
		if len(clauseArgs) == 0 && slices.Contains(operationNames, a.Name) {
			out = append(out, a.Name)
		} else if a.Name == argument(clauseArgs, 0) {
			out = append(out, advisedAttributes(a)...)
		}
	}
	if len(clauseArgs) == 0 {
		return out
	}
	return slices.Concat(out, clauseWords, filterByPrefix(optionWords(options.OfOperation, begun), begun, out))
}

// metadataByName returns the metadata of the named agent. The name may also be @ID, which stands
// for the agent of the template or primitive with that ID. An unknown agent has empty metadata.
func (sh *shell) metadataByName(ctx context.Context, name string) *metadata.Agent {
	var a lrmd.Agent
	if id, ok := strings.CutPrefix(name, "@"); ok {
		conf := sh.configuration(ctx)
		if o, ok := conf.Find(id); ok {
			a, _ = agentOf(conf, o.Element)
		}
	} else {
		a = sh.resolveAgent(ctx, name)
	}
	return cmp.Or(sh.cachedAgents().metadataOf(ctx, a), &metadata.Agent{})
}

func optionWords(kind options.Kind, begun string) []string {
	return completeAssignments(asParameters(options.Of(kind)), begun)
}

// completeAssignments lists the completions for a NAME=VALUE argument. It returns two entries for each parameter.
// One entry is the plain "NAME=", which the shell inserts into the line. The other entry adds a description, and
// is only for display. If the user has begun to type a boolean or enumerated value, the result also includes the
// possible values.
func completeAssignments(list []metadata.Parameter, begun string) []string {
	var out []string
	name, val, _ := strings.Cut(begun, "=")
	for _, p := range list {
		what := typeAndDefault(p)
		if p.Required {
			what += ", required"
		}
		out = append(out, p.Name+"=", p.Name+"= ("+what+") "+strings.Join(strings.Fields(p.Short), " "))
		if values := strings.Replace(p.Type, "boolean", "true|false", 1); p.Name == name &&
			val != "" && strings.Contains(values, "|") {
			out = append(out, wrapEach(name+"=", strings.Split(values, "|"), "")...)
		}
	}
	return out
}
