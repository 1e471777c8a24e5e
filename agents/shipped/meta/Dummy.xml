<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Dummy" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Only records in a file whether it is started. Use it for tests, or as a placeholder that other resources can depend on.
  </longdesc>
  <shortdesc lang="en">Stateless resource that does nothing</shortdesc>
  <parameters>
    <parameter name="state" unique-group="state">
      <longdesc lang="en">
The file that records that the resource is started. The default is a file named after the resource in the agents' runtime directory.
      </longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="passwd" reloadable="1">
      <longdesc lang="en">
Not used. It exists to test the handling of secrets.
      </longdesc>
      <shortdesc lang="en">Password</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="fake" reloadable="1">
      <longdesc lang="en">
Not used. Change it to see how the cluster reacts to a parameter change.
      </longdesc>
      <shortdesc lang="en">Fake attribute</shortdesc>
      <content type="string" default="dummy"/>
    </parameter>
    <parameter name="op_sleep" reloadable="1">
      <longdesc lang="en">
How many seconds start, stop and monitor wait before they act.
      </longdesc>
      <shortdesc lang="en">Duration of each action</shortdesc>
      <content type="string" default="0"/>
    </parameter>
    <parameter name="fail_start_on" reloadable="1">
      <longdesc lang="en">
The name of a node on which the start action fails.
      </longdesc>
      <shortdesc lang="en">Node to fail on</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="envfile" reloadable="1">
      <longdesc lang="en">
Not used.
      </longdesc>
      <shortdesc lang="en">Environment dump</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" depth="0" interval="10s"/>
    <action name="reload" timeout="20s"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="migrate_to" timeout="20s"/>
    <action name="migrate_from" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
