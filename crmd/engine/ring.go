// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"maps"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

const (
	// settingKeys is the prefix of the cmap keys that hold the ring's effective settings.
	settingKeys = "runtime.config."
	// nodeKeys is the prefix of the cmap keys that hold the entries of the nodelist.
	nodeKeys = "nodelist.node."
	// settingsPollInterval is how often the ring's settings are read. A reload can change them
	// without changing the quorum view.
	settingsPollInterval = 2 * clock.Housekeeping
)

// ringSettings holds the settings that were last reported to the core.
type ringSettings struct {
	mu        sync.Mutex
	timeouts  step.RingTimeouts // guarded by mu
	positions map[string]int    // guarded by mu
	// The field fencing holds the core's latest [step.AnnounceFencing], and announced is the last one that the current
	// messaging daemon has received.
	fencing   atomic.Pointer[step.AnnounceFencing]
	announced *step.AnnounceFencing // guarded by mu
}

// watchSettings reports changes of the ring's settings to the core.
func (e *Engine) watchSettings(ctx context.Context) {
	for e.sleep(ctx, clock.UntilMultiple(e.cfg.Clock, settingsPollInterval)) {
		e.readSettings(ctx)
	}
}

// readSettings reads the ring's timeouts and nodelist, and reports them to the core if they have changed.
// If the messaging daemon does not answer, the previous values stay in force.
func (e *Engine) readSettings(ctx context.Context) {
	e.settings.mu.Lock()
	defer e.settings.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, settingsPollInterval)
	defer cancel()
	e.reportTimeouts(ctx)
	e.reportNodeList(ctx)
	e.announceFencing(ctx)
}

// onMessagingConnected exchanges the settings with a messaging daemon that may have restarted.
func (e *Engine) onMessagingConnected(ctx context.Context) {
	e.settings.mu.Lock()
	e.settings.announced = nil
	e.settings.mu.Unlock()
	e.readSettings(ctx)
}

// announceFencing passes the core's latest announcement on. After a failure, the next poll tries again.
func (e *Engine) announceFencing(ctx context.Context) {
	admin, ok := e.cfg.Bus.(messaging.Admin)
	latest := e.settings.fencing.Load()
	if !ok || latest == e.settings.announced {
		return
	}
	if err := admin.SetCmap(ctx, messaging.CmapEntry{Key: messaging.FencingKey, Type: "str", Value: latest.Value}); err != nil {
		e.cfg.Log.Debug("cannot tell the messaging daemon whether the cluster fences", "error", err.Error())
		return
	}
	e.settings.announced = latest
}

func (e *Engine) reportTimeouts(ctx context.Context) {
	entries, err := e.cfg.Bus.Cmap(ctx, settingKeys)
	if err != nil {
		return
	}
	var t step.RingTimeouts
	for _, entry := range entries {
		ms, err := strconv.ParseUint(entry.Value, 10, 32)
		if err != nil {
			continue
		}
		switch entry.Key {
		case settingKeys + "totem.token":
			t.Token = time.Duration(ms) * time.Millisecond
		case settingKeys + "totem.consensus":
			t.Consensus = time.Duration(ms) * time.Millisecond
		case settingKeys + "quorum.hold":
			t.Hold = time.Duration(ms) * time.Millisecond
		}
	}
	if t.Token > 0 && t != e.settings.timeouts {
		e.settings.timeouts = t
		e.post(t)
	}
}

func (e *Engine) reportNodeList(ctx context.Context) {
	entries, err := e.cfg.Bus.Cmap(ctx, nodeKeys)
	if err != nil {
		return
	}
	positions := map[string]int{}
	for _, entry := range entries {
		index, field, _ := strings.Cut(strings.TrimPrefix(entry.Key, nodeKeys), ".")
		if at, err := strconv.Atoi(index); err == nil && (field == "name" || strings.HasSuffix(field, "_addr")) {
			positions[entry.Value] = at
		}
	}
	if !maps.Equal(positions, e.settings.positions) {
		e.settings.positions = positions
		e.post(step.NodeList{Positions: positions})
	}
}
