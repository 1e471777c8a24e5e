<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="ping" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Pings hosts and sets a node attribute to the number of hosts that reply, times a multiplier. Rules can use the attribute to keep resources on well-connected nodes.
  </longdesc>
  <shortdesc lang="en">Node connectivity</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">
The file that records that the resource is started. The default is a file named after the resource in the agents' runtime directory.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="pidfile">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="dampen" reloadable="1">
      <longdesc lang="en">
How long to wait for further changes before the attribute is written.
      </longdesc>
      <shortdesc lang="en">Dampening</shortdesc>
      <content type="string" default="5s"/>
    </parameter>
    <parameter name="name" unique-group="name">
      <longdesc lang="en">
The name of the node attribute.
      </longdesc>
      <shortdesc lang="en">Attribute</shortdesc>
      <content type="string" default="pingd"/>
    </parameter>
    <parameter name="multiplier" reloadable="1">
      <longdesc lang="en">
The amount that each reachable host adds to the attribute.
      </longdesc>
      <shortdesc lang="en">Value of a host</shortdesc>
      <content type="integer" default="1"/>
    </parameter>
    <parameter name="host_list" required="1" reloadable="1">
      <longdesc lang="en">
The hosts to ping, separated by spaces.
      </longdesc>
      <shortdesc lang="en">Hosts</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="attempts" reloadable="1">
      <longdesc lang="en">
How many requests are sent to a host before it is considered unreachable.
      </longdesc>
      <shortdesc lang="en">Attempts</shortdesc>
      <content type="integer" default="3"/>
    </parameter>
    <parameter name="timeout" reloadable="1">
      <longdesc lang="en">
How many seconds to wait for each answer.
      </longdesc>
      <shortdesc lang="en">Reply timeout</shortdesc>
      <content type="integer" default="2"/>
    </parameter>
    <parameter name="options">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="failure_score" reloadable="1">
      <longdesc lang="en">
The monitor fails if the attribute's value is less than this.
      </longdesc>
      <shortdesc lang="en">Minimum value</shortdesc>
      <content type="integer" default="0"/>
    </parameter>
    <parameter name="failure_retries">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="integer"/>
    </parameter>
    <parameter name="use_fping">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="boolean"/>
    </parameter>
    <parameter name="debug">
      <longdesc lang="en">
Accepted for compatibility with existing configurations. It has no effect.
      </longdesc>
      <shortdesc lang="en">No effect</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="20s"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="monitor" timeout="60s" depth="0" interval="10s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
