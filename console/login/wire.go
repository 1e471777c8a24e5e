// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package login

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"syscall"
	"time"
)

// Socket is the path on which systemd accepts connections for the login helper.
const Socket = "/run/quorate-console-login.sock"

// ErrRefused is returned for a wrong name, a wrong password and an account that may not
// log in. Using one error keeps a client from telling these cases apart.
var ErrRefused = errors.New("login: refused")

const (
	maxPacket    = 64 << 10
	replyTimeout = 20 * time.Second // the time limit for one reply; allows for a slow directory server
)

// These are the requests that the login helper accepts. The first request on a connection must be opLogin,
// opCheck or opSummary. The other requests are allowed only after a login.
const (
	opLogin   = "login"
	opCheck   = "check"
	opSummary = "summary"
	opConnect = "connect"
	opReport  = "report"
)

type request struct {
	Op, User, Daemon string
	Password         []byte
	From             int64 // the start of a report's time range, in Unix time
	Stamp            Stamp // the state of the account at the login
}

type reply struct {
	Refused  bool
	Error    string
	Identity string
	Stamp    Stamp
	Revoked  string // why the account no longer allows the login
}

// send writes v to the socket as one JSON packet. If the argument "file" is not nil, the packet also carries that
// file's descriptor.
func send(c *net.UnixConn, v any, file *os.File) error {
	data, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var rights []byte
	if file != nil {
		rights = syscall.UnixRights(int(file.Fd()))
	}
	_, _, err = c.WriteMsgUnix(data, rights, nil)
	return err
}

func readRequest(c *net.UnixConn) (r request, err error) {
	data := make([]byte, maxPacket)
	defer clear(data)
	n, err := c.Read(data)
	if err == nil {
		err = json.Unmarshal(data[:n], &r)
	}
	return r, err
}

func readReply(c *net.UnixConn) (r reply, file *os.File, err error) {
	data, control := make([]byte, maxPacket), make([]byte, syscall.CmsgSpace(4))
	n, nc, _, _, err := c.ReadMsgUnix(data, control)
	if err != nil {
		return r, nil, err
	}
	if err := json.Unmarshal(data[:n], &r); err != nil {
		return r, nil, err
	}
	if list, _ := syscall.ParseSocketControlMessage(control[:nc]); len(list) == 1 {
		if fds, _ := syscall.ParseUnixRights(&list[0]); len(fds) == 1 {
			// Make the descriptor nonblocking, so that closing the file interrupts a pending Read.
			_ = syscall.SetNonblock(fds[0], true)
			file = os.NewFile(uintptr(fds[0]), "login helper")
		}
	}
	return r, file, nil
}
