#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: interrupt.sh STEP COMMAND...
#
# Runs quorate adopt until it has performed the step whose description contains STEP. The command
# is killed by SIGPIPE when it announces the next step.
step=$1
shift
{
	"$@"
	echo $? >/run/interrupted
} | sed "/: $step/q"
[ "$(cat /run/interrupted)" = 141 ]
