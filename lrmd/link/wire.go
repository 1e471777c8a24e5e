// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// A Verb is what a cluster node asks of a remote machine.
type Verb string

// The verbs. All but Claim are for the holder alone.
const (
	// Claim makes who asks the holder.
	Claim Verb = "claim"
	// Check asks whether it still is.
	Check Verb = "check"
	// Release leaves the machine without a holder.
	Release Verb = "release"
	attach  Verb = "attach"
)

// A Hold says who holds a remote machine. The zero value is nobody.
type Hold struct {
	Node string // the machine's name in the cluster
	Host string // the cluster node
}

func (h Hold) is(o Hold) bool { return h.Node == o.Node && strings.EqualFold(h.Host, o.Host) }

type request struct {
	Verb Verb
	Hold Hold
}

type answer struct {
	// Hold is what counted for the request: it was granted if that is its own.
	Hold Hold
	// Fault is why the machine could not do it.
	Fault string
}

// maxFrame bounds a request or an answer.
const maxFrame = 4096

func send(w io.Writer, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

// receive reads no byte beyond its frame: streams may follow.
func receive(r io.Reader, v any) error {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return err
	}
	if size > maxFrame {
		return fmt.Errorf("a frame of %d bytes, the limit is %d", size, maxFrame)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return err
	}
	return json.Unmarshal(body, v)
}
