// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/status"
)

// A Severity says how urgent a finding is. A higher value is more urgent.
type Severity int

// These are the severities.
const (
	OK       Severity = iota
	Unknown           // something could not be checked
	Warning           // the services run, but the administrator should act
	Critical          // a service is down, or the cluster could not recover from a failure
)

func (s Severity) String() string { return [...]string{"OK", "UNKNOWN", "WARNING", "CRITICAL"}[s] }

// A Code identifies a kind of finding. Scripts may rely on the codes, but not on the text.
type Code string

// These are the codes of the findings. The page docs/operations/check.md explains them.
const (
	Unchecked     Code = "unchecked"
	NoQuorum      Code = "no-quorum"
	QuorumDevice  Code = "quorum-device"
	Daemon        Code = "daemon"
	NodeUnclean   Code = "node-unclean"
	NodeOffline   Code = "node-offline"
	Link          Code = "link"
	Token         Code = "token"
	Pause         Code = "pause"
	Disk          Code = "disk"
	Clock         Code = "clock"
	Certificate   Code = "certificate"
	RingConfig    Code = "corosync-conf"
	Authkey       Code = "authkey"
	NoFencing     Code = "no-fencing"
	ProtectionOff Code = "protection-off"
	FenceDevice   Code = "fence-device"
	Unfenceable   Code = "unfenceable"
	Watchdog      Code = "watchdog"
	SBD           Code = "sbd"
	DLM           Code = "dlm"
	Blocked       Code = "blocked"
	ServiceDown   Code = "service-down"
	Duplicate     Code = "service-duplicate"
	Failure       Code = "failure"
	AgentMissing  Code = "agent-missing"
	Standby       Code = "standby"
	Maintenance   Code = "maintenance"
	LeftoverBan   Code = "leftover-ban"
	Discarded     Code = "discarded"
	Configuration Code = "configuration"
)

// Codes lists all codes. Causes come before their usual consequences, and findings of equal severity have this order.
func Codes() []Code {
	return []Code{
		Unchecked, DLM, Daemon, NodeUnclean, NodeOffline, Link, NoQuorum, QuorumDevice, Disk, NoFencing, FenceDevice, Unfenceable,
		Watchdog, SBD, ServiceDown, Duplicate, Blocked, AgentMissing, Failure, Token, Pause, Clock, Certificate, RingConfig, Authkey,
		ProtectionOff, Standby, Maintenance, LeftoverBan, Discarded, Configuration,
	}
}

// A Finding is one problem.
type Finding struct {
	Severity Severity
	Code     Code
	Subjects []string // the nodes or resources that have the problem
	Text     string   // the problem and its cause, on one line
	Command  string   // the command to run next, or ""
	On       string   // the node on which to run the command, or "" for any node
}

// String returns the text and the next command on one line.
func (f Finding) String() string {
	switch {
	case f.Command == "":
		return f.Text + "."
	case f.On != "":
		return f.Text + ". Next, on " + f.On + ": " + f.Command
	}
	return f.Text + ". Next: " + f.Command
}

// Worst returns the highest severity among the findings, or OK if there are none.
func Worst(findings []Finding) Severity {
	worst := OK
	for _, f := range findings {
		worst = max(worst, f.Severity)
	}
	return worst
}

// An Observation holds what is known about a cluster. Any part may be missing, and is then not checked.
type Observation struct {
	Now time.Time
	CIB *etree.Element
	// Status replaces a missing CIB for the checks of quorum and nodes.
	Status *status.Cluster
	// Machines holds the reports of the machines. The first is the observer's own, and the links that it describes
	// explain why other nodes are absent.
	Machines []machine.Report
	// Answering says, for the address of a link that is down, whether a machine answers there in other ways. An address
	// that was not tried has no entry.
	Answering map[string]bool
	// SBD holds an error message for each of the observer's SBD disks, or "" if the disk is readable.
	SBD []string
	// Stat is os.Stat, or nil if the observer cannot see the files that the configuration names.
	Stat func(path string) (fs.FileInfo, error)
	// Unchecked holds a message for each part that the observer should have seen but could not.
	Unchecked []string
}

// Check returns the problems in an observation, most urgent first.
func Check(o Observation) []Finding {
	c := &checker{Observation: o, absences: map[string]absence{}, explained: map[string]bool{}}
	for _, text := range o.Unchecked {
		c.add(Unknown, Unchecked, nil, "%s", text)
	}
	c.checkMachines()
	c.checkRings()
	if o.CIB != nil {
		c.checkCIB()
	} else if o.Status != nil {
		c.checkStatus(o.Status, true)
	}
	c.reportAbsences()
	for i, f := range c.findings {
		// Agents, logs and other nodes supply parts of the text.
		c.findings[i].Text = quote.Line(strings.TrimRight(f.Text, ". "))
		c.findings[i].Command, c.findings[i].On = quote.Line(f.Command), quote.Line(f.On)
	}
	order := Codes()
	slices.SortStableFunc(c.findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), slices.Index(order, a.Code)-slices.Index(order, b.Code))
	})
	return c.findings
}

type checker struct {
	Observation
	findings  []Finding
	absences  map[string]absence // by node
	explained map[string]bool    // the primitives of the services that have been reported as down
}

// add records a finding. The result is valid until the next call.
func (c *checker) add(s Severity, code Code, subjects []string, format string, args ...any) *Finding {
	c.findings = append(c.findings, Finding{Severity: s, Code: code, Subjects: subjects, Text: fmt.Sprintf(format, args...)})
	return &c.findings[len(c.findings)-1]
}

// has reports whether a finding with the code concerns the subject.
func (c *checker) has(code Code, subject string) bool {
	return slices.ContainsFunc(c.findings, func(f Finding) bool { return f.Code == code && slices.Contains(f.Subjects, subject) })
}

// next sets the command to run. It quotes the arguments, so that a name cannot change the meaning of a pasted command.
func (f *Finding) next(command string, args ...string) *Finding {
	for _, arg := range args {
		command += " " + quote.Shell(arg)
	}
	f.Command = command
	return f
}

// groups collects the subjects that have the same problem, in the order of their first occurrence.
type groups[K comparable] struct {
	keys     []K
	subjects map[K][]string
}

func (g *groups[K]) add(key K, subject string) {
	if g.subjects == nil {
		g.subjects = map[K][]string{}
	}
	if g.subjects[key] == nil {
		g.keys = append(g.keys, key)
	}
	if !slices.Contains(g.subjects[key], subject) {
		g.subjects[key] = append(g.subjects[key], subject)
	}
}

func (g *groups[K]) all(yield func(K, []string) bool) {
	for _, key := range g.keys {
		if !yield(key, g.subjects[key]) {
			return
		}
	}
}

// maxListed is the number of names that a text lists in full.
const maxListed = 8

// list joins names as in a sentence.
func list(names []string) string {
	switch n := len(names); {
	case n < 2:
		return strings.Join(names, "")
	case n > maxListed:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed-1], ", "), n-maxListed+1)
	default:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
}

// subject returns the names followed by the verb in the right number.
func subject(names []string, singular, plural string) string {
	if len(names) == 1 {
		return names[0] + " " + singular
	}
	return list(names) + " " + plural
}
