// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli/crm/forecast"
	"github.com/quorate/quorate/cli/simulate"
	"github.com/quorate/quorate/internal/lazy"
)

// findings holds the errors and warnings from checking a configuration.
type findings struct{ errors, warnings []string }

// The without method returns the errors and warnings that are in f but not in the argument.
func (f findings) without(other findings) findings {
	known := func(list []string) func(string) bool { return func(s string) bool { return slices.Contains(list, s) } }
	return findings{
		slices.DeleteFunc(f.errors, known(slices.Concat(other.errors, other.warnings))),
		slices.DeleteFunc(f.warnings, known(slices.Concat(other.errors, other.warnings))),
	}
}

// checkDocument checks a document against the schema, validates its options, and collects the scheduler's
// errors and warnings.
func checkDocument(root *etree.Element) findings {
	f := findings{errors: schemaErrors(root)}
	if f.errors != nil {
		return f
	}
	for _, p := range options.Problems(root, time.Now()) {
		if o, ok := options.Lookup(options.OfCluster, p.Name); ok && p.Place == "" && !o.Valid(p.Value) {
			f.errors = append(f.errors, p.Text)
		} else {
			f.warnings = append(f.warnings, p.Text)
		}
	}
	wrong, hints := simulate.Verify(forecast.Answered(root, time.Now()))
	for _, w := range wrong {
		switch {
		case strings.Contains(w, " is duplicate of "), strings.HasSuffix(w, " cannot be recurring"):
			// Report a duplicate operation only as a warning, and likewise an operation that has an interval but cannot
			// be recurring. The resource can still run without such an operation.
			f.warnings = append(f.warnings, w)
		case !slices.Contains(f.errors, w):
			f.errors = append(f.errors, w)
		}
	}
	f.warnings = append(f.warnings, hints...)
	return f
}

func schemaErrors(root *etree.Element) (list []string) {
	for _, fault := range schema.Validate(root, nil) {
		list = append(list, faultText(root, fault))
	}
	return list
}

// checkStructure checks the session's configuration against the schema.
func checkStructure(_ context.Context, sh *shell, _ []string) error {
	return joinAsError(schemaErrors(sh.session.conf.Root()))
}

var unknownID = lazy.Regexp(`references an unknown ID "([^"]*)"`)

// faultText describes a schema violation. The text names the invalid object and the invalid element
// inside it.
func faultText(root *etree.Element, f schema.Fault) string {
	steps := strings.Split(strings.TrimPrefix(f.Path, "/cib/configuration/"), "/")
	id, at := "", 0
	for i, step := range steps {
		tag, rest, ok := strings.Cut(step, "[@id='")
		if ok && (i == 1 || grammar.IsResource(document.New(tag))) {
			id, at = strings.TrimSuffix(rest, "']"), i
		}
	}
	if id == "" {
		return f.Path + ": " + f.Msg
	}
	if m := unknownID().FindStringSubmatch(f.Msg); m != nil {
		return fmt.Sprintf("%s refers to missing object %s%s", id, m[1],
			didYouMean(m[1], resourceIDs(document.Section(root, "resources"))))
	}
	if part := strings.Join(steps[at+1:], "/"); part != "" {
		id += ": " + part
	}
	return id + ": " + f.Msg
}

func joinAsError(list []string) error {
	if len(list) == 0 {
		return nil
	}
	return errors.New(strings.Join(list, "\n"))
}

func resourceIDs(resources *etree.Element) []string {
	var out []string
	if resources == nil {
		return nil
	}
	for _, tag := range []string{"primitive", "group", "clone", "master", "bundle"} {
		for e := range document.All(resources, tag) {
			out = append(out, document.ID(e))
		}
	}
	return out
}

// check returns the errors and warnings that the pending changes introduce. Problems that existed
// before are left out, so that they do not block the commit.
func (sh *shell) check(ctx context.Context, conf *config.Config) findings {
	ids := conf.ChangedIDs()
	f := checkDocument(conf.Root()).with(sh.checkAgents(ctx, conf, ids))
	if len(f.errors)+len(f.warnings) > 0 {
		f = f.without(checkDocument(conf.Base()).with(sh.checkAgents(ctx, config.View(conf.Base()), ids)))
	}
	return f
}

func (f findings) with(other findings) findings {
	return findings{slices.Concat(f.errors, other.errors), slices.Concat(f.warnings, other.warnings)}
}

func verify(ctx context.Context, sh *shell, _ []string) error {
	conf := sh.session.conf
	f := checkDocument(conf.Root()).with(sh.checkAgents(ctx, conf, conf.ChangedIDs()))
	// Also check the unchanged primitives against their agents' metadata, but report any errors as warnings. An
	// error in an unchanged primitive has already been committed. Such an error must not make "crm configure
	// verify" fail, because that would break existing scripts.
	old := sh.checkAgents(ctx, conf, sh.ids(ctx, isPrimitive)).without(f)
	for _, w := range slices.Concat(f.warnings, old.errors, old.warnings) {
		sh.warn("%s", w)
	}
	return joinAsError(f.errors)
}

// checkNewObject checks an object that the user has just typed, and warns about errors that would make
// a commit fail.
func (sh *shell) checkNewObject(ctx context.Context, list []string) {
	conf := sh.session.conf
	o, ok := conf.Find(argument(list, 1))
	if !ok || !sh.interactive || sh.prefs.Get("check-frequency") != "always" {
		return
	}
	wrong, _ := sh.checkAgainstAgent(ctx, conf, o)
	for _, id := range grammar.Mentions(o) {
		if _, ok := conf.Find(id); !ok {
			wrong = append(wrong, conf.Missing(id))
		}
	}
	for _, err := range wrong {
		sh.warn("%s", underlineBadWord(err, list))
	}
}
