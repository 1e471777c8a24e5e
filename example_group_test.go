// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorate_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/client"
)

// This example joins a process group, sends a message to all members and waits until that message comes back.
func Example_joinGroup() {
	if err := greet(context.Background(), "chat"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	// Output:
	// members: 1
	// node 1 says hello
}

func greet(ctx context.Context, name string) error {
	bus, err := client.Dial(os.Getenv("QUORATE_ROOT") + "/run/quorate/messagingd.sock")
	if err != nil {
		return err
	}
	defer bus.Close()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	group, err := bus.Join(ctx, name)
	if err != nil {
		return err
	}
	if err := group.Multicast(ctx, []byte("hello")); err != nil {
		return err
	}
	for {
		event, err := group.Next(ctx)
		if err != nil {
			return err
		}
		switch event := event.(type) {
		case *messaging.ConfigChange:
			fmt.Println("members:", len(event.Members))
		case *messaging.Message:
			fmt.Printf("node %d says %s\n", event.From.Node, event.Body)
			if event.From == group.Self() {
				return group.Leave(ctx)
			}
		}
	}
}
