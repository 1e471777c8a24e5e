// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

// buildOlderFakeWatchdog is a build script like buildFakeWatchdog, but builds the release $COMMIT.
const buildOlderFakeWatchdog = `set -e
mkdir $OUT/source && git -C ../../.. archive $COMMIT | tar -x -C $OUT/source && cd $OUT/source
sed -i 's/dog.Feed(timeout)/"a fake watchdog", error(nil)/' cmd/internal/lrmd/guard.go
go build -o $OUT/ ./cmd/{quorate,messagingd,cibd,lrmd,pengined,transitiond,crmd}`

var olderFakeWatchdogPrograms = variantFromScript(buildOlderFakeWatchdog).programs
