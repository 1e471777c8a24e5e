#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: test/api/check.sh [COMMIT]
#
# This script fails if the exported Go API or the .proto files have changed incompatibly since COMMIT. The default is
# the last release. See "The Go API and the .proto files" in docs/contributing.md.
set -eu
cd "$(dirname "$0")/../.."
tree=$(pwd -P)
go=${GO:-go}
# A commit hook inherits these variables. They would hide the repositories that the tests create.
unset GIT_DIR GIT_INDEX_FILE GIT_WORK_TREE

release=${1:-$(sed -n 's/^const Latest = "\(.*\)"$/\1/p' test/release/release.go)}
if [ -z "$release" ]; then
	echo "$0: test/release/release.go has no line 'const Latest = \"COMMIT\"': restore it, or pass the commit as an argument" >&2
	exit 2
fi

# These are the settings of the Makefile, so that the build cache is shared.
export CGO_ENABLED=0 GOFLAGS="${GOFLAGS:--trimpath -buildvcs=false -tags=grpcnotrace}"

# The checker runs "go list", and must use the same Go release.
PATH=$("$go" env GOROOT)/bin:$PATH

BUF=$tree/bin/tools/buf
[ -x "$BUF" ] || BUF=$(go -C tools tool -n buf)
export BUF

# The checker is a module of its own, so "make test" does not run its tests.
go -C test/api test -vet=off .
go -C test/api build -o "$tree/bin/apicheck" .
exec bin/apicheck -tree "$tree" -release "$release" -buf "$BUF"
