// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorate_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/pengine/status"
)

// This example follows the CIB and reports the state of the resource web until it is running.
func Example_watchStatus() {
	if err := awaitResource(context.Background(), "web"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	// Output:
	// web is not running
	// web is running on node1
}

func awaitResource(ctx context.Context, id string) error {
	store, err := client.Dial(os.Getenv("QUORATE_ROOT") + "/run/quorate/cibd.sock")
	if err != nil {
		return err
	}
	defer store.Close()
	watch, err := store.Watch(ctx)
	if err != nil {
		return err
	}
	defer watch.Close()

	var root *etree.Element
	for first := true; ; first = false {
		change, err := watch.Next(ctx)
		if err != nil {
			return err // A long-running program would wait a moment and start a new watch.
		}
		if root, err = applyChange(root, change); err != nil {
			return err
		}
		cluster, err := status.Unpack(root, status.Settings{Now: time.Now()})
		if err != nil {
			return err
		}
		if r := cluster.FindResource(id, status.MatchExact); r != nil && len(r.Nodes(false)) > 0 && !r.Is(status.Failed) {
			fmt.Println(id, "is running on", r.Nodes(false)[0].Name)
			return nil
		}
		if first {
			fmt.Println(id, "is not running")
		}
	}
}

// applyChange returns the CIB after a change. The first change of a watch is a snapshot, and so is any later change
// that replaces the whole CIB.
func applyChange(root *etree.Element, change cib.Change) (*etree.Element, error) {
	if change.Snapshot != nil {
		return document.Parse(change.Snapshot)
	}
	patchset, err := document.Parse(change.Patchset)
	if err != nil {
		return nil, err
	}
	return patch.Apply(root, patchset)
}
