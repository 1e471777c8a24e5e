// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package readings

import "time"

// StorageSocket is the name of the socket on which the executor serves [Storage].
const StorageSocket = "lrmd-storage"

// Storage describes a node's SBD disks and DRBD resources.
type Storage struct {
	SBD  []SBDDisk
	DRBD *DRBD // nil if the kernel has no DRBD driver loaded
}

// An SBDDisk describes a disk that the executor monitors. The timeouts are valid only if the disk is readable.
type SBDDisk struct {
	Device            string
	Readable          bool
	Watchdog, MsgWait time.Duration
}

// DRBD describes the state of the DRBD driver.
type DRBD struct {
	Failed      bool // the driver's state could not be read
	Took        time.Duration
	Resources   []DRBDResource
	SplitBrains []DRBDSplitBrain
}

// A DRBDSplitBrain names a volume for which DRBD's split-brain handler has left a marker file.
type DRBDSplitBrain struct{ Resource, Volume string }

// A DRBDResource has the same JSON form as an element of the output of "drbdsetup status --json".
type DRBDResource struct {
	Name        string           `json:"name"`
	Role        string           `json:"role"`
	Devices     []DRBDDevice     `json:"devices"`
	Connections []DRBDConnection `json:"connections"`
}

// A DRBDDevice is a local volume. Amounts of data are in KiB.
type DRBDDevice struct {
	Volume       int     `json:"volume"`
	DiskState    string  `json:"disk-state"`
	Quorum       bool    `json:"quorum"`
	Size         float64 `json:"size"`
	Read         float64 `json:"read"`
	Written      float64 `json:"written"`
	LogWrites    float64 `json:"al-writes"`
	BitmapWrites float64 `json:"bm-writes"`
	UpperPending float64 `json:"upper-pending"`
	LowerPending float64 `json:"lower-pending"`
}

// A DRBDConnection is a resource's connection to one peer.
type DRBDConnection struct {
	PeerID      int              `json:"peer-node-id"`
	PeerRole    string           `json:"peer-role"`
	PeerDevices []DRBDPeerDevice `json:"peer_devices"`
}

// A DRBDPeerDevice is a volume on a peer. Amounts of data are in KiB.
type DRBDPeerDevice struct {
	Volume        int     `json:"volume"`
	DiskState     string  `json:"peer-disk-state"`
	Received      float64 `json:"received"`
	Sent          float64 `json:"sent"`
	Pending       float64 `json:"pending"`
	Unacked       float64 `json:"unacked"`
	PercentInSync float64 `json:"percent-in-sync"`
}
