// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cli/shell/prefs"
	"github.com/quorate/quorate/cli/shell/synopsis"
	"github.com/quorate/quorate/pengine/status"
)

// completionTimeout limits how long one completion may wait for the cluster and for agents.
const completionTimeout = 3 * time.Second

// splitPartialLine splits a line into its complete words and the partial word at its end.
func splitPartialLine(line string) (list []string, begun string) {
	at := strings.LastIndexAny(line, " \t") + 1
	list, err := words.Split(line[:at])
	if err != nil {
		list = strings.Fields(line[:at])
	}
	return list, line[at:]
}

// complete returns the tab completions for the last word of a line. Some entries include a
// description, as in "ip= (string) The address". The shell shows those entries when the user presses
// Tab twice.
func (sh *shell) complete(ctx context.Context, line string) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	list, begun := splitPartialLine(line)
	there, c, args, err := sh.findCommand(list)
	var names []string
	if c != nil && (c.name == "help" || c.name == "cd") {
		if c.name == "help" && len(args) == 0 {
			names = topicNames()
		}
		if there, c, _, err = there.findCommand(args); c != nil {
			return nil
		}
	}
	switch {
	case err != nil:
		return nil
	case c != nil && there.currentLevel().name == "configure" && isKind(c.name):
		return there.completeDefinition(ctx, c.name, args, begun)
	case c != nil:
		return filterByPrefix(there.completeArgument(ctx, c, args, begun), begun, args)
	}
	for _, c := range slices.Concat(there.currentLevel().advertised(), globalCommands()) {
		if c.level != nil || !slices.Contains(list, "cd") {
			names = append(names, c.name)
		}
		// Offer the command's aliases only if the typed text is not a prefix of the command's main name.
		if !strings.HasPrefix(c.name, begun) {
			names = append(names, c.aliases...)
		}
	}
	return filterByPrefix(names, begun, nil)
}

func isKind(name string) bool {
	_, ok := grammar.Lookup(name)
	return ok
}

// filterByPrefix returns the candidates that start with the partial word that the user has typed. The result is
// sorted, and omits candidates that are already on the command line.
func filterByPrefix(list []string, begun string, used []string) []string {
	var out []string
	for _, w := range list {
		name, _, assigns := strings.Cut(w, "=")
		again := slices.Contains(used, w) || assigns && slices.ContainsFunc(used, func(u string) bool {
			return strings.HasPrefix(u, name+"=")
		})
		if w != "" && strings.HasPrefix(w, begun) && !again {
			out = append(out, w)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// The configuration method returns the configuration that the shell is working on, for reading only. If the CIB
// cannot be read, the returned configuration is empty.
func (sh *shell) configuration(ctx context.Context) *config.Config {
	if sh.session != nil {
		return sh.session.conf
	}
	root, err := sh.loadCIB(ctx)
	if err != nil {
		root = document.Empty("")
	}
	return config.View(trial.Without(root))
}

// An objectFilter selects the objects to offer as completions.
type objectFilter func(o grammar.Object) bool

func everyObject(grammar.Object) bool   { return true }
func isResource(o grammar.Object) bool  { return grammar.IsResource(o.Element) }
func isNode(o grammar.Object) bool      { return o.Kind.Name == "node" }
func isPrimitive(o grammar.Object) bool { return o.Kind.Name == "primitive" }
func isTopLevelResource(o grammar.Object) bool {
	return isResource(o) && o.Element.Parent().Tag == "resources"
}
func isTopLevelPrimitive(o grammar.Object) bool { return isPrimitive(o) && isTopLevelResource(o) }
func isCloneable(o grammar.Object) bool {
	return isTopLevelResource(o) && (isPrimitive(o) || o.Kind.Name == "group")
}

func (sh *shell) ids(ctx context.Context, fits objectFilter) []string {
	var out []string
	for _, o := range sh.configuration(ctx).Objects() {
		switch {
		case !fits(o):
		case isNode(o):
			out = append(out, document.Get(o.Element, "uname"))
		default:
			out = append(out, o.ID)
		}
	}
	return out
}

func ofKind(name string) objectFilter {
	return func(o grammar.Object) bool { return o.Kind.Name == name }
}

// completeArgument lists the candidates for a command's next argument, based on the
// command's usage line.
func (sh *shell) completeArgument(ctx context.Context, c *command, args []string, begun string) []string {
	var out []string
	for _, term := range synopsis.Next(c.usage, args) {
		if !synopsis.IsPlaceholder(term) {
			out = append(out, term)
			continue
		}
		prefix := ""
		// A term may consist of a literal prefix and a placeholder, as in type:KIND.
		if head, tail, ok := strings.Cut(term, ":"); ok && !synopsis.IsPlaceholder(head) {
			prefix, term = head+":", tail
			if !strings.HasPrefix(begun, prefix) {
				out = append(out, prefix)
				continue
			}
		}
		for _, w := range sh.placeholderValues(ctx, c.name, term, args, begun) {
			out = append(out, prefix+w)
		}
	}
	return out
}

// placeholderValues lists the possible values of a placeholder in a command's usage line.
func (sh *shell) placeholderValues(ctx context.Context, command, term string, args []string, begun string) []string {
	switch term {
	case "RESOURCE":
		return sh.completeResource(ctx, command)
	case "OBJECT":
		return sh.ids(ctx, everyObject)
	case "PRIMITIVE", "NODE", "GROUP", "TAG":
		return sh.ids(ctx, ofKind(strings.ToLower(term)))
	case "RESOURCE[:ROLE]":
		return sh.ids(ctx, isPrimitive)
	case "ID.[OPERATION.[INTERVAL.]]NAME":
		return sh.configuration(ctx).Paths()
	case "KIND":
		return grammar.Names()
	case "SHADOW":
		return sh.shadows()
	case "TICKET":
		return sh.ticketWords(ctx)
	case "OPTION":
		return prefs.Names()
	case "OPERATION":
		return operationNames
	case "EXIT":
		return exitNames
	case "PROPERTY":
		return parameterNames(asParameters(options.Of(options.OfCluster)))
	case "FILE", "DIR":
		return fileWords(begun)
	case "CLASS":
		return sh.cachedAgents().classes().Names(ctx)
	case "PROVIDER":
		found, _ := sh.cachedAgents().classes().Providers(ctx, "")
		return found
	case "TYPE", "[CLASS:[PROVIDER:]]TYPE":
		return sh.completeAgent(ctx, begun)
	case "NAME", "NAME=VALUE":
		return sh.completeAttributeName(ctx, command, argument(args, 0), begun)
	}
	return nil
}

// completeAttributeName lists the parameter or meta attribute names that a command accepts for a resource or an
// agent.
func (sh *shell) completeAttributeName(ctx context.Context, command, owner, begun string) []string {
	switch command {
	case "validate":
		return completeAssignments(sh.metadataByName(ctx, owner).Parameters, begun)
	case "param", "secret":
		return parameterNames(sh.metadataByName(ctx, "@"+owner).Parameters)
	case "meta":
		return parameterNames(asParameters(options.Of(options.OfPrimitive)))
	}
	return nil
}

func parameterNames(list []metadata.Parameter) []string {
	var out []string
	for _, p := range list {
		out = append(out, p.Name)
	}
	return out
}

// completeResource lists the resource IDs to offer as a command's argument. It omits the resources on which the
// command would have no effect. For "start", it omits the resources that are already enabled and running. For
// "stop", it omits the resources that are already disabled.
func (sh *shell) completeResource(ctx context.Context, command string) []string {
	ids := sh.ids(ctx, isResource)
	if command != "start" && command != "stop" {
		return ids
	}
	c, err := sh.loadCluster(ctx, true)
	if err != nil {
		return ids
	}
	return slices.DeleteFunc(ids, func(id string) bool {
		r := c.FindResource(id, status.MatchBasename)
		return r != nil && (command == "start" && r.Active(true) && !r.Disabled() || command == "stop" && r.Disabled())
	})
}

func (sh *shell) ticketWords(ctx context.Context) []string {
	var out []string
	root := sh.configuration(ctx).Root()
	for e := range document.All(root, "rsc_ticket") {
		out = append(out, document.Get(e, "ticket"))
	}
	for e := range document.All(root, "ticket_state") {
		out = append(out, document.ID(e))
	}
	return out
}

func fileWords(begun string) []string {
	dir, _ := filepath.Split(begun)
	entries, _ := os.ReadDir(cmp.Or(dir, "."))
	var out []string
	for _, e := range entries {
		name := dir + e.Name()
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			name += "/"
		}
		out = append(out, name)
	}
	return filterByPrefix(out, begun, nil)
}

// completeAgent lists the completions for an agent name. For an ocf:heartbeat agent, it offers just the type, such
// as "apache". Other agent names are completed one component at a time: first the class, then the provider, and
// then the type.
func (sh *shell) completeAgent(ctx context.Context, begun string) []string {
	table := sh.cachedAgents().classes()
	parts := strings.Split(begun, ":")
	var out []string
	add := func(prefix, suffix string, list []string, err error) {
		for _, w := range list {
			if err == nil {
				out = append(out, prefix+w+suffix)
			}
		}
	}
	switch {
	case len(parts) == 1:
		add("", ":", table.Names(ctx), nil)
		list, err := table.Agents(ctx, "ocf", "heartbeat")
		add("", "", list, err)
		for _, o := range sh.configuration(ctx).Objects() {
			if o.Kind.Name == "rsc_template" {
				out = append(out, "@"+o.ID)
			}
		}
	case parts[0] == "ocf" && len(parts) == 2:
		list, err := table.Providers(ctx, "")
		add("ocf:", ":", list, err)
	case parts[0] == "ocf":
		list, err := table.Agents(ctx, "ocf", parts[1])
		add("ocf:"+parts[1]+":", "", list, err)
	default:
		list, err := table.Agents(ctx, parts[0], "")
		add(parts[0]+":", "", list, err)
	}
	return out
}
