// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package systemd

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"
)

// An activation records what is known about a service with RemainAfterExit=yes since it last became active. The
// state of the unit is not enough to judge a stop. systemd forgets the settings of a masked unit, and does not say
// whether a failed unit ever had a daemon.
type activation struct {
	ID             uint64 `json:"id"`               // see service.activated
	HasStopCommand bool   `json:"has_stop_command"` // as of the last time that the unit file was loaded
	Oneshot        bool   `json:"oneshot"`
	Exited         bool   `json:"exited"` // the service was seen active without a main process
	HadDaemon      bool   `json:"had_daemon"`
	StopRequested  bool   `json:"stop_requested"` // the cluster has begun a stop, which has not succeeded
	StatusWorks    bool   `json:"status_works"`   // the service's init script has reported that the service runs
}

// needsStopCommand reports whether only a stop command can undo the start. In contrast, a service with a daemon has
// stopped when its processes are gone.
func (a activation) needsStopCommand() bool {
	return a.HasStopCommand && (a.Oneshot || a.Exited && !a.HadDaemon)
}

// updated returns the record with what u shows added to it.
func (a activation) updated(u unit) activation {
	s := u.service
	if a.ID != s.activated {
		a = activation{ID: s.activated}
	}
	if u.load == "loaded" {
		a.HasStopCommand, a.Oneshot = s.hasStopCommand && (s.remains || s.oneshot), s.oneshot
	}
	a.Exited = a.Exited || u.sub == "exited"
	a.HadDaemon = a.HadDaemon || s.hasDaemon
	return a
}

// An activationStore keeps the activation of each service until the cluster has stopped the service. I/O errors are
// ignored, because a full disk must not make an action fail. The record then lasts only as long as this process.
type activationStore struct {
	dir     string // "" if the records are not saved
	mu      sync.Mutex
	records map[string]activation // by unit name; guarded by mu
}

// observe updates and returns the record of a unit. If stopping is true, it also records the request to stop.
func (s *activationStore) observe(name string, u unit, stopping bool) activation {
	return s.update(name, u, func(a *activation) {
		a.StopRequested = a.StopRequested || stopping
		a.HadDaemon = a.HadDaemon || stopping && u.service.hasYoungProcess // If it survives the stop, the stop fails anyway.
	})
}

// update adds what u shows to the record of a unit, applies change to it, and returns it.
func (s *activationStore) update(name string, u unit, change func(*activation)) activation {
	if u.service.activated == 0 {
		return activation{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old, ok := s.records[name]
	if !ok && s.dir != "" {
		text, _ := os.ReadFile(filepath.Join(s.dir, name))
		_ = json.Unmarshal(text, &old)
	}
	a := old.updated(u)
	change(&a)
	s.records[name] = a
	if a != old && (a.HasStopCommand || old.HasStopCommand) && s.dir != "" {
		s.save(name, a)
	}
	return a
}

func (s *activationStore) save(name string, a activation) {
	path := filepath.Join(s.dir, name)
	text, err := json.Marshal(a)
	if errors.Join(err, os.MkdirAll(s.dir, 0o700), os.WriteFile(path+"~", text, 0o600)) == nil {
		_ = os.Rename(path+"~", path)
	}
}

func (s *activationStore) forget(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.records, name)
	if s.dir != "" {
		_ = os.Remove(filepath.Join(s.dir, name))
	}
}
