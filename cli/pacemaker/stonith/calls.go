// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonith

import (
	"context"

	"github.com/quorate/quorate/cli"
)

// An Action is a way in which [Fence] can fence a node.
type Action int

// These are the actions.
const (
	Reboot  Action = iota + 1 // reboot the node
	Off                       // turn the node off
	Confirm                   // tell the cluster that the node is safely down
)

// defaultTimeoutSeconds is how long a fence device may take to complete an action, unless --timeout is given.
const defaultTimeoutSeconds = 120

// Fence fences a node as stonith_admin does. It is meant for other front ends, such as the crm shell.
func Fence(ctx context.Context, io *cli.IO, a Action, name string) error {
	verb := map[Action]string{Reboot: "reboot", Off: "fence", Confirm: "confirm"}[a]
	o := &options{verb: verb, arg: name, timeout: defaultTimeoutSeconds}
	return o.do(ctx, io)
}
