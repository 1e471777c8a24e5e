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
	"github.com/quorate/quorate/pengine/status"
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
	// repairSpan and repairInputs limit how far back a page looks for an earlier attempt at a repair.
	repairSpan   = time.Hour
	repairInputs = 40
)

// A board holds the data for the status page: the list of problems and the grid of
// services and nodes.
type board struct {
	*view.Scene
	Input        string // the saved scheduler input that the board shows
	Problems     []problem
	Trouble      []trouble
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
	// Main is the repair that the page recommends, or nil. Others holds the remaining remedies.
	Main   *view.Remedy
	Others []view.Remedy
	Tried  *triedRepair // set if Main has recently been tried in vain
	Asked  bool         // the user has asked about a specific node
}

// A triedRepair is a cleanup after which the resource failed again.
type triedRepair struct {
	At      time.Time
	Failure view.Failure
}

// A trouble is a failure that has happened in the same way on one or more nodes.
type trouble struct {
	view.Failure // its Node is empty if there are several nodes
	Nodes        []string
}

func mergeFailures(failures []view.Failure) []trouble {
	var list []trouble
	for _, f := range failures {
		i := slices.IndexFunc(list, func(t trouble) bool {
			f := f
			f.Node, f.At = t.Node, t.At
			return f == t.Failure
		})
		switch {
		case i < 0:
			list = append(list, trouble{f, []string{f.Node}})
		case !slices.Contains(list[i].Nodes, f.Node):
			list[i].Node, list[i].Nodes = "", append(list[i].Nodes, f.Node)
			slices.SortFunc(list[i].Nodes, status.CompareNames)
		}
	}
	return list
}

type row struct {
	*view.Service
	Toggle string // the URL that shows or hides the service's members
	Open   bool
	Waits  string
}

func (c *call) why(s *view.Scene, v *view.Service, node string, deadline time.Time) problem {
	w, err := c.feed.Why(c.r.Context(), s, v, node, deadline)
	p := problem{Service: v, Why: w, Err: err, Asked: node != ""}
	if w == nil {
		return p
	}
	p.Others = w.Remedies
	if i := slices.IndexFunc(w.Remedies, func(r view.Remedy) bool { return r.Repair }); i >= 0 {
		p.Main, p.Others = &w.Remedies[i], slices.Delete(slices.Clone(w.Remedies), i, i+1)
		p.Tried = c.triedRepair(s, p.Main.Cleans)
	}
	return p
}

// triedRepair returns the recent cleanup of a resource that has failed again, or nil. It reads the saved scheduler
// inputs, so it also finds a cleanup that was made in a shell or on another node.
func (c *call) triedRepair(s *view.Scene, resource string) *triedRepair {
	latest := slices.IndexFunc(s.Failures, func(f view.Failure) bool { return f.Resource == resource })
	if s.Paper || latest < 0 {
		return nil
	}
	if c.recent == nil {
		c.recent = new(c.momentsSince(time.Now().Add(-repairSpan), repairInputs))
	}
	if at := s.LastCleanup(*c.recent, resource); !at.IsZero() {
		return &triedRepair{at, s.Failures[latest]}
	}
	return nil
}

// momentsSince returns the summaries of the scheduler runs since a given time, and of the run before them. It omits
// those that take too long to load.
func (c *call) momentsSince(from time.Time, limit int) []*view.Moment {
	ctx, cancel := context.WithTimeout(c.r.Context(), 10*explanationWait)
	defer cancel()
	inputs, _, _ := c.feed.Inputs(ctx)
	first, _ := slices.BinarySearchFunc(inputs, from, func(in records.Input, t time.Time) int { return in.Saved.Compare(t) })
	moments, _ := c.feed.Moments(ctx, inputs[max(0, first-1, len(inputs)-limit):])
	return moments
}

func (c *call) board(s *view.Scene) *board {
	down, deadline := append(s.Down(), s.Waiting()...), time.Now().Add(explanationWait)
	b := c.buildGrid(s, down)
	for _, v := range down[:min(len(down), maxProblems)] {
		p := c.why(s, v, "", deadline)
		b.Problems = append(b.Problems, p)
		if i := slices.IndexFunc(b.Rows, func(r row) bool { return r.Service == v }); i >= 0 && p.Why != nil && v.Tone == view.Bad {
			b.Rows[i].Waits = p.Why.Waits
		}
	}
	troubles := mergeFailures(s.Failures)
	b.Trouble = troubles[:min(len(troubles), maxProblems)]
	b.MoreProblems = len(down) + len(troubles) - len(b.Problems) - len(b.Trouble)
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
	Axis   []time.Time   // the times at evenly spaced positions of the strips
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
	d.Board.Trouble = mergeFailures(slices.DeleteFunc(slices.Clone(s.Failures), func(f view.Failure) bool {
		return f.Service != v.ID && f.Resource != v.ID
	}))
	if !s.Paper {
		d.Axis, d.Strips = c.placementHistory(v.Top)
	}
	return c.show("service", v.ID, d)
}

// placementHistory returns the recent periods during which a service ran on each node. It
// returns nothing if the history takes too long to load.
func (c *call) placementHistory(v *view.Service) (axis []time.Time, strips [][]view.Span) {
	now := time.Now()
	from := now.Add(-stripSpan)
	moments := c.momentsSince(from, stripInputs)
	if len(moments) == 0 {
		return nil, nil
	}
	if moments[0].At.After(from) {
		from = moments[0].At
	}
	for i := range time.Duration(axisSteps) {
		axis = append(axis, from.Add(now.Sub(from)/axisSteps*i))
	}
	for _, n := range c.scene.Nodes {
		strips = append(strips, view.Strip(moments, v.ID, n.Name, from, now))
	}
	return axis, strips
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
