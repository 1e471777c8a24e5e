// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/explain"
)

func setMeta(id, name, v string) func(*config.Config) error {
	return func(c *config.Config) error {
		list, err := c.Resources([]string{id})
		for _, e := range list {
			c.SetMeta(e, name, v, func(string, string) bool { return true })
		}
		return err
	}
}

func (b *builder) meta(s *view.Service, verb, name, v string) error {
	b.Title = verb + " " + s.ID
	b.requireWritable("resources")
	b.command("crm", "resource", strings.ToLower(verb), s.ID)
	return b.addEditStep(Write, setMeta(s.ID, name, v))
}

func (b *builder) restart(s *view.Service) error {
	b.Title = "Restart " + s.ID
	b.requireWritable("resources")
	b.command("crm", "resource", "restart", s.ID)
	if len(s.On) == 0 || s.Unmanaged {
		return fmt.Errorf("%s cannot be restarted, because it is not running or is unmanaged", s.ID)
	}
	return cmp.Or(b.addEditStep(Borrow, setMeta(s.ID, "target-role", attrs.StoppedForRestart)), b.addWriteStep(Return, b.first))
}

func (b *builder) cleanup(s *view.Service) error {
	e := explain.Edit{Kind: explain.CleanUp, Node: b.q.Get("node")}
	for _, part := range s.Parts() {
		e.Resource = part.ID
		e.Apply(b.simulated)
	}
	e.Resource = s.ID
	return b.applyEdits(e)
}

// addChoice adds a multiple-choice field to the plan dialog. It returns the value that the request
// selects, or the first choice if the request selects none.
func (b *builder) addChoice(name, label string, choices ...string) (string, error) {
	answer := cmp.Or(b.q.Get(name), choices[0])
	b.Choices = append(b.Choices, form.Field{Name: name, Label: label, Choices: choices, Value: answer})
	if !slices.Contains(choices, answer) {
		return "", fmt.Errorf("%s: %q is not one of %s", label, answer, view.List(choices))
	}
	return answer, nil
}

// primaryNodes returns the nodes on which a service is active. For a promotable service, it
// returns only the nodes on which the service is promoted.
func primaryNodes(s *view.Service) []string {
	if s.Promotable {
		return s.Promoted
	}
	return s.On
}

// chooseTargetNode adds a node selector to the dialog. Nodes that the service could move
// to are listed first.
func (b *builder) chooseTargetNode(s *view.Service) (string, error) {
	var likely, rest []string
	for i, n := range b.Scene.Nodes {
		if n.Tone == view.Good && s.Cells[i].Word != "banned" && !slices.Contains(primaryNodes(s), n.Name) {
			likely = append(likely, n.Name)
		} else {
			rest = append(rest, n.Name)
		}
	}
	if len(b.Scene.Nodes) == 0 {
		return "", errors.New("the cluster has no nodes")
	}
	return b.addChoice("node", "Node", append(likely, rest...)...)
}

// setLocation returns a change that sets a location constraint. For a promotable service the constraint
// applies to the promoted role.
func setLocation(id string, s *view.Service, node, score string) func(*config.Config) error {
	return func(c *config.Config) error {
		old := document.ByID(document.Section(c.Root(), "constraints"), "rsc_location", id)
		if owner := document.Get(old, "rsc"); owner != "" && owner != s.ID {
			return fmt.Errorf("the constraint %s belongs to the resource %s: rename or remove that constraint first", id, owner)
		}
		explain.Edit{Kind: explain.RemoveConstraint, ID: id}.Apply(c.Root())
		e := document.Add(document.Section(c.Root(), "constraints"),
			"rsc_location", "id", id, "rsc", s.ID, "node", node, "score", score)
		if s.Promotable {
			document.Set(e, "role", "Promoted")
			if len(schema.Validate(c.Root(), nil)) > 0 {
				document.Set(e, "role", "Master") // the role's name before schema 3.7
			}
		}
		return nil
	}
}

const (
	leaveNothing   = "leave no constraint"
	makeSticky     = "keep it there by setting stickiness to 100"
	keepPreference = "keep the location constraint"
)

func (b *builder) move(s *view.Service) error {
	s = s.Top
	node, err := b.chooseTargetNode(s)
	if err != nil {
		return err
	}
	then, err := b.addChoice("then", "After the move", leaveNothing, makeSticky, keepPreference)
	if err != nil {
		return err
	}
	b.Title = "Move " + s.ID + " to " + node
	b.requireWritable("constraints")
	b.command(slices.Concat([]string{"crm_resource", "--move", "--resource", s.ID, "--node", node},
		map[bool][]string{true: {"--promoted"}}[s.Promotable])...)
	pin, kind := "cli-prefer-"+s.ID, Borrow
	if then == keepPreference {
		kind, b.Timer = Write, defaultRollbackTimeout
	}
	if err := b.addEditStep(kind, setLocation(pin, s, node, "INFINITY")); err != nil {
		return err
	}
	if !b.servesOn(s, node) {
		b.Off = cmp.Or(b.Off, fmt.Sprintf("%s cannot run on %s. See the service's page for the reason.", s.ID, node))
	}
	if then == keepPreference {
		return nil
	}
	b.command("crm_resource", "--wait")
	b.command("crm_resource", "--clear", "--resource", s.ID)
	err = b.addEditStep(Return, func(c *config.Config) error {
		if then != makeSticky {
			return c.Delete(pin)
		}
		b.Commands = slices.Insert(b.Commands, 0, explain.Edit{
			Kind:     explain.SetMeta,
			Resource: s.ID,
			Name:     "resource-stickiness",
			Value:    "100",
		}.Command())
		return cmp.Or(setMeta(s.ID, "resource-stickiness", "100")(c), c.Delete(pin))
	})
	if err != nil {
		return err
	}
	switch {
	case slices.Contains(primaryNodes(s), node):
		b.Off = cmp.Or(b.Off, s.ID+" is already on "+node+".")
	case !b.servesOn(s, node):
		b.Off = cmp.Or(b.Off, fmt.Sprintf("Without a constraint, %s would not stay on %s. Choose how to keep it there after the move.",
			s.ID, node))
	case len(primaryNodes(s)) > 0 && merge.Diff(b.conf, b.first).Empty():
		b.Back = view.Query("do", "move", "id", s.ID, "node", primaryNodes(s)[0])
	}
	return nil
}

func (b *builder) servesOn(s *view.Service, node string) bool {
	p, err := view.Draw(b.simulated, b.Now)
	return err == nil && p.Service(s.ID) != nil && slices.Contains(primaryNodes(p.Service(s.ID)), node)
}

// preferNode makes a service prefer the node that the user chose. It edits the service's location constraint with
// the highest positive score, and makes that constraint refer to the chosen node. If the service has no location
// constraint with a positive score, preferNode creates one.
func (b *builder) preferNode(s *view.Service) error {
	s = s.Top
	node, err := b.chooseTargetNode(s)
	if err != nil {
		return err
	}
	b.Title, b.Timer = "Prefer "+node+" for "+s.ID, defaultRollbackTimeout
	b.requireWritable("constraints")
	err = b.addEditStep(Write, func(c *config.Config) error {
		var best *etree.Element
		most := 0
		for e := range document.Children(document.Section(c.Root(), "constraints"), "rsc_location") {
			if score, _ := value.Score(document.Get(e, "score")); document.Get(e, "rsc") == s.ID && score > most {
				best, most = e, score
			}
		}
		if best == nil {
			return setLocation(s.ID+"-preferred-node", s, node, "100")(c)
		}
		document.Set(best, "node", node)
		return nil
	})
	if err == nil && s.Up && !b.servesOn(s, node) {
		b.Afterwards = append(b.Afterwards,
			fmt.Sprintf("%s will not move to %s now, because stickiness or another score outweighs the preference.", s.ID, node))
	}
	return err
}
