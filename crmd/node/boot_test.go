// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"os"
	"testing"

	"github.com/quorate/quorate/internal/daemon"
)

func TestBootIDChangesWhenRunDirectoryIsEmptied(t *testing.T) {
	paths := daemon.Paths{Root: t.TempDir()}
	boot := func() string {
		if err := os.RemoveAll(paths.RunDir()); err != nil {
			t.Fatal(err)
		}
		if err := os.MkdirAll(paths.RunDir(), 0o700); err != nil {
			t.Fatal(err)
		}
		return bootID(paths)
	}
	first := boot()
	if again := bootID(paths); first == "" || again != first {
		t.Errorf("a restarted controller has boot ID %q, the first one had %q", again, first)
	}
	if boot() == first {
		t.Error("the boot ID outlived the run directory")
	}
}

func TestKernelUptimeIsIgnoredInsideAContainer(t *testing.T) {
	for _, tt := range []struct {
		name, root, namespace string
		parent                int
		want                  bool
	}{
		{name: "service of the machine", namespace: initialPIDNamespace, parent: 1, want: true},
		{name: "relocated node", root: "/srv/node1", namespace: initialPIDNamespace, parent: 1},
		{name: "container", namespace: "pid:[4026532201]", parent: 1},
		{name: "container in the host's PID namespace", namespace: initialPIDNamespace, parent: 812},
	} {
		if got := isWholeMachine(tt.root, tt.namespace, tt.parent); got != tt.want {
			t.Errorf("%s: isWholeMachine = %v, want %v", tt.name, got, tt.want)
		}
	}
	if age := bootAge(daemon.Paths{Root: t.TempDir()}); age != 0 {
		t.Errorf("a relocated node reports a boot age of %v", age)
	}
}
