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
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/location"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/explain"
)

func (b *builder) setMode(s *view.Service, verb string, m resource.Mode) error {
	b.Title = verb + " " + s.ID
	b.requireWritable("resources")
	b.command("crm", "resource", strings.ToLower(verb), s.ID)
	return b.addEditStep(Write, func(c *config.Config) error { return resource.SetMode(c, []string{s.ID}, m, resource.ModeOptions{}) })
}

// target returns a service and an optional node as the target of an operation. The operation sees the simulated
// status, but its writes apply to the configuration as it is stored, which may have an older schema.
func (b *builder) target(s *view.Service, node string) (resource.Target, error) {
	t, err := resource.Select(b.simulated, s.ID, node, b.Now)
	t.CIB = b.conf
	return t, err
}

// addChangeStep adds a step that makes all writes of an operation at once.
func (b *builder) addChangeStep(kind Kind, change resource.Change) error {
	next, err := change.Apply(b.conf)
	if err != nil {
		return err
	}
	return b.addWriteStep(kind, next)
}

func (b *builder) restart(s *view.Service) error {
	b.Title = "Restart " + s.ID
	b.requireWritable("resources")
	b.command("crm", "resource", "restart", s.ID)
	t, err := b.target(s, "")
	if err != nil {
		return err
	}
	restart, err := t.Restart()
	if err != nil {
		return err
	}
	return cmp.Or(b.addChangeStep(Borrow, restart.Stop), b.addWriteStep(Return, b.first))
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

// moveChange returns the change that moves a service to a node. For a promotable service, it moves the promoted role.
// The change keeps an earlier ban from the node, because the console never removes a constraint as a side effect.
func (b *builder) moveChange(s *view.Service, node string) (resource.Change, error) {
	t, err := b.target(s, node)
	if err != nil {
		return nil, err
	}
	return t.Move(resource.MoveOptions{Promoted: s.Promotable, AllowCurrent: true, KeepOthers: true})
}

// addPreference adds a location constraint with a moderate score. For a promotable service, the constraint applies to
// the promoted role.
func addPreference(c *config.Config, s *view.Service, node string) error {
	id, constraints := s.ID+"-preferred-node", document.Section(c.Root(), "constraints")
	if owner := document.Get(document.ByID(constraints, "rsc_location", id), "rsc"); owner != "" && owner != s.ID {
		return fmt.Errorf("the constraint %s belongs to the resource %s: rename or remove that constraint first", id, owner)
	}
	explain.Edit{Kind: explain.RemoveConstraint, ID: id}.Apply(c.Root())
	preference := location.Constraint{ID: id, Resource: s.ID, Node: node, Score: "100"}
	if s.Promotable {
		preference.Role = resource.PromotedRole(c.Root())
	}
	constraints.AddChild(preference.Element())
	return nil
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
	change, err := b.moveChange(s, node)
	if err != nil {
		return err
	}
	pin, kind := document.ID(change.Written()[0]), Borrow
	if then == keepPreference {
		kind, b.Timer = Write, defaultRollbackTimeout
	}
	if err := b.addChangeStep(kind, change); err != nil {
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
		found, err := c.Resources([]string{s.ID})
		for _, e := range found {
			c.SetMeta(e, "resource-stickiness", "100", func(string, string) bool { return true })
		}
		return cmp.Or(err, c.Delete(pin))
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
			return addPreference(c, s, node)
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
