// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"sort"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/pengine/status/show"
)

func sortedKeys(m map[string]string) []string {
	keys := make([]string, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	sort.Strings(keys)
	return keys
}

// Options correspond to the command-line options of crm_simulate.
type Options struct {
	Now         time.Time
	Clock       time.Time // timestamp for simulated results; defaults to Now
	Date        string    // the text from which Now was parsed, if the user set the time
	Quiet       bool      // omit the status and the summary, but not the scores
	Process     bool      // run the scheduler
	Simulate    bool      // run the scheduler and simulate the transition
	Scores      bool
	Utilization bool
	Pending     bool
	Sanitized   bool
	// Attributes and FailCounts add node attributes and fail counts to the status output.
	Attributes, FailCounts bool
	Inject                 Injections
	Failures               []string
	// Out receives the output. If it is nil, the output is returned in Report.Text.
	Out Output
	// OnInput is called with the scheduler's input and OnResult with its result. If either returns
	// an error, the simulation stops.
	OnInput  func(cib *etree.Element) error
	OnResult func(*sched.Result) error
}

// A Report is the result of a simulation.
type Report struct {
	Text   string         // the text output, if Options.Out was nil
	Output *etree.Element // the CIB after the transition
	Result *sched.Result  // nil if the scheduler did not run
	// Complete is false if the transition could not be executed completely.
	Complete bool
}

// A simulation holds the state of one call to Simulate or Profile.
type simulation struct {
	Options

	cib     *etree.Element
	out     Output
	now     time.Time
	printed bool // the next section needs an empty line before it
}

// Simulate implements crm_simulate. It modifies the CIB in place.
func Simulate(cib *etree.Element, o Options) (*Report, error) {
	s := &simulation{Options: o, cib: cib, out: o.Out}
	if s.Clock.IsZero() {
		s.Clock = s.Now
	}
	var text *TextOutput
	if s.out == nil {
		text = &TextOutput{}
		text.Plain = o.Quiet && o.Scores
		s.out = text
	}
	rep := &Report{Complete: true, Output: cib}
	err := s.run(rep)
	if text != nil {
		rep.Text = text.String() + text.Errors.String()
	}
	return rep, err
}

// Profile runs only the scheduler and prints the scores if they were requested.
func Profile(cib *etree.Element, o Options) error {
	s := &simulation{Options: o, cib: cib, out: o.Out}
	s.Quiet = o.Quiet || o.Date == "" // do not print the CIB's execution date
	s.setEffectiveTime()
	res, err := s.runScheduler()
	if err != nil {
		return err
	}
	s.printScoreLines(res.Scores)
	return nil
}

// run prints the current state, applies the injections, runs the scheduler, simulates the
// transition and prints the resulting state.
func (s *simulation) run(rep *Report) error {
	c, err := s.unpack()
	if err != nil {
		return err
	}
	if !s.Quiet {
		s.printCurrentStatus(c)
	}
	if s.Inject.Any() {
		if err := s.inject(c); err != nil {
			return err
		}
	}
	if s.OnInput != nil {
		if err := s.OnInput(s.cib); err != nil {
			return err
		}
	}
	if s.Process || s.Simulate {
		if err := s.schedule(rep); err != nil {
			return err
		}
	}
	if !s.Simulate {
		return nil
	}
	rep.Complete = s.execute(rep.Result)
	if s.Quiet {
		return nil
	}
	if c, err = s.unpack(); err != nil {
		return err
	}
	s.out.Space()
	s.out.Status(partRevised, c, s.showOptions(false))
	return nil
}

// unpack returns the cluster state from the CIB, evaluated at the simulation's time.
func (s *simulation) unpack() (*status.Cluster, error) {
	s.setEffectiveTime()
	c, err := status.Unpack(s.cib, status.Settings{Now: s.now, Sanitized: s.Sanitized})
	if err == nil {
		s.printNotes(c.UnfencingNotes())
	}
	return c, err
}

// printNotes prints the notes that were produced while unpacking the CIB.
func (s *simulation) printNotes(list []string) {
	for _, n := range list {
		s.info(n)
	}
}

// setEffectiveTime sets the time at which the scheduler evaluates the CIB. That is the time
// that the user specified, or else the CIB's execution date.
func (s *simulation) setEffectiveTime() {
	s.now = s.Now
	if s.Date != "" {
		s.info("Setting effective cluster time: " + s.Date)
		return
	}
	sec, err := strconv.ParseInt(document.Get(s.cib, "execution-date"), 10, 64)
	if err != nil {
		return
	}
	s.now = time.Unix(sec, 0).UTC()
	s.info("Using the original execution date of: " + s.now.Format("2006-01-02 15:04:05Z"))
}

func (s *simulation) info(line string) {
	if !s.Quiet {
		s.out.Info(line)
	}
}

// printSeparator prints an empty line if anything has been printed before.
func (s *simulation) printSeparator() {
	if s.printed {
		s.out.Space()
	}
	s.printed = true
}

func (s *simulation) showOptions(pending bool) show.Options {
	return show.Options{Inactive: true, Pending: pending, Attributes: s.Attributes, FailCounts: s.FailCounts}
}

func (s *simulation) printCurrentStatus(c *status.Cluster) {
	if c.Options.Maintenance {
		s.out.Maintenance()
		s.printed = true
	}
	if c.Disabled > 0 || c.Blocked > 0 {
		s.printSeparator()
		s.out.Info(strconv.Itoa(c.Disabled) + " of " + strconv.Itoa(c.Instances) + " resource instances DISABLED and " +
			strconv.Itoa(c.Blocked) + " BLOCKED from further action due to failure")
	}
	s.printSeparator()
	s.out.Status(partCurrent, c, s.showOptions(s.Pending))
}

func (s *simulation) inject(c *status.Cluster) error {
	s.printSeparator()
	j := injector{
		cib:         s.cib,
		c:           c,
		now:         s.Clock,
		newNodes:    len(s.Inject.Up) > 0,
		report:      s.report,
		reportError: s.out.Error,
	}
	if !s.Quiet {
		s.out.Begin(partModifications)
	}
	err := j.apply(&s.Inject)
	if !s.Quiet {
		s.out.End()
	}
	if err == nil {
		s.setEffectiveTime()
	}
	return err
}

func (s *simulation) report(i Item) {
	switch p := i.(type) {
	case injectedFailure:
		s.info(p.Text())
	default:
		if !s.Quiet {
			s.out.Item(i)
		}
	}
}

func (s *simulation) schedule(rep *Report) error {
	res, err := s.runScheduler()
	if err != nil {
		return err
	}
	rep.Result = res
	if s.Inject.Any() { // if nothing was injected, the unpack method has already printed these notes
		s.printNotes(res.Notes)
	}
	if s.Scores || s.Utilization {
		s.printScores(res.Scores)
	}
	if s.OnResult != nil {
		if err := s.OnResult(res); err != nil {
			return err
		}
	}
	if !s.Quiet {
		s.printSeparator()
		s.out.Summary(res.Changes)
	}
	return nil
}

func (s *simulation) runScheduler() (*sched.Result, error) {
	return sched.Schedule(sched.Input{
		CIB: s.cib, Now: s.now, Sanitized: s.Sanitized, Scores: s.Scores, Utilization: s.Utilization, TransitionID: 1,
		FeatureSet: featureSet,
	})
}

func (s *simulation) printScores(lines []sched.Line) {
	s.printSeparator()
	switch {
	case s.Scores && s.Utilization:
		s.out.Begin(partBoth)
	case s.Scores:
		s.out.Begin(partScores)
	default:
		s.out.Begin(partUtilization)
	}
	s.printScoreLines(lines)
	s.out.End()
}

func (s *simulation) printScoreLines(lines []sched.Line) {
	kinds := newUtilizationOrder(s.cib)
	for _, l := range lines {
		if l.Kind == sched.LineNote {
			s.info(l.Text)
			continue
		}
		s.out.Item(scoreLine{l, kinds})
	}
}

// execute simulates the transition and reports whether it completed.
func (s *simulation) execute(res *sched.Result) bool {
	s.printSeparator()
	if !s.Quiet {
		s.out.Begin(partTransition)
		defer s.out.End()
	}
	run := Run{
		CIB: s.cib, Graph: res.Graph, Cluster: res.Cluster, Now: s.Clock, Failures: s.Failures,
		Tell: s.report, Complain: s.out.Error,
	}
	if run.Execute() {
		return true
	}
	s.out.Error("Transition failed: terminated")
	s.out.Error("An invalid transition was produced")
	return false
}
