// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package handover

import (
	"strings"
	"testing"
	"time"
)

func TestUnsafeFenceDeviceIsAnObstacle(t *testing.T) {
	unfenced := running(t, `<primitive id="disk" class="stonith" type="fence_scsi"/>`, "")
	if got := unfenced.FencingObstacles(); got != nil {
		t.Errorf("without fencing: %q", got)
	}
	fenced, err := Read(strings.Replace(unfenced.Text, `value="false"`, `value="true"`, 1), time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	if got := fenced.FencingObstacles(); len(got) != 1 || !strings.HasPrefix(got[0], "disk cannot be used") {
		t.Errorf("with fencing: %q", got)
	}
}
