// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Viewwatch prints one line for each quorum view that it receives. The line holds the
// Unix time in nanoseconds, whether the view is quorate, the ring ID and the members.
// Viewwatch waits for the daemon to start and reconnects if it exits.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/client"
)

// retry is the interval between attempts to connect to the daemon.
const retry = time.Millisecond

func main() {
	for {
		_ = watch(context.Background()) // retry until the daemon is back
		<-time.After(retry)
	}
}

func watch(ctx context.Context) error {
	socket := daemon.Paths{}.Socket("messagingd")
	if _, err := os.Stat(socket); err != nil {
		return err
	}
	bus, err := client.Dial(socket)
	if err != nil {
		return err
	}
	defer func() { _ = bus.Close() }()
	w, err := bus.WatchQuorum(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	for {
		v, err := w.Next(ctx)
		if err != nil {
			return err
		}
		show(time.Now(), v)
	}
}

func show(at time.Time, v messaging.QuorumView) {
	var members []string
	for _, n := range v.Nodes {
		if n.Member {
			members = append(members, fmt.Sprint(n.ID))
		}
	}
	quorate := 0
	if v.Quorate {
		quorate = 1
	}
	fmt.Println(at.UnixNano(), quorate, v.Ring, strings.Join(members, ","))
}
