// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"github.com/quorate/quorate/cib"
	cibclient "github.com/quorate/quorate/cib/client"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/crmd"
	crmdclient "github.com/quorate/quorate/crmd/client"
)

// dial connects to the node's CIB daemon.
func dial(io *cli.IO, user string) (cib.Store, error) {
	c, err := cibclient.Dial(io.Socket("cibd"))
	if err != nil {
		return nil, err
	}
	if IsCalledByAgent(io) {
		c = c.WithAnyDisks()
	}
	return c.As(user), nil
}

// IsCalledByAgent reports whether the tool runs as a part of a resource agent's operation. That operation fails if the tool
// is slow or keeps failing, so a fault elsewhere in the cluster would cause the recovery of a healthy resource.
func IsCalledByAgent(io *cli.IO) bool { return io.Env("OCF_RESOURCE_INSTANCE") != "" }

// Controller connects to the node's controller.
func Controller(io *cli.IO) (crmd.Controller, error) {
	return crmdclient.Dial(io.Socket("crmd"))
}
