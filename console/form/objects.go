// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package form

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/recipe"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/console/view"
)

func (f *Form) recipe(_ Source, q url.Values) error {
	r, err := recipe.Find(q.Get("recipe"))
	if err != nil {
		return err
	}
	f.Title, f.Intro, f.Creates = "Add "+r.Short, "Requirements: "+r.Needs+".", true
	var fields []*Field
	for _, p := range r.Params() {
		short := p.Name[strings.LastIndex(p.Name, ":")+1:]
		field := &Field{
			Name: "r:" + p.Name, Label: strings.ReplaceAll(p.Name, ":", ": "), Help: p.Short, Value: p.Default,
			Required: p.Required, Secret: secret.Named(short), check: addressValidator(short),
		}
		if short == "id" {
			field.Label, field.check = strings.TrimSuffix(field.Label, "id")+"name", f.checkID
		}
		fields = append(fields, field)
	}
	shown, rest := splitVisible(fields)
	f.Groups = []Group{{Title: "Service", Fields: shown}, {Title: "More parameters", Folded: true, Fields: rest}}
	f.finish = func() error {
		var args []string
		for _, field := range fields {
			if field.Value != "" {
				args = append(args, strings.TrimPrefix(field.Name, "r:")+"="+field.Value)
			}
		}
		text, err := recipe.Render(r.Name, args)
		if err != nil {
			return err
		}
		return f.define(text)
	}
	return nil
}

// define adds objects written in the crm language. It never replaces an existing object.
func (f *Form) define(text string) error {
	conf := config.New(f.root, nil)
	for command, err := range words.Commands(strings.NewReader(text)) {
		list, errSplit := grammar.Split(command.Text)
		if err := cmp.Or(err, command.Err(), errSplit); err != nil {
			return err
		}
		for _, finding := range command.Findings {
			f.Warnings = append(f.Warnings, finding.Text)
		}
		if len(list) == 0 {
			continue
		}
		if err := conf.Define(list); err != nil {
			return err
		}
	}
	f.root = conf.Root()
	return nil
}

// An objectTemplate describes a form that generates one line of the crm language.
type objectTemplate struct {
	title, section string
	line           string // a format string with one verb for the name and one for each field
	fields         []*Field
}

func objectTemplates(p *view.Picture) map[string]objectTemplate {
	roles := roleIDs(p)
	var nodes, services, inRoles, inActions []string
	for _, n := range p.Nodes {
		nodes = append(nodes, n.Name)
	}
	for _, s := range slices.Concat(p.Services, p.Devices) {
		services, inRoles, inActions = append(services, s.ID), append(inRoles, s.ID), append(inActions, s.ID+":start")
		if s.Promotable {
			inRoles, inActions = append(inRoles, s.ID+":Promoted"), append(inActions, s.ID+":promote")
		}
	}
	score := func(v string) *Field {
		return &Field{
			Label: "Score",
			Value: v,
			Help:  "INFINITY means always and -INFINITY means never. Other scores are preferences that are weighed against each other.",
			check: newValidator(typeWords[options.Score], schema.Score),
		}
	}
	sets := &Field{
		Label: "Resources",
		Lines: true,
		Help: "Resource names separated by spaces. " +
			"Resources in parentheses do not depend on each other, for example: disk ( web mail ) address",
	}
	kind := choiceField("Kind", "Mandatory", "Optional", "Serialize")
	kind.Value = kind.Choices[0]
	return map[string]objectTemplate{
		"location": {
			"a location constraint",
			"constraints",
			"location %s %s %[4]s: %[3]s",
			[]*Field{choiceField("Service", services...), choiceField("Node", nodes...), score("100")},
		},
		"colocation": {
			"a colocation constraint",
			"constraints",
			"colocation %s %[4]s: %[2]s %[3]s",
			[]*Field{choiceField("Service", inRoles...), choiceField("Runs with", inRoles...), score("INFINITY")},
		},
		"order": {
			"an order constraint",
			"constraints",
			"order %s %[4]s: %[2]s %[3]s",
			[]*Field{choiceField("First", inActions...), choiceField("Then", inActions...), kind},
		},
		"colocation-set": {
			"a colocation constraint with resource sets",
			"constraints",
			"colocation %s %s: %s",
			[]*Field{score("INFINITY"), sets},
		},
		"order-set": {"an order constraint with resource sets", "constraints", "order %s %s: %s", []*Field{kind, sets}},
		"ticket": {
			"a ticket constraint",
			"constraints",
			"rsc_ticket %s %s: %s loss-policy=%s",
			ticketFields(inRoles),
		},
		"group": {
			"a group",
			"resources",
			"group %s %s",
			[]*Field{{Label: "Members", Lines: true, Help: "Resource names in start order, separated by spaces"}},
		},
		"role": {
			"a role",
			"acls",
			"role %s %s",
			[]*Field{{
				Label: "Permissions",
				Lines: true,
				Value: "read xpath:/cib",
				Help:  "read, write or deny, each followed by xpath:PATH, ref:ID or type:ELEMENT",
			}},
		},
		"user":       {"a user", "acls", "acl_target %s %s", []*Field{choiceField("Role", roles...)}},
		"user-group": {"a user group", "acls", "acl_group %s %s", []*Field{choiceField("Role", roles...)}},
	}
}

// ticketFields returns the fields of the form for a ticket constraint.
func ticketFields(services []string) []*Field {
	return []*Field{
		{Label: "Ticket"},
		choiceField("Service", services...),
		choiceField("Without the ticket", "stop", "demote", "freeze", "fence"),
	}
}

// roleIDs returns the IDs of the access control roles.
func roleIDs(p *view.Picture) []string {
	var roles []string
	for _, g := range p.Grants() {
		if g.Kind == "role" {
			roles = append(roles, g.ID)
		}
	}
	return roles
}

// choiceField returns a field in which the user selects one of the choices.
func choiceField(label string, choices ...string) *Field {
	return &Field{Label: label, Choices: append([]string{}, choices...)}
}

func (f *Form) object(src Source, q url.Values) error {
	o, ok := objectTemplates(src.Picture)[q.Get("kind")]
	if !ok {
		return fmt.Errorf("there is no form for objects of type %q", q.Get("kind"))
	}
	f.Title, f.Section, f.Creates = "Add "+o.title, o.section, true
	fields := append([]*Field{{Label: "Name", check: f.checkID}}, o.fields...)
	for _, field := range fields {
		field.Name, field.Required = "f:"+strings.ToLower(strings.Fields(field.Label)[0]), true
	}
	f.Groups = []Group{{Title: "Definition", Fields: fields}}
	f.finish = func() error {
		var args []any
		for _, field := range fields {
			if field.Lines {
				args = append(args, strings.NewReplacer("\r", "", "\n", " ").Replace(field.Value))
			} else {
				args = append(args, words.Quote(field.Value))
			}
		}
		return f.define(fmt.Sprintf(o.line, args...))
	}
	return nil
}
