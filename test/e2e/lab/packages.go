// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"path/filepath"
)

//go:embed packages.sh
var installPackages string

// Packages lists Debian packages to install on the nodes but not on the host.
type Packages struct {
	Names []string
	// Cache is a directory in which the installed packages are kept for later runs.
	Cache string
}

// addTo installs the packages into the cache if necessary, and copies them into an overlay layer.
func (p Packages) addTo(ctx context.Context, layer string) error {
	if len(p.Names) == 0 {
		return nil
	}
	for _, argv := range [][]string{
		append([]string{"unshare", "--mount", "--pid", "--kill-child", "sh", "-c", installPackages, "packages", p.Cache}, p.Names...),
		{"cp", "-a", filepath.Join(p.Cache, "upper") + "/.", layer},
	} {
		if out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("lab: cannot install packages in %s: %w\n%s", p.Cache, err, out)
		}
	}
	// Remove the apt sources, because the nodes cannot reach a mirror. "apt-get install"
	// then succeeds only for packages that are already installed.
	return writeFiles(layer,
		[]nodeFile{{"/etc/apt/apt.conf.d/zz-lab", 0o644, `Dir::Etc { SourceList "/dev/null"; SourceParts "/dev/null"; };`}})
}
