// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/crmd/machine"
)

const (
	maxSkew = 2 * time.Second
	// A disk must be short of space in both relative and absolute terms, because a few percent of a large disk are plenty.
	lowPercent, lowBytes   = 90, 5 << 30
	fullPercent, fullBytes = 95, 1 << 30
	// These are the remaining lifetimes of a certificate that give a warning and a critical finding.
	expiresSoon, expiresNow = 30 * 24 * time.Hour, 7 * 24 * time.Hour
)

func (c *checker) checkMachines() {
	var reports []machine.Report
	for _, m := range c.Machines {
		if m.Failure != "" {
			c.add(Unknown, Unchecked, []string{m.Node}, "the disks and the clock of %s were not checked: %s", m.Node, m.Failure)
			continue
		}
		reports = append(reports, m)
		if len(m.AbandonedLockspaces) > 0 {
			// This explains why daemons are down, and starting them would not help.
			c.add(Critical, DLM, []string{m.Node}, "%s has abandoned DLM lockspaces (%s), and must be reset, or fenced from another node",
				m.Node, list(m.AbandonedLockspaces)).next("stonith_admin --reboot", m.Node)
		} else if len(m.Silent) > 0 {
			c.reportDaemons(m.Node, m.Silent)
		}
		for _, d := range m.Disks {
			c.checkDisk(m.Node, d)
		}
	}
	c.checkDLMFencing(reports)
	c.checkClocks(reports)
	c.checkCertificates(reports)
	c.checkRingConfigs(reports)
	c.checkSBD()
}

func (c *checker) reportDaemons(node string, names []string) {
	f := c.add(Critical, Daemon, []string{node}, "%s: these daemons are not running or do not answer: %s", node, list(names))
	if slices.Contains(names, "messagingd") && slices.Contains(names, "crmd") {
		f.next("systemctl start pacemaker; journalctl -e -u 'quorate-*'").On = node
	} else {
		f.next("systemctl status", "quorate-"+names[0]).On = node
	}
}

func (c *checker) checkDLMFencing(reports []machine.Report) {
	var nodes []string
	for _, m := range reports {
		if m.DLMCannotFence {
			nodes = append(nodes, m.Node)
		}
	}
	if len(nodes) > 0 {
		c.add(Critical, DLM, nodes, "DLM on %s cannot request fencing without libstonithd, so the loss of a node would block all its locks",
			list(nodes)).next("apt install libstonithd26").On = nodes[0]
	}
}

func (c *checker) checkDisk(node string, d machine.Disk) {
	severity, command := Warning, "df -h"
	var text string
	switch used := percentUsed(d.Size, d.Free); {
	case used >= lowPercent && d.Free < lowBytes:
		text = fmt.Sprintf("is %d%% full", used)
		if used >= fullPercent && d.Free < fullBytes {
			severity = Critical
		}
	case percentUsed(d.Inodes, d.FreeInodes) < lowPercent:
		return
	}
	if used := percentUsed(d.Inodes, d.FreeInodes); used >= lowPercent && severity != Critical {
		text, command = fmt.Sprintf("has used %d%% of its inodes", used), "df -i"
		if used >= fullPercent {
			severity = Critical
		}
	}
	c.add(severity, Disk, []string{node}, "%s: the file system that holds %s %s", node, d.Path, text).next(command, d.Path).On = node
}

func percentUsed(total, free uint64) int {
	if total == 0 {
		return 0
	}
	return int(100 * (float64(total-min(free, total)) / float64(total)))
}

// checkClocks compares each clock with the median, so that it blames the right node if the observer's own clock is wrong.
func (c *checker) checkClocks(reports []machine.Report) {
	if len(reports) < 2 {
		return
	}
	sorted := slices.SortedStableFunc(slices.Values(reports), func(a, b machine.Report) int { return cmp.Compare(offset(a), offset(b)) })
	reference := sorted[len(sorted)/2]
	if lower := sorted[(len(sorted)-1)/2]; offset(lower).Abs() < offset(reference).Abs() {
		reference = lower
	}
	for _, m := range reports {
		skew := offset(m) - offset(reference)
		if skew.Abs() <= maxSkew+uncertainty(m)+uncertainty(reference) {
			continue
		}
		direction := "ahead of"
		if skew < 0 {
			direction = "behind"
		}
		c.add(Warning, Clock, []string{m.Node}, "the clock of %s is %s %s that of %s, so date rules and failure timeouts are unreliable",
			m.Node, skew.Abs().Round(time.Second), direction, reference.Node).next("timedatectl").On = m.Node
	}
}

// offset estimates how far a machine's clock is ahead of the observer's clock.
func offset(m machine.Report) time.Duration {
	if m.Asked.IsZero() {
		return 0
	}
	return m.Clock.Sub(m.Asked) - uncertainty(m)
}

func uncertainty(m machine.Report) time.Duration { return max(m.Answered.Sub(m.Asked), 0) / 2 }

func (c *checker) checkCertificates(reports []machine.Report) {
	var expiring groups[machine.Certificate]
	for _, m := range reports {
		for _, cert := range m.Certificates {
			if cert.Expires.Sub(c.Now) < expiresSoon {
				expiring.add(machine.Certificate{Path: cert.Path, Expires: cert.Expires.UTC()}, m.Node)
			}
		}
	}
	for cert, nodes := range expiring.all {
		severity, verb := Warning, "expires"
		if cert.Expires.Sub(c.Now) < expiresNow {
			severity = Critical
		}
		if cert.Expires.Before(c.Now) {
			verb = "expired"
		}
		c.add(severity, Certificate, nodes, "the certificate %s on %s %s on %s and must be renewed",
			cert.Path, list(nodes), verb, cert.Expires.Format(time.DateOnly)).next("openssl x509 -noout -subject -dates -in", cert.Path).On = nodes[0]
	}
}

func (c *checker) checkRingConfigs(reports []machine.Report) {
	var configs groups[string]
	for _, m := range reports {
		if m.Config != "" {
			configs.add(m.Config, m.Node)
		}
	}
	var most []string
	for _, nodes := range configs.all {
		if len(nodes) > len(most) {
			most = nodes
		}
	}
	for _, nodes := range configs.all {
		if nodes[0] != most[0] {
			c.add(Warning, RingConfig, nodes, "%s: corosync.conf differs from that of %s", list(nodes), list(most)).next("crm corosync diff")
		}
	}
}

func (c *checker) checkSBD() {
	faults := slices.DeleteFunc(slices.Clone(c.SBD), func(s string) bool { return s == "" })
	severity := Warning
	if len(c.SBD)-len(faults) < sbd.Majority(len(c.SBD)) {
		severity = Critical
	}
	for _, fault := range faults {
		c.add(severity, SBD, nil, "an SBD disk is unusable: %s", fault).next("quorate sbd list")
	}
}
