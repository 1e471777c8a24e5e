// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package alerts

import (
	"maps"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/value"
)

const (
	// defaultTimeout is the default time limit for an alert agent.
	defaultTimeout = 30 * time.Second
	// defaultFormat is the default format of CRM_alert_timestamp.
	defaultFormat = "%H:%M:%S.%06N"
)

// Config holds the alerts that are configured in a CIB.
type Config []alert

// An alert is an alert agent with at most one recipient.
type alert struct {
	id, path, recipient string
	kinds               map[Kind]bool
	attributes          map[string]bool // the attributes whose changes trigger the alert; nil means all
	timeout             time.Duration
	format              string
	env                 map[string]string
}

// Read returns the enabled alerts of a CIB.
func Read(root *etree.Element, now time.Time) Config {
	var c Config
	for e := range document.Children(document.Resolved(root, document.Section(root, "alerts")), "alert") {
		a := alert{
			id: document.ID(e), path: document.Get(e, "path"), timeout: defaultTimeout, format: defaultFormat,
			kinds: map[Kind]bool{Node: true, Fencing: true, Resource: true}, env: map[string]string{},
		}
		if a.path == "" || !a.applySettings(e, now) {
			continue
		}
		recipients := 0
		for r := range document.Children(e, "recipient") {
			recipients++
			to := a
			to.env, to.recipient = maps.Clone(a.env), document.Get(r, "value")
			if to.applySettings(r, now) {
				c = append(c, to)
			}
		}
		if recipients == 0 {
			c = append(c, a)
		}
	}
	return c
}

// applySettings copies the settings of an alert or recipient element into the alert,
// overriding earlier settings. It reports whether the element is enabled.
func (a *alert) applySettings(e *etree.Element, now time.Time) bool {
	in := &rule.Input{Now: now}
	set := rule.Values{}
	rule.Blocks(e, "instance_attributes", "", in, set)
	maps.Copy(a.env, set)
	meta := rule.Values{}
	rule.Blocks(e, "meta_attributes", "", in, meta)
	if text, ok := meta["enabled"]; ok && !value.True(text) {
		return false
	}
	if d, ok := value.Duration(meta["timeout"]); ok && d > 0 {
		a.timeout = d
	}
	if f, ok := meta["timestamp-format"]; ok {
		a.format = f
	}
	a.applySelect(document.Child(e, "select"))
	return true
}

// applySelect applies a <select> element, which lists the kinds of event to report. If a recipient selects no
// events, it gets the events that its parent <alert> element selects.
func (a *alert) applySelect(e *etree.Element) {
	kinds := map[Kind]bool{}
	for k := range document.Children(e, "") {
		switch k.Tag {
		case "select_nodes":
			kinds[Node] = true
		case "select_fencing":
			kinds[Fencing] = true
		case "select_resources":
			kinds[Resource] = true
		case "select_attributes":
			kinds[Attribute] = true
			names := map[string]bool{}
			for n := range document.Children(k, "attribute") {
				names[document.Get(n, "name")] = true
			}
			if len(names) > 0 {
				a.attributes = names
			}
		}
	}
	if len(kinds) > 0 {
		a.kinds = kinds
	}
}
