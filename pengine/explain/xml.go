// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package explain

import (
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// XML returns the answer as a <why> element.
func (a *Answer) XML() *etree.Element {
	root := document.New("why", "resource", a.Question.Resource)
	setIfNotEmpty(root, "node", a.Question.Node)
	out := document.Add(root, "outcome", "resource", a.Subject)
	setIfNotEmpty(out, "node", a.Node)
	setIfNotEmpty(out, "text", a.Outcome)
	for _, f := range a.Fates {
		e := document.Add(out, "fate", "instance", f.Instance)
		setIfNotEmpty(e, "node", f.Now)
		setIfNotEmpty(e, "next-node", f.Next)
		document.Set(e, "role", f.NowRole.String())
		document.Set(e, "next-role", f.NextRole.String())
		setIfNotEmpty(e, "action", f.Verb)
		setIfNotEmpty(e, "reason", f.Reason)
		if f.Blocked {
			document.Set(e, "blocked", "true")
		}
	}
	if d := a.Diagnosis; d.Condition != Running && d.Condition != Starting && d.Condition != "" {
		e := document.Add(root, "diagnosis", "condition", string(d.Condition), "cause", d.Cause, "command", d.Command)
		setIfNotEmpty(e, "waits-for", d.Waits)
		if !d.Starts.IsZero() {
			document.Set(e, "starts", d.Starts.Format(time.RFC3339))
		}
	}
	causes := document.Add(root, "causes")
	for _, c := range a.Causes {
		e := document.Add(causes, "cause", "kind", c.Kind)
		setIfNotEmpty(e, "node", c.Node)
		setIfNotEmpty(e, "id", c.ID)
		setIfNotEmpty(e, "with", c.With)
		setIfNotEmpty(e, "score", c.Score)
		e.SetText(c.Text)
	}
	changes := document.Add(root, "changes")
	for _, c := range a.Changes {
		changes.AddChild(c.xml())
	}
	return root
}

func (c *Change) xml() *etree.Element {
	e := document.New("change")
	if c.Override {
		document.Set(e, "override", "true")
	}
	for _, d := range c.Edits {
		k := document.Add(e, "edit", "kind", string(d.Kind))
		setIfNotEmpty(k, "id", d.ID)
		setIfNotEmpty(k, "resource", d.Resource)
		setIfNotEmpty(k, "node", d.Node)
		setIfNotEmpty(k, "name", d.Name)
		setIfNotEmpty(k, "value", d.Value)
		setIfNotEmpty(k, "lifetime", d.Lifetime)
		setIfNotEmpty(k, "text", d.String())
		setIfNotEmpty(k, "command", d.Command())
	}
	f := document.Add(e, "effect", "kind", string(c.Effect.Kind), "resource", c.Effect.Resource)
	setIfNotEmpty(f, "node", c.Effect.Node)
	setIfNotEmpty(f, "next-node", c.Effect.To)
	setIfNotEmpty(f, "text", c.Effect.String())
	return e
}

// setIfNotEmpty sets an attribute unless the value is empty.
func setIfNotEmpty(e *etree.Element, name, value string) {
	if value != "" {
		document.Set(e, name, value)
	}
}
