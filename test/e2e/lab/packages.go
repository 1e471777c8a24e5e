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

// Packages are Debian's packages that the nodes have and this machine has not.
type Packages struct {
	Names []string
	// Cache is a folder that keeps the installation for later labs.
	Cache string
}

// addTo installs the packages unless the cache has them, and copies them into a layer.
func (p Packages) addTo(ctx context.Context, layer string) error {
	if len(p.Names) == 0 {
		return nil
	}
	for _, argv := range [][]string{
		append([]string{"unshare", "--mount", "--pid", "--kill-child", "sh", "-c", installPackages, "packages", p.Cache}, p.Names...),
		{"cp", "-a", filepath.Join(p.Cache, "upper") + "/.", layer},
	} {
		if out, err := exec.CommandContext(ctx, argv[0], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("lab: install packages in %s: %w\n%s", p.Cache, err, out)
		}
	}
	// Nodes reach no mirror: apt-get install succeeds just for what they have.
	return writeFiles(layer, []file{{"/etc/apt/apt.conf.d/zz-lab", 0o644, `Dir::Etc { SourceList "/dev/null"; SourceParts "/dev/null"; };`}})
}
