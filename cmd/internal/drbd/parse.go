// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package drbd

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/readings"
)

// parseStatus parses the output of "drbdsetup status --json", which needs DRBD 9.
func parseStatus(text []byte) ([]readings.DRBDResource, error) {
	var resources []readings.DRBDResource
	if err := json.Unmarshal(text, &resources); err != nil {
		return nil, fmt.Errorf("parse the output of drbdsetup: %w", err)
	}
	return resources, nil
}

// fields holds the name:value pairs of one line of "drbdsetup events2".
type fields map[string]string

// number returns the value of a field, or 0 if the field is missing or invalid.
func (f fields) number(name string) float64 {
	n, _ := strconv.ParseUint(f[name], 10, 64)
	return float64(n)
}

// parseEvents parses the output of "drbdsetup events2 --now --statistics" for DRBD 8.4. Each line describes one
// object. The line of a resource comes first, and is followed by the lines of its only connection and its volumes.
func parseEvents(text []byte) ([]readings.DRBDResource, error) {
	var resources []readings.DRBDResource
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != "exists" {
			continue
		}
		f := fields{}
		for _, word := range words[2:] {
			name, value, _ := strings.Cut(word, ":")
			f[name] = value
		}
		switch kind := words[1]; {
		case kind == "-":
			return resources, nil
		case kind == "resource":
			resources = append(resources, readings.DRBDResource{Name: f["name"], Role: f["role"]})
		case len(resources) > 0:
			addObject(&resources[len(resources)-1], kind, f)
		}
	}
	return nil, errors.New("the output of drbdsetup is incomplete")
}

func addObject(r *readings.DRBDResource, kind string, f fields) {
	volume := int(f.number("volume"))
	switch {
	case kind == "connection":
		r.Connections = append(r.Connections, readings.DRBDConnection{PeerID: int(f.number("peer-node-id")), PeerRole: f["role"]})
	case kind == "device":
		r.Devices = append(r.Devices, readings.DRBDDevice{
			Volume:       volume,
			DiskState:    f["disk"],
			Quorum:       true, // DRBD 9 reports the same if its quorum feature is off, and DRBD 8.4 has no such feature.
			Size:         f.number("size"),
			Read:         f.number("read"),
			Written:      f.number("written"),
			LogWrites:    f.number("al-writes"),
			BitmapWrites: f.number("bm-writes"),
			UpperPending: f.number("upper-pending"),
			LowerPending: f.number("lower-pending"),
		})
	case kind == "peer-device" && len(r.Connections) > 0:
		c := &r.Connections[len(r.Connections)-1]
		c.PeerDevices = append(c.PeerDevices, readings.DRBDPeerDevice{
			Volume:        volume,
			DiskState:     f["peer-disk"],
			Received:      f.number("received"),
			Sent:          f.number("sent"),
			Pending:       f.number("pending"),
			Unacked:       f.number("unacked"),
			PercentInSync: percentInSync(r.Devices, volume, f.number("out-of-sync")),
		})
	}
}

// percentInSync returns the share of a volume that the peer has too, rounded to two decimal places.
func percentInSync(devices []readings.DRBDDevice, volume int, outOfSync float64) float64 {
	i := slices.IndexFunc(devices, func(d readings.DRBDDevice) bool { return d.Volume == volume })
	if i < 0 || devices[i].Size == 0 {
		return 0
	}
	return max(0, math.Round(10000*(1-outOfSync/devices[i].Size))/100)
}
