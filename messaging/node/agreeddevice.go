// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"

	"github.com/quorate/quorate/internal/atomicfile"
	"github.com/quorate/quorate/messaging/quorum"
)

// A deviceFile is a file that records which quorum device the cluster has adopted. A starting node uses the file
// to detect that the quorum device was changed while the node was down.
type deviceFile struct{ path, cluster string }

// A deviceRecord is the content of a deviceFile.
type deviceRecord struct {
	Cluster string `json:"cluster"`
	ID      uint64 `json:"id,string"`
	Votes   uint32 `json:"votes"`
}

// formerClusterDevice is a placeholder ID that matches no real quorum device. It replaces the
// recorded ID if the cluster has been renamed since the record was written.
const formerClusterDevice = math.MaxUint64

// load returns the ID and votes of the quorum device that the file records. It returns the
// zero value if the file does not exist.
//
// If the cluster has been renamed, load returns an ID that matches no device. The caller then takes the same
// precautions as after a change of the quorum device. The precautions are needed because renamed nodes cannot
// communicate with nodes that still use the old cluster name. An arbitration server treats the two groups as separate
// clusters, and can give its vote to both.
func (f deviceFile) load() (quorum.DeviceTerms, error) {
	var r deviceRecord
	data, err := os.ReadFile(f.path)
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return quorum.DeviceTerms{}, fmt.Errorf("node: read %s: %w", f.path, err)
	case r.ID != 0 && r.Cluster != f.cluster:
		r.ID = formerClusterDevice
	}
	return quorum.DeviceTerms{ID: r.ID, Votes: min(r.Votes, quorum.MaxVotes)}, nil
}

func (f deviceFile) save(terms quorum.DeviceTerms) error {
	data, err := json.Marshal(deviceRecord{Cluster: f.cluster, ID: terms.ID, Votes: terms.Votes})
	if err == nil {
		err = atomicfile.WriteFile(f.path, append(data, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("node: write %s: %w", f.path, err)
	}
	return nil
}
