// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorate_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/client"
)

// This example sets a transient attribute of the local node, as attrd_updater does, and reads it back.
func Example_changeAttribute() {
	if err := setAttribute(context.Background(), "uplink", "fast"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	// Output:
	// uplink is fast on node1
}

func setAttribute(ctx context.Context, name, value string) error {
	store, err := client.Dial(os.Getenv("QUORATE_ROOT") + "/run/quorate/cibd.sock")
	if err != nil {
		return err
	}
	defer store.Close()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	// Set Node to choose another node, or Permanent to keep the value across restarts.
	if err := store.SetAttr(ctx, cib.AttrUpdate{Name: name, Value: value}); err != nil {
		return err
	}
	attrs, err := store.Attrs(ctx, name, "")
	for _, a := range attrs {
		fmt.Println(a.Name, "is", a.Value, "on", a.Node)
	}
	return err
}
