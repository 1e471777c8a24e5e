// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/node"
	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/pengine/explain"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
)

// defaultRollbackTimeout is the default time after which an unconfirmed edit is rolled back. The actions
// "standby", "maintenance", "start" and "stop" are never rolled back automatically, because that could do harm.
// For example, a rollback could take a node out of standby while the node is being repaired.
const defaultRollbackTimeout = 5 * time.Minute

func verbs() map[string]func(*builder) error {
	return map[string]func(*builder) error{
		"start":       onService(func(b *builder, s *view.Service) error { return b.setMode(s, "Start", resource.Started) }),
		"stop":        onService(func(b *builder, s *view.Service) error { return b.setMode(s, "Stop", resource.Stopped) }),
		"manage":      onService(func(b *builder, s *view.Service) error { return b.setMode(s, "Manage", resource.Managed) }),
		"unmanage":    onService(func(b *builder, s *view.Service) error { return b.setMode(s, "Unmanage", resource.Unmanaged) }),
		"restart":     onService((*builder).restart),
		"move":        onService((*builder).move),
		"prefer":      onService((*builder).preferNode),
		"cleanup":     onService((*builder).cleanup),
		"standby":     onNode(func(b *builder, n *view.Node) error { return b.setNodeMode(n, node.Standby, true) }),
		"online":      onNode(func(b *builder, n *view.Node) error { return b.setNodeMode(n, node.Standby, false) }),
		"next":        onNode((*builder).planRollingUpdateStep),
		"fence":       onNode((*builder).fence),
		"confirm":     onNode((*builder).confirmOff),
		"drill":       onNode((*builder).planFencingTest),
		"maintenance": func(b *builder) error { return b.maintenance("Begin", true) },
		"ready":       func(b *builder) error { return b.maintenance("End", false) },
		"grant": func(b *builder) error {
			return b.applyEdits(explain.Edit{Kind: explain.GrantTicket, ID: b.q.Get("id")})
		},
		"revoke":   (*builder).revoke,
		"remedy":   (*builder).remedy,
		"form":     (*builder).form,
		"delete":   (*builder).remove,
		"undo":     (*builder).undo,
		"takeback": (*builder).takeBack,
		"whatif":   (*builder).simulateEvents,
	}
}

func onService(do func(*builder, *view.Service) error) func(*builder) error {
	return func(b *builder) error {
		if s := b.Scene.Service(b.q.Get("id")); s != nil {
			return do(b, s)
		}
		return fmt.Errorf("service %q does not exist", b.q.Get("id"))
	}
}

func onNode(do func(*builder, *view.Node) error) func(*builder) error {
	return func(b *builder) error {
		if n := b.Scene.Node(b.q.Get("node")); n != nil {
			return do(b, n)
		}
		return fmt.Errorf("node %q does not exist", b.q.Get("node"))
	}
}

func (b *builder) remedy() error {
	var edits []explain.Edit
	if json.Unmarshal([]byte(b.q.Get("edits")), &edits) != nil || len(edits) == 0 || slices.ContainsFunc(edits, view.Unsafe) {
		return errors.New("the requested fix is invalid, or too risky to be applied from the console")
	}
	return b.applyEdits(edits...)
}

// applyEdits applies all configuration edits in one write, and then applies the
// status edits one at a time.
func (b *builder) applyEdits(edits ...explain.Edit) error {
	b.Title = view.Labels(edits)
	next := document.Clone(b.conf)
	var later []explain.Edit
	lasting := false
	for _, e := range edits {
		section := view.SectionOf(e)
		switch section {
		case "":
			return fmt.Errorf("the console does not support this action: %s", view.Label(e))
		case "status":
			later = append(later, e)
		default:
			e.Apply(next)
		}
		b.requireWritable(section)
		b.Commands = append(b.Commands, e.Command())
		lasting = lasting || slices.Contains([]string{"target-role", "is-managed", "standby", "maintenance", "maintenance-mode"}, e.Name)
	}
	if !lasting {
		b.Timer = defaultRollbackTimeout
	}
	err := b.addWriteStep(Write, next)
	for _, e := range later {
		err = cmp.Or(err, b.status(e))
	}
	return err
}

func (b *builder) status(e explain.Edit) error {
	e.Apply(b.simulated)
	switch e.Kind {
	case explain.GrantTicket:
		b.warn("The console does not check the other sites. " +
			"If one of them holds " + e.ID + ", the services that depend on the ticket will run twice.")
		b.Back = view.Query("do", "revoke", "id", e.ID)
		if err := b.ticket(e.ID); err != nil {
			return err
		}
	case explain.CleanUp, explain.Forget:
		b.Afterwards = append(b.Afterwards, e.Resource+" will be probed again. This plan assumes that the fault has been fixed.")
		b.Final = true
	default:
		b.Final = true
	}
	return b.addStep(Step{Kind: Status, Edit: e})
}

func (b *builder) ticket(id string) error {
	b.Confirm = id
	if !slices.ContainsFunc(b.Scene.Tickets, func(t *status.Ticket) bool { return t.ID == id }) {
		return fmt.Errorf("ticket %q does not exist", id)
	}
	return nil
}

func (b *builder) revoke() error {
	id := b.q.Get("id")
	b.Title, b.Back = "Revoke ticket "+id, view.Query("do", "grant", "id", id)
	b.requireWritable("status")
	b.command("crm_ticket", "--ticket", id, "--revoke", "--force")
	return cmp.Or(b.ticket(id), b.inject(simulate.Injections{Revoke: []string{id}}), b.addStep(Step{Kind: Revoke, Name: id}))
}

func (b *builder) form() error {
	f, err := form.Open(form.Source{Picture: b.Scene.Picture, Describe: b.Describe, SealKey: b.SealKey}, b.q)
	if err != nil {
		return err
	}
	next, err := f.Apply()
	if err != nil {
		return err
	}
	for _, w := range f.Warnings {
		b.warn(w)
	}
	b.Title = strings.Replace(f.Title, "Edit", "Change", 1)
	b.requireWritable(f.Section)
	if !f.Creates || f.Section == "constraints" {
		b.Timer = defaultRollbackTimeout
	}
	return b.addWriteStep(Write, next)
}

// remove plans the deletion of a configuration object. If the object is a running resource, the plan first stops
// the resource in a separate step. The stop must come first because the deletion also removes the resource's
// ordering constraints. After the deletion, the cluster would stop the resource without regard to those
// constraints.
func (b *builder) remove() error {
	id := b.q.Get("id")
	o, ok := config.View(b.conf).Find(id)
	if !ok {
		return config.View(b.conf).Missing(id)
	}
	ids := []string{id}
	if s := b.Scene.Service(id); s != nil {
		ids, b.Confirm = append(view.IDs(s.Members), id), id
		if len(s.On) > 0 {
			if err := b.setMode(s, "Stop", resource.Stopped); err != nil {
				return err
			}
		}
	} else {
		b.Timer = defaultRollbackTimeout
	}
	b.Title = "Delete " + id
	b.requireWritable(o.Kind.Section)
	return b.addEditStep(Write, func(c *config.Config) (err error) {
		for _, id := range ids {
			if _, ok := c.Find(id); ok { // deleting a group's last member also deletes the group
				b.command("crm", "configure", "delete", id)
				err = cmp.Or(err, c.Delete(id))
			}
		}
		return err
	})
}

func (b *builder) undo() error {
	title, reverse, err := b.Undo(b.q)
	if err != nil {
		return err
	}
	next, err := reverse.Undo(b.conf)
	if err != nil {
		return fmt.Errorf("The change cannot be undone, because %w.", err)
	}
	b.Title = "Undo: " + title
	b.requireWritable("resources")
	return b.addWriteStep(Write, next)
}

func (b *builder) takeBack() error {
	diff, err := trial.TakeBack(b.Scene.Root)
	if errors.Is(err, trial.ErrNone) {
		return errors.New("No change is waiting for confirmation.")
	} else if err != nil {
		return err
	}
	next, err := patch.Apply(document.Clone(b.Scene.Root), diff)
	if err != nil {
		return err
	}
	b.Title = "Undo the change"
	b.requireWritable("acls")
	b.command("crm", "configure", "undo")
	return b.addWriteStep(TakeBack, view.Configuration(next))
}
