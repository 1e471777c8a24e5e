#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: test/api/check.sh [COMMIT]
#
# This script fails if the Go packages that docs/operations/api.md lists, or the .proto files, have changed incompatibly
# since COMMIT. The default is the latest release. "make check" builds the tools and runs the script.
# It allows the changes in accepted.txt.
set -eu
cd "$(dirname "$0")/../.."
PATH=$(pwd -P)/bin/tools:$("${GO:-go}" env GOROOT)/bin:$PATH
release=${1:-$(sed -n 's/^const Latest = "\(.*\)"$/\1/p' test/release/release.go)}

old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
if ! git -c safe.directory='*' archive --output "$old/release.tar" "$release"; then
	echo "$0: the Git history lacks release $release: in a shallow clone, run 'git fetch --unshallow'" >&2
	exit 2
fi
tar -C "$old" -xf "$old/release.tar"

status=0
buf breaking --against "$old" >"$old/changes" || [ $? -eq 100 ] # 100 means that buf has found changes.
if sed 's/:[0-9]*:[0-9]*:/: /' "$old/changes" | grep -vFxf test/api/accepted.txt >&2; then
	status=1
fi

packages=$(sed -n '/^## Packages/,/^## /s/^|.*| \(`.*`\) |$/\1/p' "$old/docs/operations/api.md" | tr -d '`,')
if [ -z "$packages" ]; then
	echo "$0: found no packages in the first table of docs/operations/api.md" >&2
	exit 2
fi
for package in $packages; do
	(cd "$old" && apidiff -w "$old/api" "./$package")
	apidiff -incompatible "$old/api" "./$package" >"$old/changes"
	changes=$(sed "s|^- |$package: |" "$old/changes" | grep -vFxf test/api/accepted.txt || true)
	if [ -n "$changes" ]; then
		printf '%s has changed incompatibly since %s:\n%s\n' "$package" "$release" "$changes" >&2
		status=1
	fi
done
exit $status
