// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rgmanager

import (
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/services"
)

// Tools returns rgmanager's commands.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "clustat", Short: clustatShort, Run: runClustat},
		{Name: "clusvcadm", Short: clusvcadmShort, Run: runClusvcadm},
	}
}

// A view describes the cluster in rgmanager's terms.
type view struct{ *services.Cluster }
