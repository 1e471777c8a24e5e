#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Prints the license and notices of each module that is linked into the programs.
set -eu
cd "$(dirname "$0")/.."
: "${GO=go}"

modules=$($GO list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/...)
modules="The-Go-standard-library $($GO env GOVERSION) $($GO env GOROOT)
$modules"

echo "The programs of Quorate contain these modules, under the terms below."
echo "$modules" | sort -u | while read -r module version dir; do
	[ -n "$module" ] || continue
	printf '\n======== %s %s\n' "$module" "$version"
	found=
	for f in "$dir"/LICENSE* "$dir"/LICENCE* "$dir"/License* "$dir"/COPYING* "$dir"/NOTICE*; do
		[ -f "$f" ] || continue
		found=yes
		printf '\n'
		cat "$f"
	done
	[ -n "$found" ] || { echo "$module has no license file in $dir and cannot be shipped" >&2; exit 1; }
done
