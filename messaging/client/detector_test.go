// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/engine"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/server"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

func TestEvidenceIsReportedThroughSocket(t *testing.T) {
	l := conformance.NewLab(t, 2)
	l.Tune = func(c *engine.Config) { c.Totem.Token, c.Link = time.Hour, link.DefaultConfig(time.Hour) }
	l.StartAll()
	t.Cleanup(l.StopAll)
	l.AwaitWhole()
	path := filepath.Join(t.TempDir(), "m.sock")
	t.Cleanup(serve(t, l.Nodes[1].Engine, path))
	b := dial(t, path)
	l.Kill(2)
	w, err := b.WatchSilence(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	await := func(count int) []messaging.Silence {
		for {
			list, err := w.Next(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if len(list) == count {
				return list
			}
		}
	}
	silence := await(1)[0]
	evidence := messaging.Evidence{Node: silence.Node, Period: silence.Period, Source: messaging.EvidenceCrashDump, Detail: "\xff"}
	if err := b.ReportGone(t.Context(), evidence); err != nil {
		t.Fatal(err)
	}
	l.Await(1, false, 1)
	await(0)
	if err := b.ReportGone(t.Context(), evidence); !errors.Is(err, messaging.ErrStale) {
		t.Errorf("a second report returned %v", err)
	}
}

func TestEvidenceRequiresAdministrator(t *testing.T) {
	for _, method := range []string{pb.Detector_WatchSilence_FullMethodName, pb.Detector_ReportGone_FullMethodName} {
		if server.Methods()[method] != ipc.AccessAdmin {
			t.Errorf("%s is open to other users", method)
		}
	}
}
