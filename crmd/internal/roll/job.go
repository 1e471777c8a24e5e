// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package roll

import "slices"

// A Job is a fencing that this node runs.
type Job struct {
	target Machine

	hasSucceeded bool
	isStale      bool // the target may have come back since the job began
	isAnnounced  bool // Down has been sent in this round
}

// IsStale reports whether the job's success no longer counts, so that the target has to be fenced again.
func (j *Job) IsStale() bool { return j.isStale }

// BeginJob must be called before the first device of a fencing runs. While the target is a member, this node withholds
// Ready until [Member.EndJob].
func (m *Member) BeginJob(target Machine) *Job {
	j := &Job{target: target, isStale: m.isLeaving}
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

func (m *Member) announceFencings() {
	for _, j := range m.jobs {
		if j.hasSucceeded && !j.isStale && !j.isAnnounced && m.table.members[j.target] == nil {
			j.isAnnounced = true
			m.send(Message{Kind: Down, Target: j.target})
		}
	}
}
