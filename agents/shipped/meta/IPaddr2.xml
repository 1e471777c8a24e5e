<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="IPaddr2" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Adds an IPv4 or IPv6 address to an interface of this node and announces the new location to the network. Stop removes the address.
  </longdesc>
  <shortdesc lang="en">Manages a floating IPv4 or IPv6 address</shortdesc>
  <parameters>
    <parameter name="ip" unique-group="address" required="1">
      <longdesc lang="en">
The address to add, such as 192.0.2.10 or 2001:db8::10.
      </longdesc>
      <shortdesc lang="en">IPv4 or IPv6 address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="nic">
      <longdesc lang="en">
The interface to add the address to, optionally followed by a colon and a label. The default is the interface whose directly connected network contains the address. It is required for link-local IPv6 addresses.
      </longdesc>
      <shortdesc lang="en">Network interface</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="cidr_netmask">
      <longdesc lang="en">
The prefix length (24) or, for IPv4, the netmask (255.255.255.0). The default is that of the connected network.
      </longdesc>
      <shortdesc lang="en">Prefix length</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="broadcast">
      <longdesc lang="en">
The IPv4 broadcast address. Use + for the last address of the network (the default) or - for the first.
      </longdesc>
      <shortdesc lang="en">Broadcast address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="iflabel">
      <longdesc lang="en">
A label for an IPv4 address, shown after the interface name.
      </longdesc>
      <shortdesc lang="en">Label</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="arp_count">
      <longdesc lang="en">
How many times the address is announced after a start, by gratuitous ARP or unsolicited neighbor advertisement. 0 disables announcements.
      </longdesc>
      <shortdesc lang="en">Number of announcements</shortdesc>
      <content type="integer" default="5"/>
    </parameter>
    <parameter name="arp_interval">
      <longdesc lang="en">
Milliseconds between announcements.
      </longdesc>
      <shortdesc lang="en">Interval of announcements in ms</shortdesc>
      <content type="integer" default="200"/>
    </parameter>
    <parameter name="arp_bg">
      <longdesc lang="en">
Whether to repeat the announcements in the background, so that the start does not wait for them.
      </longdesc>
      <shortdesc lang="en">Announce in the background</shortdesc>
      <content type="string" default="true"/>
    </parameter>
    <parameter name="nodad">
      <longdesc lang="en">
Use an IPv6 address immediately, without checking whether another machine has it.
      </longdesc>
      <shortdesc lang="en">No duplicate address detection</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="noprefixroute">
      <longdesc lang="en">
Do not add a route for the address's network.
      </longdesc>
      <shortdesc lang="en">No route for the prefix</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="preferred_lft">
      <longdesc lang="en">
The number of seconds for which the address is preferred as a source address, or "forever". With 0, outgoing connections use another address.
      </longdesc>
      <shortdesc lang="en">Preferred lifetime</shortdesc>
      <content type="string" default="forever"/>
    </parameter>
    <parameter name="lvs_support">
      <longdesc lang="en">
Support an LVS load balancer with direct routing, whose real servers have the IPv4 address on lo. The address is removed from lo while the resource runs on the node, and restored on stop.
      </longdesc>
      <shortdesc lang="en">Load balancer</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="lvs_ipv6_addrlabel">
      <longdesc lang="en">
Support an LVS load balancer with direct routing and an IPv6 address. The address gets its own address label, so that outgoing connections do not use it as their source.
      </longdesc>
      <shortdesc lang="en">Load balancer with IPv6</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="lvs_ipv6_addrlabel_value">
      <longdesc lang="en">
The label that lvs_ipv6_addrlabel uses. Choose one that "ip addrlabel list" does not show.
      </longdesc>
      <shortdesc lang="en">Label of the IPv6 address</shortdesc>
      <content type="integer" default="99"/>
    </parameter>
    <parameter name="mac">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="clusterip_hash">
      <longdesc lang="en">
Not supported. Clone instances cannot share one address, because Linux no longer has CLUSTERIP. Use a load balancer such as LVS.
      </longdesc>
      <shortdesc lang="en">Not supported</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="unique_clone_address">
      <longdesc lang="en">
Give each instance of a globally unique clone its own address, which is ip plus the instance number.
      </longdesc>
      <shortdesc lang="en">An address for each instance</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="arp_count_refresh">
      <longdesc lang="en">
How many times the address is announced during each monitor, for neighbors that missed the move.
      </longdesc>
      <shortdesc lang="en">Announcements per monitor</shortdesc>
      <content type="integer" default="0"/>
    </parameter>
    <parameter name="arp_sender">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="send_arp_opts">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="flush_routes">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="boolean"/>
    </parameter>
    <parameter name="run_arping">
      <longdesc lang="en">
Check first whether another machine has the IPv4 address, and fail the start if one does. The check takes two seconds.
      </longdesc>
      <shortdesc lang="en">Look for a duplicate address</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="network_namespace">
      <longdesc lang="en">
The network namespace of the interface (see ip-netns(8)). The default is the cluster's own namespace.
      </longdesc>
      <shortdesc lang="en">Network namespace</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="status" timeout="20s" depth="0" interval="10s"/>
    <action name="monitor" timeout="20s" depth="0" interval="10s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
