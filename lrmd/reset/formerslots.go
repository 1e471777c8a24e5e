// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/atomicfile"
)

// This file frees a node's old SBD slots after the node's host name or SBD settings have changed. The node has
// stopped monitoring those slots, and announces the change in the CIB. However, a peer that was down can gain
// quorum before it has seen the announcement. If that peer wrote a poison pill to an old slot, the pill would
// count as delivered although the node keeps running.

// slotsFile records the SBD slots that this node monitored most recently. The file survives a reboot, and only
// root can change it.
const slotsFile = "/var/lib/corosync/sbd-slots.json"

// watchedSlots describes the SBD slots of one node. The node has one slot on each disk, and all these slots have
// the same name.
type watchedSlots struct {
	Name    string
	Devices []string
}

// devicesNotIn returns the devices that s lists and the argument does not list. If s and the argument have different
// slot names, the method returns all devices of s.
func (s watchedSlots) devicesNotIn(other watchedSlots) []string {
	return slices.DeleteFunc(slices.Clone(s.Devices), func(device string) bool {
		return strings.EqualFold(s.Name, other.Name) && slices.Contains(other.Devices, device)
	})
}

// vacateFormerSlots frees the slots that this node no longer watches. Call it once the current disks are available, and
// before the node may run resources.
//
// Errors are only logged, because a node must be able to start after a broken disk has been replaced.
func (g *Guard) vacateFormerSlots(ctx context.Context) {
	if disks.DaemonPID(g.Paths) != 0 {
		return // The sbd daemon may have taken over the slots.
	}
	g.slotsMu.Lock()
	defer g.slotsMu.Unlock()
	former, err := readSlots(g.Paths.Abs(slotsFile))
	if err != nil {
		g.Log.Error("cannot read the list of SBD slots that this node previously watched",
			"file", g.Paths.Abs(slotsFile), "error", err.Error())
	}
	g.savedSlots = former
	abandoned := former.devicesNotIn(g.currentSlots())
	if len(abandoned) == 0 {
		return
	}
	g.Log.Info("freeing the SBD slots that this node no longer watches", "slot", former.Name, "devices", abandoned)
	if err := disks.Vacate(ctx, g.Clock, abandoned, former.Name); err != nil {
		g.Log.Error("cannot free an SBD slot that this node no longer watches; a node that writes a poison pill there would "+
			"wrongly count this node as fenced, so make sure that no other node still uses that disk",
			"slot", former.Name, "error", err.Error())
	}
	if ctx.Err() == nil {
		g.saveSlotsLocked(watchedSlots{former.Name, former.devicesNotIn(watchedSlots{former.Name, abandoned})})
	}
}

// recordSlots records the SBD slots that this node monitors. Call it only after the controller has confirmed the slot
// name, because recording a wrong name is harmful. For example, suppose that node1 is configured with node2's slot name
// by mistake and records that name. Once the mistake is corrected, node1 would mistake node2's slots for its own old
// slots, and would free them.
func (g *Guard) recordSlots() {
	g.slotsMu.Lock()
	defer g.slotsMu.Unlock()
	if current := g.currentSlots(); len(current.devicesNotIn(g.savedSlots)) > 0 {
		g.saveSlotsLocked(current)
	}
}

func (g *Guard) currentSlots() watchedSlots {
	g.mu.Lock()
	defer g.mu.Unlock()
	return watchedSlots{Name: g.settings.Node, Devices: g.settings.Devices}
}

// saveSlotsLocked writes slotsFile. The caller must hold slotsMu but not mu, because a slow disk must not keep the
// watchdog from being fed. A failed write is not repeated until the executor restarts.
func (g *Guard) saveSlotsLocked(s watchedSlots) {
	g.savedSlots = s
	if err := writeSlots(g.Paths.Abs(slotsFile), s); err != nil {
		g.Log.Error("cannot record which SBD slots this node watches", "file", g.Paths.Abs(slotsFile), "error", err.Error())
	}
}

// readSlots returns the slots that a file records, or none if the file does not exist.
func readSlots(path string) (watchedSlots, error) {
	var s watchedSlots
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err
}

func writeSlots(path string, s watchedSlots) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	text, _ := json.Marshal(s) // cannot fail for strings
	return atomicfile.WriteFile(path, text, 0o600)
}
