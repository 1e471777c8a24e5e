// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/crmd/machine"
)

// Script is a shell script that prints facts about a node, one "NAME VALUE" pair per line.
const Script = `cd "$QUORATE_ROOT/"
echo clock $(date +%s)
echo release $(quorate crm version)
echo corosync.conf $(sha256sum <etc/corosync/corosync.conf)
echo authkey $(sha256sum <etc/corosync/authkey)
echo stopped $(for d in messagingd cibd lrmd pengined transitiond crmd; do systemctl is-active --quiet quorate-$d || echo $d; done)
echo boot $(systemctl is-enabled quorate.target pacemaker.service)
echo disk $(df --output=pcent var/lib/pacemaker | tr -cd 0-9)
echo links $(corosync-cfgtool -s | grep -c disconnected)`

// An Answer holds the output of running [Script] on one node. It also records when the caller started the script
// and when the output arrived. Both times come from the caller's clock.
type Answer struct {
	Node, Text      string
	Err             error
	Asked, Answered time.Time
}

func (a Answer) fact(name string) string {
	for line := range strings.Lines(a.Text) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func (a Answer) startsAtBoot() bool { return strings.Contains(a.fact("boot"), "enabled") }

// number returns a numeric fact, or 0 if it is missing.
func (a Answer) number(name string) int64 {
	n, _ := strconv.ParseInt(a.fact(name), 10, 64)
	return n
}

// Findings holds messages that say what is wrong and how to fix it.
type Findings struct{ Errors, Warnings []string }

func (f *Findings) fail(format string, args ...any) {
	f.Errors = append(f.Errors, fmt.Sprintf(format, args...))
}

func (f *Findings) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}

// OfCluster judges an observation together with the answers. The answers add what only a login can show: the state of
// the machines that the cluster cannot reach, the keys, the releases and whether the cluster starts at boot.
func OfCluster(o health.Observation, answers []Answer) Findings {
	var f Findings
	var first *Answer
	o.Machines = slices.Clone(o.Machines)
	for _, a := range answers {
		if a.Err != nil {
			f.fail("%v", a.Err)
			continue
		}
		first = cmp.Or(first, &a)
		if !a.startsAtBoot() && slices.ContainsFunc(answers, Answer.startsAtBoot) {
			f.warn("%s: the cluster does not start at boot, unlike on other nodes; "+
				"run 'crm cluster enable %[1]s' or 'crm cluster disable --all'", a.Node)
		}
		f.addSetup(*first, a)
		i := slices.IndexFunc(o.Machines, func(m machine.Report) bool { return m.Node == a.Node })
		if i >= 0 && o.Machines[i].Failure == "" {
			continue
		}
		if i >= 0 {
			o.Machines = slices.Delete(o.Machines, i, i+1)
		}
		o.Machines = append(o.Machines, a.report())
		if n := a.number("links"); n > 0 {
			f.fail("%s: %d link(s) are down; run 'quorate check' on that node", a.Node, n)
		}
	}
	f.add(health.Check(o))
	return f
}

// report converts the answer into the report that the node's controller would have given.
func (a Answer) report() machine.Report {
	config, _, _ := strings.Cut(a.fact("corosync.conf"), " ")
	return machine.Report{
		Node:     a.Node,
		Clock:    time.Unix(a.number("clock"), 0),
		Asked:    a.Asked,
		Answered: a.Answered,
		Silent:   strings.Fields(a.fact("stopped")),
		Config:   config,
		// The script reports only a percentage.
		Disks: []machine.Disk{{Path: "/var/lib/pacemaker", Size: 100, Free: uint64(max(100-a.number("disk"), 0))}},
	}
}

// addSetup compares a machine with the first machine that answered.
func (f *Findings) addSetup(first, a Answer) {
	if a.fact("authkey") != first.fact("authkey") {
		f.fail("%s: the authkey differs from that of %s; run 'crm cluster copy /etc/corosync/authkey' on a node "+
			"that has the correct key", a.Node, first.Node)
	}
	if a.fact("release") != first.fact("release") {
		f.warn("%s runs %q, but %s runs %q; finish the upgrade", a.Node, a.fact("release"), first.Node, first.fact("release"))
	}
}

// alwaysErrors lists the findings that make "crm cluster health" fail even if they are not critical.
var alwaysErrors = []health.Code{health.NodeOffline, health.Link, health.Failure, health.AgentMissing}

func (f *Findings) add(findings []health.Finding) {
	for _, found := range findings {
		if found.Severity == health.Critical || slices.Contains(alwaysErrors, found.Code) {
			f.fail("%s", found)
		} else {
			f.warn("%s", found)
		}
	}
}
