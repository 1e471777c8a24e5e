// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The tests in this file stop a healthy remote connection and start it again. They cover the gap between those two
// actions. The resources on the remote node keep running during the gap.

// remoteBehindAddress describes a cluster for [tieConnectionToAddress].
const remoteBehindAddress = `cluster
remote
resource name=ip start=2s stop=2s
`

// tieConnectionToAddress orders the connection of the remote node after the resource "ip", and colocates the two. The
// connection then cannot migrate, and stays stopped while "ip" moves.
func tieConnectionToAddress(root *etree.Element) {
	constraints := document.Section(root, "constraints")
	document.Add(constraints, "rsc_order", "id", "order-far", "first", "ip", "then", "far")
	document.Add(constraints, "rsc_colocation", "id", "beside-far", "rsc", "far", "with-rsc", "ip", "score", "INFINITY")
	document.Add(constraints, "rsc_location", "id", "ip-not-far", "rsc", "ip", "node", "far", "score", "-INFINITY")
}

// linesAfterFirstStep returns a function that searches a trace for the given texts. The function ignores everything
// before the first step, and returns the matching lines.
func linesAfterFirstStep(texts ...string) func(string) string {
	return func(trace string) string {
		_, later, _ := strings.Cut(trace, "STEP ")
		var found strings.Builder
		for line := range strings.Lines(later) {
			for _, text := range texts {
				if strings.Contains(line, text) && !strings.Contains(line, "scheduler input") {
					found.WriteString("\n" + strings.TrimSpace(line))
				}
			}
		}
		return found.String()
	}
}

// This test checks a remote node that shuts down while its connection is moving. The cluster must stop the node's
// resources, and must not fence the node. In the control case, the node shuts down after the move.
func TestBusyRemoteNodeShutsDownWhileItsConnectionRestarts(t *testing.T) {
	v := variant{edit: tieConnectionToAddress, text: remoteBehindAddress + `resource name=web prefer=far
standby node=host:far for=60s
shutdown node=far for=100s after=1s`}
	keepsGuarantees(t, v.without(" after=1s"), v, linesAfterFirstStep("the fence agent starts"))
}

// This test checks that a remote node is not fenced because of a clean executor restart. The node's connection has been
// disabled, so the cluster is stopping the node's resources. Meanwhile, the executor restarts on the cluster node that
// holds the connection. In the control case, the executor crashes instead.
func TestExecutorRestartDoesNotFenceRemoteNodeThatIsBeingEmptied(t *testing.T) {
	const text = `cluster
remote
resource name=web prefer=far stop=8s
connection do=disable for=40s
restart-lrmd node=host:far on=stop after=1s`
	control := variant{text: strings.Replace(text, "restart-lrmd", "kill daemon=lrmd", 1)}
	keepsGuarantees(t, control, variant{text: text}, linesAfterFirstStep("the fence agent starts"))
}
