// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import "slices"

// A Job is a fencing that this node runs.
type Job struct {
	target       Machine
	hasSucceeded bool
	isStale      bool // the target may have gained a claim since the job began
	isAnnounced  bool // Down is under way or has been accepted in this round
}

// IsStale reports whether the job's success is ignored, so that the target has to be fenced again.
func (j *Job) IsStale() bool { return j.isStale }

// BeginJob must be called before the first device of a fencing runs. While the target is a member, this node withholds
// Ready until [Member.EndJob].
func (m *Member) BeginJob(target Machine) *Job {
	// Only a trusted node sees every claim for a remote node.
	j := &Job{target: target, isStale: m.isInDoubt || target.isRemote() && !m.isTrusted}
	m.jobs = append(m.jobs, j)
	return j
}

// Succeed records that the devices have reset the target, or that an administrator has confirmed that it is down. This
// node sends Down in each round that lacks the target, until the job ends.
func (m *Member) Succeed(j *Job) {
	j.hasSucceeded = true
	m.proceed()
}

// EndJob ends a job for any reason: the target is accounted for, the devices have failed, the job is stale or withdrawn,
// or the target has stayed in the group past the deadline. That is safe at any time, even while a device still runs.
func (m *Member) EndJob(j *Job) {
	m.jobs = slices.DeleteFunc(m.jobs, func(other *Job) bool { return other == j })
	m.proceed()
}

// Declare says that a machine holds nothing now, for a reason other than a fencing. That is true of a guest if all other
// machines are accounted for, and none of them holds its container.
func (m *Member) Declare(target Machine) {
	if m.table != nil && !m.isLeaving && !m.declared[target] && m.mayBeDown(target) {
		m.declared[target] = true
		m.send(Message{Kind: Down, Machine: target, Position: m.table.position})
	}
}

func (m *Member) mayBeDown(target Machine) bool {
	return m.table.members[target] == nil && (!target.isRemote() || m.table.isOpen())
}

func (m *Member) announceFencings() {
	for _, j := range m.jobs {
		if j.hasSucceeded && !j.isStale && !j.isAnnounced && m.mayBeDown(j.target) {
			j.isAnnounced = true
			m.send(Message{Kind: Down, Machine: j.target, Position: m.table.position})
		}
	}
}

// onOwnDown handles the return of this member's Down.
func (m *Member) onOwnDown(target Machine, isValid bool) {
	delete(m.declared, target)
	for _, j := range m.jobs {
		j.isAnnounced = j.isAnnounced && (isValid || j.target != target)
	}
}

func (m *Member) outdateJobs(matches func(*Job) bool) {
	for _, j := range m.jobs {
		j.isStale = j.isStale || matches(j)
	}
}
