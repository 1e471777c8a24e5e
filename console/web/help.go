// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"fmt"
	"html"
	"html/template"
	"io/fs"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/release"
)

// A term is a word of the cluster's vocabulary that the Help page explains.
type term struct {
	ID, Name string
	pattern  string // matches the term in a page's text; empty if the term is too common to link
	Meaning  string
}

var glossary = []term{
	{"dc", "DC", `DC`, "The designated controller: the node that currently makes the decisions for the whole cluster. " +
		"If it fails, the others elect a new one."},
	{"quorum", "quorum", `quorum`, "A majority of the nodes' votes. " +
		"If the network splits, only the side with quorum may start services."},
	{"fencing", "fencing", ``, "Powering off a node that does not respond, " +
		"so that its services can start elsewhere without running twice."},
	{"untested", "untested", `untested`, "No device has actually fenced the node since the cluster started. " +
		"Run a drill on the Fencing page to test that. " +
		"The word \"proven\" in stonith_admin --readiness means less: the device has answered a status request."},
	{"target-role", "target-role", `target-role`, "The state that an administrator has asked for. " +
		"Stopped means that the service was stopped on purpose."},
	{"migration-threshold", "migration-threshold", `migration-threshold`, "How often a service may fail on one node. " +
		"After that, it stays off the node until you clean up its failures."},
	{"cleanup", "clean up", ``, "Make the cluster forget a service's failures and try again. This does not fix their cause."},
	{"infinity", "INFINITY", `INFINITY`, "The highest score. A service runs on the node with the best score; " +
		"INFINITY means \"must\", and -INFINITY means \"must not\"."},
	{"primitive", "primitive", `primitive`, "A single resource, such as an IP address or a web server. " +
		"Groups and clones consist of primitives."},
	{"instance", "db:0", `[A-Za-z][\w.-]*[A-Za-z]:\d{1,2}`, "One instance, or copy, of a service that runs on several nodes. " +
		"The instances are numbered from 0."},
	{"promoted", "promoted", ``, "The instance that has the leading role, such as the primary of a database. " +
		"The service's agent gives each instance a promotion score, and withholds it from one whose data may be outdated."},
	{"order", "rsc_order", `rsc_order`, "A constraint that makes one service start after another."},
	{"colocation", "rsc_colocation", `rsc_colocation`, "A constraint that keeps two services on the same node, or apart."},
	{"location", "rsc_location", `rsc_location`, "A constraint that makes a service prefer or avoid a node."},
}

// termPattern has one group for each entry of the glossary.
var termPattern = func() *regexp.Regexp {
	var groups []string
	for _, t := range glossary {
		const nothing = `[^\s\S]`
		groups = append(groups, "("+cmp.Or(t.pattern, nothing)+")")
	}
	return regexp.MustCompile(`\b(?:` + strings.Join(groups, "|") + `)\b`)
}()

// linkTerms escapes a text, and links the terms in it to their explanations.
func linkTerms(text string) template.HTML {
	var b strings.Builder
	done := 0
	for _, m := range termPattern.FindAllStringSubmatchIndex(text, -1) {
		from, to := m[0], m[1]
		if strings.HasPrefix(text[to:], "-") || from > 0 && text[from-1] == '-' && text[from:to] != "INFINITY" {
			continue // the match is part of a longer name, such as no-quorum-policy
		}
		for i, t := range glossary {
			if m[2*i+2] >= 0 {
				fmt.Fprintf(&b, `%s<a class="term" href="/help#%s" title="%s">%s</a>`,
					html.EscapeString(text[done:from]), t.ID, html.EscapeString(t.Meaning), html.EscapeString(text[from:to]))
				done = to
			}
		}
	}
	return template.HTML(b.String() + html.EscapeString(text[done:]))
}

type helpView struct {
	Release    string
	Terms      []term
	Pages      []string // the pages of the manual
	Page, Text string   // the selected page
}

func (c *call) helpPage() error {
	h := helpView{Release: release.Version, Terms: glossary, Page: c.get("page")}
	if c.cfg.Manual != nil {
		h.Pages, _ = fs.Glob(c.cfg.Manual, "*.md") // the pattern is valid
	}
	if h.Page != "" {
		if !slices.Contains(h.Pages, h.Page) {
			return refuse(http.StatusNotFound, "The manual has no such page.")
		}
		text, err := fs.ReadFile(c.cfg.Manual, h.Page)
		if err != nil {
			return err
		}
		_, body, _ := strings.Cut(string(text), "# ") // skip the license comment
		h.Text = body
	}
	return c.show("help", "Help", h)
}
