// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/cmap"
	"github.com/quorate/quorate/messaging/tokengap"
)

// adviceEvery is the minimum interval between two log messages that recommend a longer token timeout.
const adviceEvery = time.Hour

// suggestTokenTimeout logs a message that suggests a longer token timeout if this node has waited at least
// Config.TokenWarning for a token. Such a wait means that the token timeout nearly expired.
func (e *Engine) suggestTokenTimeout() {
	t := &e.traffic
	gap := t.gaps.Take()
	if e.cfg.TokenWarning <= 0 || gap < e.cfg.TokenWarning || t.advised != 0 && e.now-t.advised < adviceEvery {
		return
	}
	t.advised = e.now
	e.announce("warning", "TOTEM", "Token was received after %d ms, the token timeout is %d ms. "+
		"Consider a token timeout of %d ms, or run 'quorate doctor' to find out what delays the nodes or their network.",
		gap.Milliseconds(), e.cfg.Totem.Token.Milliseconds(), tokengap.Least(gap).Milliseconds())
}

// gapsPrefix is the prefix of the cmap keys that report token gaps. A gap is the time between
// two consecutive tokens. The keys give the longest gap overall, and the longest gap in each
// recent hour, newest first.
const gapsPrefix = statsPrefix + "token_gap."

func (e *Engine) gapEntries() []messaging.CmapEntry {
	now, wall, gaps := e.cfg.Clock.Now(), e.cfg.Clock.Wall(), &e.traffic.gaps
	out := []messaging.CmapEntry{cmap.Uint(gapsPrefix+"since", 64, uint64(max(wall.Add(gaps.Since()-now).UnixMilli(), 0)))}
	add := func(name string, g tokengap.Gap) {
		out = append(out, delayEntries(gapsPrefix+name+".", wall.Add(g.End-now), g.Length)...)
	}
	if g := gaps.Worst(); g.Length > 0 {
		add("worst", g)
	}
	for i, g := range gaps.Recent(now) {
		add(fmt.Sprint(i), g)
	}
	return out
}
