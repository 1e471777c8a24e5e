// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/cib/advice"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/lrmd"
)

// machine returns the checker's view of this machine's agents and files.
func (sh *shell) machine(ctx context.Context) check.Machine {
	m := check.NewMachine(ctx, sh.cachedAgents().classes(), os.Stat)
	m.Describe = func(a lrmd.Agent) *metadata.Agent { return sh.cachedAgents().metadataOf(ctx, a) }
	return m
}

func (sh *shell) noAgent(ctx context.Context, a lrmd.Agent) error {
	return wordErrorf(a.Type, "%s", sh.machine(ctx).Missing(a))
}

// check runs one of the checker's functions on a changed configuration, with the user's options. The
// line of a finding is the line of the loaded text that defined the finding's object.
func (sh *shell) check(ctx context.Context, conf *config.Config, run func(check.Input) []check.Finding) []check.Finding {
	in := check.Input{CIB: conf.Root(), Before: conf.Base(), Now: time.Now(), Machine: sh.machine(ctx)}
	if sh.prefs.Get("check-frequency") == "never" {
		in.Machine.Describe = nil
	}
	found := run(in)
	for i, f := range found {
		if f.Object != "" {
			found[i].Line = conf.LineOf(f.Object)
		}
		if f.Kind == check.Agent && sh.prefs.Get("check-mode") == "relaxed" {
			found[i].Severity = check.Warning
		}
	}
	return found
}

// findingTexts returns the printable texts of the findings that have the given severity.
func findingTexts(found []check.Finding, severity check.Severity) []string {
	var texts []string
	for _, f := range found {
		if f.Severity == severity {
			texts = append(texts, advice.Hint{Line: f.Line, Text: quote.Line(f.Text)}.String())
		}
	}
	return texts
}

func joinAsError(list []string) error {
	if len(list) == 0 {
		return nil
	}
	return errors.New(strings.Join(list, "\n"))
}

// checkStructure checks the session's configuration against the schema.
func checkStructure(_ context.Context, sh *shell, _ []string) error {
	return joinAsError(findingTexts(check.Structure(sh.session.conf.Root()), check.Error))
}

func verify(ctx context.Context, sh *shell, _ []string) error {
	found := sh.check(ctx, sh.session.conf, check.All)
	for _, text := range findingTexts(found, check.Warning) {
		sh.warn("%s", text)
	}
	return joinAsError(findingTexts(found, check.Error))
}

// checkNewObject checks an object that the user has just typed, and warns about errors that would make
// a commit fail.
func (sh *shell) checkNewObject(ctx context.Context, list []string) {
	conf := sh.session.conf
	o, ok := conf.Find(argument(list, 1))
	if !ok || !sh.interactive || sh.prefs.Get("check-frequency") != "always" {
		return
	}
	for _, f := range check.Resource(check.Input{CIB: conf.Root(), Before: conf.Base(), Machine: sh.machine(ctx)}, o.ID) {
		if f.Severity == check.Error {
			sh.warn("%s", underlineBadWord(wordErrorf(f.Word, "%s", quote.Line(f.Text)), list))
		}
	}
	for _, id := range grammar.Mentions(o) {
		if _, ok := conf.Find(id); !ok {
			sh.warn("%s", underlineBadWord(conf.Missing(id), list))
		}
	}
}
