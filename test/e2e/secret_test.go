// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"crypto/md5" //nolint:gosec // cibsecret uses MD5 checksums
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// passwordFenceAgent is a fence agent that succeeds only with the correct password.
const passwordFenceAgent = `#!/bin/sh
in=$(cat)
case "$in" in
*action=metadata*) echo '<resource-agent name="fence_locked"><parameters><parameter name="port"/></parameters><actions><action name="off"/><action name="reboot"/></actions></resource-agent>' ;;
*passwd=geheim*) case "$in" in *action=reboot*) echo fenced >>"$QUORATE_ROOT/fenced" ;; esac ;;
*) echo "login failed" >&2; exit 1 ;;
esac
`

// This test checks that fencing works if the fence device's password is stored in a file on each node. The CIB
// holds only the placeholder lrm:// instead of the password.
func TestFencingUsesStoredPassword(t *testing.T) {
	b := startBare(t)
	sum := md5.Sum([]byte("geheim")) //nolint:gosec // cibsecret uses MD5 checksums
	for _, n := range b.Members() {
		for path, f := range map[string]struct {
			text string
			mode os.FileMode
		}{
			"usr/sbin/fence_locked":                            {passwordFenceAgent, 0o755},
			"var/lib/pacemaker/lrm/secrets/device/passwd":      {"geheim", 0o644},
			"var/lib/pacemaker/lrm/secrets/device/passwd.sign": {hex.EncodeToString(sum[:]), 0o644},
			"fenced": {"", 0o666},
		} {
			path = filepath.Join(b.Dir, n.Name, path)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(f.text), f.mode), os.Chmod(path, f.mode)); err != nil {
				t.Fatal(err)
			}
		}
	}
	one, three := b.Members()[0], b.Members()[2]
	b.run(one, "cibadmin", "-R", "-o", "resources", "-X", `<resources><primitive id="device" class="stonith" type="fence_locked">
<instance_attributes id="device-params"><nvpair id="device-list" name="pcmk_host_list" value="node3"/><nvpair id="device-passwd" name="passwd" value="lrm://"/></instance_attributes></primitive></resources>`)
	bare.Kill(three)
	lab.Until(t, settleTimeout, "node3 is fenced", func() error {
		for _, n := range b.Members()[:2] {
			if text, err := os.ReadFile(filepath.Join(b.Dir, n.Name, "fenced")); err == nil && strings.Contains(string(text), "fenced") {
				return nil
			}
		}
		return errors.New("no node has fenced node3")
	})
}
