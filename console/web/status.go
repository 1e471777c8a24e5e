// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd/records"
)

const (
	maxRows     = 40
	maxColumns  = 8
	maxProblems = 5
	// explanationWait is how long a page waits for explanations of resource placement. Slower
	// explanations appear in a later update of the page.
	explanationWait = 30 * time.Millisecond
	stripSpan       = 24 * time.Hour
	stripInputs     = 200
)

// A board holds the data for the status page: the list of problems and the grid of
// services and nodes.
type board struct {
	*view.Scene
	Input        string // the saved scheduler input that the board shows
	Problems     []problem
	Trouble      []view.Failure
	MoreProblems int
	Rows         []row
	Narrow       bool // use one column for all nodes instead of one column per node
	Plain        bool // render without links
	Folded       int
	Next         string
}

type problem struct {
	*view.Service
	Why *view.Why
	Err error
}

type row struct {
	*view.Service
	Toggle string // the URL that shows or hides the service's members
	Open   bool
	Waits  string
}

func (c *call) why(s *view.Scene, v *view.Service, node string, deadline time.Time) problem {
	w, err := c.feed.Why(c.r.Context(), s, v, node, deadline)
	return problem{v, w, err}
}

func (c *call) board(s *view.Scene) *board {
	b := c.buildGrid(s, s.Down())
	down, deadline := s.Down(), time.Now().Add(explanationWait)
	for _, v := range down[:min(len(down), maxProblems)] {
		p := c.why(s, v, "", deadline)
		b.Problems = append(b.Problems, p)
		if i := slices.IndexFunc(b.Rows, func(r row) bool { return r.Service == v }); i >= 0 && p.Why != nil && v.Tone == view.Bad {
			b.Rows[i].Waits = p.Why.Waits
		}
	}
	b.Trouble = s.Failures[:min(len(s.Failures), maxProblems)]
	b.MoreProblems = len(down) + len(s.Failures) - len(b.Problems) - len(b.Trouble)
	return b
}

// buildGrid builds the status grid for the services that match the user's filter. The second argument lists the
// services to show at the top of the grid. That list is used only if the cluster is large.
func (c *call) buildGrid(s *view.Scene, first []*view.Service) *board {
	b := &board{Scene: s, Input: c.get("at"), Narrow: len(s.Nodes) > maxColumns}
	list := slices.Clone(s.Services)
	if b.Narrow || len(list) > maxRows {
		list = slices.Concat(first, slices.DeleteFunc(list, func(v *view.Service) bool { return slices.Contains(first, v) }))
	}
	list = slices.DeleteFunc(list, func(v *view.Service) bool {
		return !matches(c.get("filter"), slices.Concat([]string{v.ID, v.Word, v.Kind}, v.On, view.IDs(v.Members))...)
	})
	skip, _ := strconv.Atoi(c.get("skip"))
	list = list[max(0, min(skip, len(list))):]
	if len(list) > maxRows {
		list, b.Folded, b.Next = list[:maxRows], len(list)-maxRows, urlWith(c.r.URL.Path, c.r.Form, "skip", strconv.Itoa(skip+maxRows))
	}
	for _, v := range list {
		if c.get("open") != v.ID {
			b.Rows = append(b.Rows, row{Service: v, Toggle: urlWith(c.r.URL.Path, c.r.Form, "open", v.ID)})
			continue
		}
		b.Rows = append(b.Rows, row{Service: v, Open: true, Toggle: urlWith(c.r.URL.Path, c.r.Form, "open", "")})
		for _, m := range v.Members {
			b.Rows = append(b.Rows, row{Service: m})
		}
	}
	return b
}

func matches(word string, texts ...string) bool {
	word = strings.ToLower(strings.TrimSpace(word))
	return slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(strings.ToLower(t), word) })
}

func (c *call) statusPage() error { return c.show("status", "Status", c.board(c.scene)) }

func (c *call) servicesPage() error { return c.show("services", "Services", c.buildGrid(c.scene, nil)) }

// selectedScene returns the cluster state to show. If the request names a saved
// scheduler input, the state comes from that input. Otherwise it is the current state.
func (c *call) selectedScene() (*view.Scene, error) {
	if c.get("at") == "" {
		return c.scene, nil
	}
	return c.feed.Past(c.r.Context(), c.get("at"))
}

type serviceView struct {
	problem
	Board  *board
	Text   string
	Strips [][]view.Span // the service's placement over time, with one list for each node
	From   time.Time
}

func (c *call) servicePage() error {
	s, err := c.selectedScene()
	if err != nil {
		return err
	}
	v := s.Service(c.get("id"))
	if v == nil {
		return refuse(http.StatusNotFound, fmt.Sprintf("There is no service %q.", c.get("id")))
	}
	d := serviceView{
		problem: c.why(s, v, c.get("node"), time.Now().Add(4*explanationWait)),
		Board:   &board{Scene: s, Input: c.get("at"), Narrow: len(s.Nodes) > maxColumns},
	}
	conf := config.View(view.Shown(s.Root))
	for _, m := range append([]*view.Service{v}, v.Members...) {
		d.Board.Rows = append(d.Board.Rows, row{Service: m})
		if o, ok := conf.Find(m.ID); ok {
			d.Text += conf.Text([]grammar.Object{o}, grammar.Style{})
		}
	}
	d.Board.Trouble = slices.DeleteFunc(slices.Clone(s.Failures), func(f view.Failure) bool {
		return f.Service != v.ID && f.Resource != v.ID
	})
	if !s.Paper {
		d.From, d.Strips = c.placementHistory(v.Top)
	}
	return c.show("service", v.ID, d)
}

// placementHistory returns the recent periods during which a service ran on each node. It
// returns nothing if the history takes too long to load.
func (c *call) placementHistory(v *view.Service) (from time.Time, strips [][]view.Span) {
	ctx, cancel := context.WithTimeout(c.r.Context(), 10*explanationWait)
	defer cancel()
	inputs, _, _ := c.feed.Inputs(ctx)
	now := time.Now()
	from = now.Add(-stripSpan)
	first, _ := slices.BinarySearchFunc(inputs, from, func(in records.Input, t time.Time) int { return in.Saved.Compare(t) })
	moments, _ := c.feed.Moments(ctx, inputs[max(0, first-1, len(inputs)-stripInputs):])
	if len(moments) == 0 {
		return from, nil
	}
	if moments[0].At.After(from) {
		from = moments[0].At
	}
	for _, n := range c.scene.Nodes {
		strips = append(strips, view.Strip(moments, v.ID, n.Name, from, now))
	}
	return from, strips
}

func (c *call) findPage() error {
	word, s := c.get("q"), c.scene
	if s.Service(word) != nil {
		http.Redirect(c.w, c.r, address("/service", "id", word), http.StatusSeeOther)
		return nil
	}
	var found []link
	add := func(to string, texts ...string) {
		if matches(word, texts...) && len(found) < maxRows {
			found = append(found, link{strings.Join(slices.DeleteFunc(texts, func(t string) bool { return t == "" }), " · "), to})
		}
	}
	for _, n := range s.Nodes {
		add("/nodes#node-"+url.PathEscape(n.ID), n.Name, "node", n.Word)
	}
	for _, v := range slices.Concat(s.Services, s.Devices) {
		for _, m := range append([]*view.Service{v}, v.Members...) {
			add(address("/service", "id", m.ID), m.ID, m.Kind, m.Description, m.Word)
		}
	}
	for _, k := range s.Constraints(nil) {
		add(address("/edit", "form", "text", "id", k.ID), k.ID, k.Sentence)
	}
	for _, o := range options.Of(options.OfCluster) {
		if !o.Generated && o.Idle == "" {
			add("/edit?form=options#o:"+o.Name, o.Name, "option")
		}
	}
	return c.show("find", "Find", found)
}
