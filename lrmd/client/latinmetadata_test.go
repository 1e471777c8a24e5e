// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/agents/metadata"
	"github.com/quorate/quorate/agents/ocf"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/classes"
	"github.com/quorate/quorate/lrmd/queue"
	"github.com/quorate/quorate/lrmd/runner"
	"github.com/quorate/quorate/lrmd/server"
)

// latin1Agent declares its metadata as ISO-8859-1, and has one letter in it that is not ASCII.
const latin1Agent = `#!/bin/sh
cat <<END
<?xml version="1.0" encoding="ISO-8859-1"?>
<resource-agent name="Green" version="1.0"><version>1.1</version>
<shortdesc lang="de">Gr` + "\xfc" + `n</shortdesc>
<parameters><parameter name="level" reloadable="1"><content type="string"/></parameter></parameters>
<actions><action name="reload-agent" timeout="20s"/></actions>
</resource-agent>
END
`

// The executor accepts metadata in Latin-1, so its clients must get that metadata too. Without it, the controller
// does not know which parameters are reloadable, and a change of such a parameter restarts the resource.
func TestMetadataInLatin1ReachesTheClient(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "test"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "test", "Green"), []byte(latin1Agent), 0o700); err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	class := ocf.New(ocf.Config{Dirs: []string{dir}, Env: []string{"PATH=/usr/bin:/bin"}, Exec: exec.Runner{Clock: clock.Runtime()}})
	local, err := runner.New(runner.Config{
		Classes: classes.Of(classes.Row{Name: "ocf", Class: class}), Queue: queue.DefaultConfig(1),
		Dir: t.TempDir(), Clock: clock.Runtime(), Log: log,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer local.Close()
	path := filepath.Join(t.TempDir(), "s")
	lis, err := ipc.Listen(path)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- ipc.Serve(ctx, server.New(local, server.Power{}, log), lis) }()
	defer func() { stop(); <-served }()
	remote, err := Dial(path)
	if err != nil {
		t.Fatal(err)
	}
	defer remote.Close()

	for name, e := range map[string]lrmd.Executor{"in process": local, "over the socket": remote} {
		text, err := e.Metadata(t.Context(), lrmd.Agent{Class: "ocf", Provider: "test", Type: "Green"})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if a, err := metadata.Parse([]byte(text)); err != nil || !a.Supports("reload-agent") {
			t.Errorf("%s: the metadata does not show that the agent can reload (error: %v)", name, err)
		}
	}
}
