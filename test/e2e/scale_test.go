// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test starts 300 resources on sixteen nodes that share one machine. That takes 4,800 probes,
// and every node has to apply each probe result to its CIB.
func TestSixteenNodesStart300Resources(t *testing.T) {
	const resources = 300
	b := startBareOf(t, 16, lightTree(t))
	one := b.Members()[0]
	b.run(one, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	var list strings.Builder
	for i := range resources {
		fmt.Fprintf(&list, `<primitive id="r%d" class="ocf" provider="test" type="light"/>`, i)
	}
	began := time.Now()
	b.run(one, "cibadmin", "-R", "-o", "resources", "-X", "<resources>"+list.String()+"</resources>")
	var answers []time.Duration
	look := time.NewTicker(time.Second) // poll rarely, because crm_mon competes with the cluster for CPU time
	defer look.Stop()
	lab.Until(t, 10*time.Minute, "all resources run", func() error {
		<-look.C
		asked := time.Now()
		out := b.run(one, "crm_mon", "-1")
		answers = append(answers, time.Since(asked))
		if n := strings.Count(out, "Started node"); n != resources {
			return fmt.Errorf("%d resources are running", n)
		}
		return nil
	})
	slices.Sort(answers)
	t.Logf("FIGURE %d resources started on 16 nodes: %v; crm_mon meanwhile: median %v, longest %v",
		resources, time.Since(began), answers[len(answers)/2], answers[len(answers)-1])
}

// lightAgent is a cheap agent that uses only shell builtins.
const lightAgent = `#!/bin/sh
state=$HA_RSCTMP/light-$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) echo '<resource-agent name="light"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) echo up >"$state" ;;
stop) : >"$state" ;;
monitor) [ -s "$state" ] || exit 7 ;;
esac
`

// lightTree creates a temporary source tree that contains only the resource agent ocf:test:light.
func lightTree(t *testing.T) string {
	t.Helper()
	tree := t.TempDir()
	dir := filepath.Join(tree, "agents/scripts/ocf/test")
	err := errors.Join(os.Chmod(filepath.Dir(tree), 0o755), os.MkdirAll(dir, 0o755),
		os.WriteFile(filepath.Join(dir, "light"), []byte(lightAgent), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	return tree
}
