// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import "sync"

// An activation records what has been observed about a service since the service last became
// active.
//
// The record matters mainly for a service with RemainAfterExit=yes. To judge whether such a
// service has stopped, the cluster must know whether the service has stop commands and whether
// it had a daemon. systemd cannot always answer these questions: it discards the settings of a
// masked unit, and it does not report whether a failed unit ever had a daemon.
type activation struct {
	ID             uint64 `json:"id"`               // see service.activated
	HasStopCommand bool   `json:"has_stop_command"` // set only for Type=oneshot or RemainAfterExit=yes; kept if the unit is masked
	Oneshot        bool   `json:"oneshot"`
	Exited         bool   `json:"exited"` // the service was seen active without a main process
	HadDaemon      bool   `json:"had_daemon"`
	StopRequested  bool   `json:"stop_requested"` // the cluster has begun a stop, but it has not succeeded yet
	StopSucceeded  bool   `json:"stop_succeeded"` // the service has failed, but its stop commands were seen to succeed
	StatusWorks    bool   `json:"status_works"`   // the init script's status action has reported "running"
	// RanOutOfMemory is set if the out-of-memory killer ended the service before the cluster had requested a stop. The
	// killed process is assumed to have been the service's daemon. A kill during the stop does not set the field,
	// because the killed process might have been a stop command.
	RanOutOfMemory bool `json:"ran_out_of_memory,omitempty"`
	// RanAtStop is set if the service belongs to a resource that is not cloned, and still had a process when the cluster
	// began to stop it. Its ExecStop= commands must then succeed, because the process may be only a client of the real
	// service, as "docker run" is. If the daemon has already died, those commands often fail for that reason alone.
	RanAtStop bool `json:"ran_at_stop,omitempty"`
	// ExecStopFailed is set if RanAtStop is, and an ExecStop= command was seen to fail.
	ExecStopFailed bool `json:"exec_stop_failed,omitempty"`
}

// needsStopCommand reports whether the service counts as stopped only after its stop commands have run. That is the
// case for a service that has stop commands but no daemon. For a service with a daemon, see the field RanAtStop.
// If RanOutOfMemory is set, the method assumes that the killed process was a daemon, and
// returns false.
func (a activation) needsStopCommand() bool {
	return a.HasStopCommand && !a.RanOutOfMemory && (a.Oneshot || a.Exited && !a.HadDaemon)
}

// hasLostStopCommand reports whether systemd would skip the stop commands that the service needs. That happens if the
// file of an active service is masked or removed. The argument is the current state of the service.
func (a activation) hasLostStopCommand(u unit) bool {
	return isActive(u) && a.needsStopCommand() && !u.service.hasStopCommand
}

// updated returns a copy of the activation record that includes the information in the unit state u.
func (a activation) updated(u unit) activation {
	s := u.service
	if a.ID != s.activated {
		a = activation{ID: s.activated}
	}
	if u.load == "loaded" {
		a.HasStopCommand, a.Oneshot = s.hasStopCommand && (s.remains || s.oneshot), s.oneshot
	}
	if u.load == "loaded" && u.active == "failed" && !s.isHalfStarted && !s.stopUnproven && !s.stopFailed {
		a.StopSucceeded = true
	}
	a.Exited = a.Exited || u.sub == "exited"
	a.HadDaemon = a.HadDaemon || s.hasDaemon
	a.RanOutOfMemory = a.RanOutOfMemory || s.ranOutOfMemory && !a.StopRequested
	a.ExecStopFailed = a.ExecStopFailed || a.RanAtStop && s.execStopFailed
	return a
}

// An activationStore keeps the activation record of each service until the service is known to be stopped. All
// records are kept in memory. A record is also saved on disk if its HasStopCommand or RanAtStop field is set.
type activationStore struct {
	dir     string // "" if the records are not saved
	mu      sync.Mutex
	records map[string]activation // by unit name; guarded by mu
}

// observe adds the unit state u to the activation record of the named unit, and returns the record. If stopping is
// true, observe also records that a stop has been requested.
func (s *activationStore) observe(name string, u unit, stopping bool) activation {
	return s.update(name, u, func(a *activation) { a.StopRequested = a.StopRequested || stopping })
}

// The update method adds the unit state u to the activation record of the named unit. It then lets the callback
// modify the record, and returns the modified record.
func (s *activationStore) update(name string, u unit, change func(*activation)) activation {
	if u.service.activated == 0 {
		return activation{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old, ok := s.records[name]
	if !ok {
		loadRecord(s.dir, name, &old)
	}
	a := old.updated(u)
	change(&a)
	s.records[name] = a
	if a != old && (a.HasStopCommand || old.HasStopCommand || a.RanAtStop || old.RanAtStop) {
		saveRecord(s.dir, name, a)
	}
	return a
}

// requestStop records that a stop of the named unit has been requested. It does nothing unless the store already has a
// record for the unit, and that record says that the unit has stop commands.
func (s *activationStore) requestStop(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a, ok := s.records[name]; ok && a.HasStopCommand {
		a.StopRequested = true
		s.records[name] = a
		saveRecord(s.dir, name, a)
	}
}

func (s *activationStore) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.records, name)
	removeRecord(s.dir, name)
}
