// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/console/plan"
	"github.com/quorate/quorate/console/support"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
)

// inputsPerHistoryPage is the number of scheduler runs that are listed on one History page. The slider on the page is
// not limited, and covers every run.
const inputsPerHistoryPage = 60

// axisSteps is the number of intervals on a time axis.
const axisSteps = 4

type historyView struct {
	Count, Index, Reading int
	Axis                  []time.Time // the times at evenly spaced positions of the slider
	Damaged               []string    // the inputs that the slider skips
	Err                   error       // why the selected input cannot be shown
	Times, Names          string      // the times and names of all inputs, for the slider
	Earlier, Later, Older string
	Silent                []string // nodes whose inputs are missing
	Story                 []view.Chapter
	Ticks                 []tick
	Chosen                *view.Chapter
	Outcome               view.Mark
	Board                 *board
}

type tick struct {
	X    float64
	Tone view.Tone
}

func (c *call) historyPage() error {
	ctx := c.r.Context()
	inputs, nodes, err := c.feed.Inputs(ctx)
	if err != nil {
		return err
	}
	var damaged []string
	inputs = slices.DeleteFunc(slices.Clone(inputs), func(in records.Input) bool {
		if c.feed.Damaged(in) {
			damaged = append(damaged, in.String())
			return in.String() != c.get("at") // keep the selected input, so that Earlier and Later work
		}
		return false
	})
	if i, err := strconv.Atoi(c.get("i")); err == nil {
		// A browser without JavaScript has submitted the slider's position. Redirect it to the selected scheduler
		// input.
		http.Redirect(c.w, c.r, urlWith("/history", c.r.Form, "i", "", "at", nameAt(inputs, i)), http.StatusSeeOther)
		return nil
	}
	h := newSlider(inputs, c.get("at"))
	h.Damaged = damaged
	for _, n := range c.scene.Nodes {
		if !n.Remote && !slices.Contains(nodes, n.Name) {
			h.Silent = append(h.Silent, n.Name)
		}
	}
	end := min(len(inputs), h.Index+inputsPerHistoryPage/3)
	moments, reading := c.feed.Moments(ctx, inputs[max(0, end-inputsPerHistoryPage):end])
	h.Reading, h.Older = reading, nameAt(inputs, end-inputsPerHistoryPage-1)
	for _, ch := range c.scene.Story(moments, c.get("at"), end == len(inputs)) {
		i := slices.Index(inputs, ch.Input)
		if i >= 0 {
			h.Ticks = append(h.Ticks, tick{float64(1000*i/len(inputs)) / 10, ch.Tone})
		}
		if i == h.Index {
			h.Chosen = &ch
		}
		if about, only := c.get("about"), c.get("only"); (about == "" || ch.About(about)) &&
			(only != "failures" || ch.Tone == view.Bad) && (only != "changes" || len(ch.Changed) > 0) {
			h.Story = append(h.Story, ch)
		}
	}
	if c.get("at") != "" {
		if h.Err = c.addPastState(h); h.Err != nil && !errors.Is(h.Err, crmd.ErrInvalid) && !errors.Is(h.Err, crmd.ErrNoNode) {
			return h.Err
		}
	}
	return c.show("history", "History", h)
}

func nameAt(inputs []records.Input, i int) string {
	if i < 0 || i >= len(inputs) {
		return ""
	}
	return inputs[i].String()
}

// newSlider returns the data for the History page's slider, which has one position for each
// saved scheduler input and one more for the present.
func newSlider(inputs []records.Input, at string) *historyView {
	h := &historyView{Count: len(inputs), Index: len(inputs)}
	var times, names []string
	for i, in := range inputs {
		times, names = append(times, strconv.FormatInt(in.Saved.Unix(), 10)), append(names, url.PathEscape(in.String()))
		if in.String() == at {
			h.Index = i
		}
	}
	for i := 0; i < axisSteps && len(inputs) > 0; i++ {
		h.Axis = append(h.Axis, inputs[i*len(inputs)/axisSteps].Saved)
	}
	h.Times, h.Names = strings.Join(times, " "), strings.Join(names, " ")
	h.Earlier, h.Later = nameAt(inputs, h.Index-1), nameAt(inputs, h.Index+1)
	return h
}

func (c *call) addPastState(h *historyView) error {
	then, err := c.selectedScene()
	if err != nil {
		return err
	}
	h.Board = c.board(then)
	if h.Chosen == nil {
		return nil
	}
	next := c.scene
	if h.Later != "" {
		if next, err = c.feed.Past(c.r.Context(), h.Later); err != nil {
			h.Outcome = view.Mark{Tone: view.Off, Word: "unknown, because the next saved input cannot be read"}
			return nil //nolint:nilerr // The selected input is intact.
		}
	}
	h.Outcome = h.Chosen.Outcome(next.Picture)
	return nil
}

func (c *call) download() error {
	s, err := c.selectedScene()
	if err != nil {
		return err
	}
	c.attachment(cmp.Or(strings.ReplaceAll(c.get("at"), "/", "-"), "cib")+".xml", "application/octet-stream")
	_, _ = c.w.Write(support.Export(s.Root)) // an error means that the browser has disconnected
	return nil
}

type whatIfView struct {
	Events        []plan.Event // the events that can be added
	Asked         []link       // the selected events, each with the URL that removes it
	Plan          *plan.Plan
	Err           error
	Before, After *board
	Real          view.Action
}

func (c *call) whatIfPage() error {
	s, err := c.selectedScene()
	if err != nil {
		return err
	}
	asked := slices.DeleteFunc(c.r.Form["e"], func(e string) bool { return e == "" })
	c.r.Form["e"] = asked
	d := whatIfView{Events: plan.Events(s.Picture)}
	for i, e := range asked[:min(len(asked), maxRows)] {
		rest := maps.Clone(c.r.Form)
		rest["e"] = slices.Delete(slices.Clone(asked), i, i+1)
		if at := slices.IndexFunc(d.Events, func(k plan.Event) bool { return k.Value == e }); at >= 0 {
			e = d.Events[at].Text
			d.Events = slices.Delete(d.Events, at, at+1)
		}
		d.Asked = append(d.Asked, link{e, urlWith("/whatif", rest)})
	}
	q := url.Values{"do": {"whatif"}, "e": asked, "edit": {c.get("edit")}}
	if len(asked) > 0 || c.get("edit") != "" {
		d.Plan, d.Err = c.makePlan(s, q, lookaheadTimeout)
	}
	touched := func(s *view.Scene) *board {
		b := c.buildGrid(s, slices.DeleteFunc(slices.Clone(s.Services), func(v *view.Service) bool {
			return d.Plan == nil || slices.Contains(d.Plan.Untouched, v.ID)
		}))
		b.Plain = true
		return b
	}
	d.Before = touched(s)
	if d.Plan != nil {
		d.After, d.Real = touched(d.Plan.After), view.Action{Label: "Apply to the cluster", Query: q.Encode(), Off: d.Plan.Off}
	}
	return c.show("whatif", "What-if simulation", d)
}
