// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pengine/status"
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

const (
	maxSkew  = 2 * time.Second // Script reports the time in whole seconds
	fullDisk = 95              // percent
)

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

// OfMachines looks for problems in the facts that each node reported. It also looks for differences
// between nodes, using the first node that answered as the reference.
func OfMachines(answers []Answer) Findings {
	var f Findings
	var first *Answer
	for _, a := range answers {
		if a.Err != nil {
			f.fail("%v", a.Err)
			continue
		}
		if first == nil {
			first = &a
		}
		f.addMachine(a)
		f.addDifferences(*first, a)
	}
	return f
}

func (f *Findings) addMachine(a Answer) {
	if stopped := a.fact("stopped"); stopped != "" {
		f.fail("%s: these daemons are not running: %s; run 'crm cluster start %[1]s'", a.Node, stopped)
	}
	if n := a.number("links"); n > 0 {
		f.fail("%s: %d link(s) are down; run 'crm corosync status' on that node", a.Node, n)
	}
	if used := a.number("disk"); used >= fullDisk {
		f.fail("%s: the file system that holds /var/lib/pacemaker is %d%% full; free some space for the CIB", a.Node, used)
	}
	if !strings.Contains(a.fact("boot"), "enabled") {
		f.warn("%s: the cluster does not start at boot; run 'crm cluster enable %[1]s'", a.Node)
	}
	clock := time.Unix(a.number("clock"), 0)
	if skew := max(a.Asked.Sub(clock), clock.Sub(a.Answered)); skew > maxSkew {
		f.warn("%s: the clock is %s off from this machine's clock; run a time service on all nodes", a.Node, skew.Round(time.Second))
	}
}

func (f *Findings) addDifferences(first, a Answer) {
	if a.fact("authkey") != first.fact("authkey") {
		f.fail("%s: the authkey differs from that of %s; run 'crm cluster copy /etc/corosync/authkey' on a node "+
			"that has the correct key", a.Node, first.Node)
	}
	if a.fact("corosync.conf") != first.fact("corosync.conf") {
		f.warn("%s: corosync.conf differs from that of %s; see crm corosync diff", a.Node, first.Node)
	}
	if a.fact("release") != first.fact("release") {
		f.warn("%s runs %q, but %s runs %q; finish the upgrade", a.Node, a.fact("release"), first.Node, first.fact("release"))
	}
}

// AddCluster adds findings about the cluster status.
func (f *Findings) AddCluster(c *status.Cluster) {
	if !c.Quorate {
		f.fail("there is no quorum; see crm corosync status quorum")
	}
	for _, n := range c.Nodes {
		switch {
		case n.Unclean:
			f.fail("%s is unclean: it has to be fenced; see crm history node %[1]s", n.Name)
		case !n.Online:
			f.fail("%s is offline; see crm history node %[1]s", n.Name)
		case n.Standby || n.Maintenance:
			f.warn("%s is in standby or maintenance, so it cannot take over resources", n.Name)
		}
	}
	f.Errors = append(f.Errors, c.Errors...)
	if len(c.Failed) > 0 {
		f.fail("%d resource action(s) have failed; see crm status, then run crm resource cleanup", len(c.Failed))
	}
	if !c.Options.FencingEnabled || !c.HaveFencing {
		f.warn("there is no fencing, so if a node hangs, a resource can become active on two nodes; " +
			"add a fence device and set stonith-enabled=true")
	}
}
