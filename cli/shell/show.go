// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
)

// glob reports whether name matches a shell pattern.
func glob(pattern, name string) bool {
	ok, err := path.Match(pattern, name)
	return ok && err == nil
}

// A selection is the set of objects selected by arguments such as type:primitive.
type selection struct {
	objects []grammar.Object
	hide    func(string) bool
	xml     bool
	all     bool // no selector was given, so all objects are selected
}

// parseSelection parses the arguments of show, save, edit and filter.
func (sh *shell) parseSelection(args []string) (selection, error) {
	conf := sh.session.conf
	c := selection{}
	if len(args) > 0 && args[0] == "xml" {
		c.xml, args = true, args[1:]
	}
	var patterns []string
	objects := conf.Objects()
	var chosen map[*etree.Element]bool
	both := false
	for _, w := range args {
		if p, ok := strings.CutPrefix(w, "obscure:"); ok {
			patterns = append(patterns, p)
			continue
		}
		if w == "and" || w == "or" {
			both = w == "and"
			continue
		}
		found, err := sh.match(objects, w)
		if err != nil {
			return c, err
		}
		if chosen == nil {
			chosen, both = found, false
		}
		for _, o := range objects {
			if both {
				chosen[o.Element] = chosen[o.Element] && found[o.Element]
			} else {
				chosen[o.Element] = chosen[o.Element] || found[o.Element]
			}
		}
		both = false
	}
	c.all = chosen == nil
	c.objects = slices.DeleteFunc(objects, func(o grammar.Object) bool { return !c.all && !chosen[o.Element] })
	if sh.prefs.Get("sort-elements") == "yes" {
		config.Sort(c.objects)
	} else {
		slices.SortStableFunc(c.objects, func(a, b grammar.Object) int { return cmp.Compare(a.Kind.Rank, b.Kind.Rank) })
	}
	c.hide = func(name string) bool {
		return sh.isHidden(name) || slices.ContainsFunc(patterns, func(p string) bool { return glob(p, name) })
	}
	return c, nil
}

// match returns the objects that one selector matches.
func (sh *shell) match(objects []grammar.Object, word string) (map[*etree.Element]bool, error) {
	conf := sh.session.conf
	fits := func(o grammar.Object) bool { return o.ID == word }
	must := false
	how, what, ok := strings.Cut(word, ":")
	switch {
	case word == "changed":
		fits = sh.changedFilter()
	case ok && how == "type":
		kind, known := grammar.Lookup(what)
		fits = func(o grammar.Object) bool { return known && o.Kind == kind }
	case ok && how == "tag":
		tag, found := conf.Find(what)
		if !found || tag.Kind.Name != "tag" {
			return nil, fmt.Errorf("tag %s does not exist", what)
		}
		fits = func(o grammar.Object) bool { return document.ChildWith(tag.Element, "obj_ref", "id", o.ID) != nil }
	case ok && how == "related":
		fits = func(o grammar.Object) bool { return isRelated(o, what) }
	case strings.ContainsAny(word, "*?["):
		fits = func(o grammar.Object) bool { return glob(word, o.ID) }
	default:
		if o, found := conf.Find(word); found {
			fits = func(x grammar.Object) bool { return x.Element == o.Element }
		}
		must = true
	}
	out := map[*etree.Element]bool{}
	for _, o := range objects {
		if fits(o) {
			out[o.Element] = true
		}
	}
	if must && len(out) == 0 {
		return nil, conf.Missing(word)
	}
	return out, nil
}

// changedFilter returns a predicate that reports whether an object has uncommitted changes.
func (sh *shell) changedFilter() func(grammar.Object) bool {
	conf := sh.session.conf
	before := config.View(conf.Base())
	return func(o grammar.Object) bool {
		old, ok := before.Find(o.ID)
		return !ok || !document.Equal(old.Element, o.Element)
	}
}

// isRelated reports whether a name matches an object. The name may be the
// object's ID, its agent type, or an ID that the object refers to.
func isRelated(o grammar.Object, what string) bool {
	if o.ID == what {
		return true
	}
	if document.Get(o.Element, "type") == what && o.Kind.Name != "node" {
		return true
	}
	return slices.ContainsFunc(grammar.Mentions(o), func(id string) bool { return id == what })
}

func show(ctx context.Context, sh *shell, args []string) error {
	if sh.interactive && !sh.hasPendingChanges() {
		_ = sh.rebaseSession(ctx) // if the cluster is unreachable, show the session's possibly outdated copy
	}
	args, asJSON := takeWord(args, "--json")
	c, err := sh.parseSelection(args)
	switch {
	case err != nil:
		return err
	case asJSON && c.xml:
		return errors.New("configure.show: expected either xml or --json")
	case asJSON:
		return sh.printSelectionJSON(c)
	}
	sh.printPaged(ctx, sh.formatSelection(c, grammar.Style{Hide: c.hide, Paint: sh.highlighter()}))
	return nil
}

// formatSelection formats the selected objects as text or as XML.
func (sh *shell) formatSelection(c selection, style grammar.Style) string {
	if !c.xml {
		return sh.session.conf.Text(c.objects, style)
	}
	root := sh.session.conf.Document(c.objects, c.all)
	style.OneLine = false
	return "<?xml version=\"1.0\" ?>\n" + grammar.XML(grammar.Shown(root, nil), style)
}

func save(_ context.Context, sh *shell, args []string) error {
	if len(args) == 0 || len(args) == 1 && args[0] == "xml" {
		return errors.New("configure.save: expected a file: save [xml] [ID…] FILE")
	}
	file := args[len(args)-1]
	c, err := sh.parseSelection(args[:len(args)-1])
	if err != nil {
		return fmt.Errorf("%w (the file comes last: save [xml] [ID…] FILE)", err)
	}
	return sh.writeOut(file, sh.formatSelection(c, grammar.Style{IDs: true}))
}

func showDiff(ctx context.Context, sh *shell, _ []string) error {
	sh.printPaged(ctx, strings.Join(append(sh.session.conf.Diff(sh.isHidden), ""), "\n"))
	return nil
}

// drawTimeout limits how long Graphviz may run.
const drawTimeout = 2 * time.Minute

func drawGraph(ctx context.Context, sh *shell, args []string) error {
	text := sh.session.conf.Dot()
	if format := argument(args, 2); format != "" {
		ctx, cancel := context.WithTimeout(ctx, drawTimeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, "dot", "-T"+format) //nolint:gosec // one argument, no shell
		cmd.Stdin, cmd.Stderr = strings.NewReader(text), sh.io.Stderr
		picture, err := cmd.Output()
		if err != nil {
			return fmt.Errorf("configure.graph: %w; rendering an image requires the dot program from the graphviz "+
				"package", err)
		}
		text = string(picture)
	}
	return sh.writeOut(cmp.Or(argument(args, 1), "-"), text)
}

// writeOut writes text to a file, or to standard output if file is "-".
func (sh *shell) writeOut(file, text string) error {
	if file == "-" || file == "/dev/stdout" {
		sh.io.Printf("%s", text)
		return nil
	}
	return writeFile(file, text)
}
