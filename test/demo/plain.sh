# shellcheck shell=bash disable=SC2034,SC2154
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The network setup for ordinary users. Each node is a directory and a loopback address.
# Every node can bind the web page's address, so there is no floating address to move.
# demo.sh sources this file or netns.sh, which defines the same functions.

net_up() { net=127.77.$(($$ % 254 + 1)) url=http://$net.100:18077/; }
net_down() { :; }

describe() { note "nodes at $net.1 to $net.3, files below $dir"; }

# become_in_node NODE COMMAND… replaces this shell with a command in the node's network.
become_in_node() { shift && exec "$@"; }
# in_client COMMAND… runs a command in the client's network.
in_client() { "$@"; }

unplug() { :; }
plug() { :; }

first_member() {
	cat <<END
  <primitive id="ready" class="ocf" provider="pacemaker" type="Dummy">
    <operations><op id="ready-mon" name="monitor" interval="5s" timeout="20s"/></operations>
  </primitive>
END
}

show_address() { :; }
look_more() { :; }
