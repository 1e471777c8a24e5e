// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/preview"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/crmd/survival"
	"github.com/quorate/quorate/pengine/status"
)

// printPreview prints what the cluster will do after a change.
func (sh *shell) printPreview(p preview.Preview) {
	if len(p.Actions) > 0 {
		sh.info("The cluster will then:\n  %s", strings.Join(p.Summary(), "\n  "))
	}
	warn := func(text string, ids []string) {
		if len(ids) > 0 {
			sh.warn("%s: %s", text, strings.Join(ids, " "))
		}
	}
	warn("These nodes will be fenced", p.Fenced)
	warn("These resources will run nowhere", p.Stopping)
	warn("These resources will have no promoted instance, unless their agent elects one", p.Unpromoted)
	warn("These resources will not be recovered if they fail", p.Unmanaged)
}

// previewChanges prints what the cluster will do after the changes in conf, and reports whether a running
// resource is affected.
func (sh *shell) previewChanges(conf *config.Config) (disturbs bool) {
	return sh.predict(conf).Disturbs
}

// predict prints and returns the preview of the changes in conf. A change that cannot be previewed counts as disturbing.
func (sh *shell) predict(conf *config.Config) preview.Preview {
	p, err := preview.Of(conf.Base(), conf.Root(), time.Now())
	if err != nil {
		sh.warn("cannot predict what the cluster will do: %s", err)
		return preview.Preview{Disturbs: true}
	}
	sh.printPreview(p)
	return p
}

// dryRun prints the difference, the findings and the preview of the changes in conf, and writes nothing. It
// returns an error if a commit would be refused.
func (sh *shell) dryRun(ctx context.Context, conf *config.Config, asJSON bool) (changed bool, err error) {
	r := &review{}
	run := func() error {
		_, err := sh.submit(ctx, conf, commitMode{dry: true, review: r})
		return err
	}
	if asJSON {
		err = sh.reportAsJSON(r, run)
	} else {
		err = run()
	}
	return r.changed, err
}

// A review records what a commit has found and done.
type review struct {
	changed, committed bool
	difference         []string
	findings           []check.Finding
	preview            preview.Preview
	regressions        []survival.Regression
}

// reportAsJSON runs a commit and then prints its review as JSON, even if the commit has failed. The commit's
// text goes to standard error.
func (sh *shell) reportAsJSON(r *review, commit func() error) error {
	original, diverted := sh.io, *sh.io
	diverted.Stdout = original.Stderr
	sh.io = &diverted
	err := commit()
	sh.io = original
	return errors.Join(err, output.WriteJSON(sh.io.Stdout, "commit", r.toJSON(err)))
}

// These types are documented in docs/operations/json/commit.md.
type (
	commitJSON struct {
		Changed     bool             `json:"changed"`
		Committed   bool             `json:"committed"`
		Error       string           `json:"error,omitempty"`
		Difference  []string         `json:"difference"`
		Findings    []findingJSON    `json:"findings"`
		Actions     []actionJSON     `json:"actions"`
		Stopping    []string         `json:"stopping"`
		Unpromoted  []string         `json:"unpromoted"`
		Unmanaged   []string         `json:"unmanaged"`
		Fenced      []string         `json:"fenced"`
		Disturbs    bool             `json:"disturbs"`
		Regressions []regressionJSON `json:"regressions"`
	}
	findingJSON struct {
		Severity check.Severity `json:"severity"`
		Kind     check.Kind     `json:"kind"`
		Object   string         `json:"object,omitempty"`
		Line     int            `json:"line,omitempty"`
		Text     string         `json:"text"`
	}
	actionJSON struct {
		Transition int    `json:"transition"`
		Action     string `json:"action"`
		Resource   string `json:"resource,omitempty"`
		Node       string `json:"node,omitempty"`
		From       string `json:"from,omitempty"`
		To         string `json:"to,omitempty"`
		Role       string `json:"role,omitempty"`
		NextRole   string `json:"next_role,omitempty"`
		Reason     string `json:"reason,omitempty"`
		Blocked    bool   `json:"blocked"`
	}
	regressionJSON struct {
		Failure   string   `json:"failure"`
		Resources []string `json:"resources"`
		Detail    string   `json:"detail"`
	}
)

func (r *review) toJSON(err error) commitJSON {
	out := commitJSON{
		Changed:    r.changed,
		Committed:  r.committed,
		Difference: r.difference,
		Stopping:   r.preview.Stopping,
		Unpromoted: r.preview.Unpromoted,
		Unmanaged:  r.preview.Unmanaged,
		Fenced:     r.preview.Fenced,
		Disturbs:   r.preview.Disturbs,
	}
	if err != nil {
		out.Error = err.Error()
	}
	for _, f := range r.findings {
		out.Findings = append(out.Findings, findingJSON{f.Severity, f.Kind, f.Object, f.Line, f.Text})
	}
	for _, a := range r.preview.Actions {
		out.Actions = append(out.Actions, actionToJSON(a))
	}
	for _, g := range r.regressions {
		out.Regressions = append(out.Regressions, regressionJSON{g.Failure.String(), g.Resources, g.Detail})
	}
	return out
}

func actionToJSON(a preview.Action) actionJSON {
	roleName := func(r status.Role) string {
		if r == status.RoleUnknown {
			return ""
		}
		return r.String()
	}
	return actionJSON{
		Transition: a.Transition,
		Action:     a.Kind(),
		Resource:   a.Resource,
		Node:       a.Node,
		From:       a.From,
		To:         a.To,
		Role:       roleName(a.Role),
		NextRole:   roleName(a.Next),
		Reason:     a.Reason,
		Blocked:    a.Blocked,
	}
}
