# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
# A fake sg_persist and mpathpersist. Each disk is a directory that all nodes share. It has one file for each key,
# which contains the name of the node that registered the key.
set -- $(echo " $*" | tr = ' ')
while [ $# -gt 0 ]; do
	case $1 in
	-d) disk=/run/lab/disks/${2##*/} ;;
	-K | --param-rk) own=$2 ;;
	-S | --param-sark) key=$2 ;;
	-[kIRAr] | --register | --reserve | --preempt-abort) verb=$1 ;;
	-V) exit ;;
	esac
	shift
done
set -e
mkdir -p "$disk"
cd "$disk"
[ -z "$own" ] || [ "$(cat "$own")" = "$(uname -n)" ]
case $verb in
-k) ls | sed 's/^/  0x/' ;;
-r) [ ! -e .holder ] || echo "  Key=0x$(cat .holder)" ;;
-I | --register) uname -n >"$key" ;;
-R | --reserve) echo "$own" >.holder ;;
-A | --preempt-abort) rm "$key" && echo "$own" >.holder ;;
esac
