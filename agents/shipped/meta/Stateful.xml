<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Stateful" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Records its role in a file and sets a promotion score, as a real promotable agent does. Use it to test promotable clones.
  </longdesc>
  <shortdesc lang="en">Promotable resource that does nothing</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">
The file that records that the resource is started. The default is a file named after the resource in the agents' runtime directory.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="envfile" reloadable="1">
      <longdesc lang="en">
Not used.
      </longdesc>
      <shortdesc lang="en">Environment dump</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="notify_delay" reloadable="1">
      <longdesc lang="en">
Not used.
      </longdesc>
      <shortdesc lang="en">Delay of notifications</shortdesc>
      <content type="string" default="0"/>
    </parameter>
    <parameter name="op_sleep" reloadable="1">
      <longdesc lang="en">
How many seconds start, stop and monitor wait before they act.
      </longdesc>
      <shortdesc lang="en">Duration of each action</shortdesc>
      <content type="string" default="0"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="promote" timeout="10s"/>
    <action name="demote" timeout="10s"/>
    <action name="notify" timeout="5s"/>
    <action name="monitor" timeout="20s" depth="0" interval="10s" role="Promoted"/>
    <action name="monitor" timeout="20s" depth="0" interval="11s" role="Unpromoted"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
