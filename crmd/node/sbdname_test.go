// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/daemon"
)

func TestWatchdogOfSBDCountsOnlyIfSBDKnowsTheNodesName(t *testing.T) {
	for _, c := range []struct {
		options, device string
		want            bool
	}{{"-n Not-The-Host", "sbd", true}, {"-n other", "sbd", false}, {"", "sbd", false}, {"", "/dev/watchdog", true}} {
		env := &daemon.Env{Log: slog.New(slog.DiscardHandler)}
		env.Paths.Root = t.TempDir()
		file := env.Paths.Abs("/etc/default/sbd")
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(`SBD_OPTS="`+c.options+"\"\n"), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		feed := requireNameKnownToSBD(env, c.device, "not-the-host", func(context.Context, time.Duration) (string, error) { return "", nil })
		if _, err := feed(t.Context(), 8*time.Second); (err == nil) != c.want {
			t.Errorf("%+v: arming returns %v", c, err)
		}
		if _, err := feed(t.Context(), 0); err != nil {
			t.Errorf("%+v: disarming returns %v", c, err)
		}
	}
}
