// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/step"
)

// The statements type holds the facts that the checkers have extracted from a controller's log messages.
type statements struct {
	isFenced bool // the controller has been told that its own node was fenced
	// gaveUpOn lists the fencing targets that have reached stonith-max-attempts. A target is removed from the list when
	// its fencing is requested again.
	gaveUpOn []string
	// gaveUpUnfencing lists the nodes that the controller has stopped trying to unfence.
	gaveUpUnfencing []string
}

func (c *controller) noteLog(a step.Log) {
	switch s := &c.said; {
	case a.Msg == "this node was allegedly just fenced":
		s.isFenced = true
	case strings.HasPrefix(a.Msg, "giving up on fencing"):
		target, _ := a.Attrs[1].(string)
		s.gaveUpOn = append(s.gaveUpOn, target)
	case strings.HasPrefix(a.Msg, "unfencing failed") && a.Attrs[3] == false: // Attrs[3] is the value of will_retry
		target, _ := a.Attrs[1].(string)
		s.gaveUpUnfencing = append(s.gaveUpUnfencing, target)
	case strings.HasPrefix(a.Msg, "Requesting fencing"):
		isRequested := func(target string) bool { return strings.HasSuffix(a.Msg, " "+target) }
		s.gaveUpOn = slices.DeleteFunc(s.gaveUpOn, isRequested)
		s.gaveUpUnfencing = slices.DeleteFunc(s.gaveUpUnfencing, isRequested)
	}
}

// hasGivenUpFencing reports whether the DC has stopped trying to fence the target because of a device error. The
// error must appear in the fencing history. Once the DC has given up, the cluster waits for a change or for an
// administrator, even if the device starts working again.
func hasGivenUpFencing(able []*machine, target *machine) bool {
	dc := target.w.dc()
	return slices.Contains(able, dc) && slices.Contains(dc.controller.said.gaveUpOn, target.name) &&
		showsFencingFailure(dc, target, errDevice.Error())
}

// hasGivenUpUnfencing reports whether the DC has used up its attempts to unfence the target. It relies on the DC's
// log rather than the fencing history, because an administrator may have cleared that history.
func hasGivenUpUnfencing(able []*machine, target *machine) bool {
	dc := target.w.dc()
	return slices.Contains(able, dc) && slices.Contains(dc.controller.said.gaveUpUnfencing, target.name)
}
