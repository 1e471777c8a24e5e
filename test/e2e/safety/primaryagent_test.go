// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

// primaryAgent is a promotable agent whose promoted instance holds the address in its "address" parameter. A change of
// that parameter needs a restart. The agent logs "twice" if two nodes hold the same address.
const primaryAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/} address=$OCF_RESKEY_address
case $1 in monitor | meta-data) ;; *) echo "$1 $address $node" >>witness.log ;; esac
case $1 in
meta-data) echo '<resource-agent name="primary"><version>1.1</version><parameters>
<parameter name="address"><content type="string"/></parameter></parameters>
<actions><action name="promote"/><action name="demote"/></actions></resource-agent>' ;;
start) echo >state-db-$node ;;
promote) echo >state-$address-$node; [ "$(cat state-$address-* | wc -l)" = 1 ] || echo twice >>witness.log ;;
demote) rm -f state-$address-$node ;;
stop) rm -f state-db-$node state-$address-$node ;;
monitor) [ -e state-$address-$node ] && exit 8; [ -e state-db-$node ] || exit 7 ;;
esac
`

func promotionScore(node, score string) string {
	return "crm_attribute -n master-db -l forever -N " + node + " -v " + score + ";"
}
