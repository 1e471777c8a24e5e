// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"
)

// A Verb is the type of a request from a cluster node to a remote node.
type Verb string

// The request types. Any cluster node may send Claim. The remote node accepts the other requests only from the cluster
// node that sent the last successful Claim.
const (
	// Claim asks for control of the remote node.
	Claim Verb = "claim"
	// Check asks whether the sender still controls the remote node.
	Check Verb = "check"
	// Release ends the sender's control of the remote node, so that no cluster node controls it.
	Release Verb = "release"
	attach  Verb = "attach"
)

// A Hold records which cluster node controls a remote node. The zero value means that no
// cluster node does.
type Hold struct {
	Node string // name of the remote node
	Host string // name of the controlling cluster node
}

func (h Hold) is(o Hold) bool { return h.Node == o.Node && strings.EqualFold(h.Host, o.Host) }

type request struct {
	Verb Verb
	Hold Hold
	// Age is how long the sender has been trying to deliver the request.
	Age time.Duration `json:",omitempty"`
	// Reconnects is a copy of [Target.Reconnects].
	Reconnects bool `json:",omitempty"`
}

// The began method returns the time at which the sender first tried to deliver the request, or the zero time if
// that is unknown. Call it as soon as the request arrives.
func (r request) began() time.Time {
	if r.Age <= 0 {
		return time.Time{}
	}
	return time.Now().Add(-r.Age)
}

type answer struct {
	// The Hold field names the cluster node that was in control when the remote node handled the request. The request
	// was granted if the reply and the request have the same Hold.
	Hold Hold
	// Fault explains why the remote node could not execute the request.
	Fault string
}

// maxFrame is the maximum size of a request or reply in bytes.
const maxFrame = 4096

func send(w io.Writer, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

// receive reads exactly one frame and no more, because stream data may follow it.
func receive(r io.Reader, v any) error {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return err
	}
	if size > maxFrame {
		return fmt.Errorf("frame of %d bytes exceeds the limit of %d", size, maxFrame)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return err
	}
	return json.Unmarshal(body, v)
}
