<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="controld" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Runs dlm_controld, the daemon of the distributed lock manager that GFS2, OCFS2 and lvmlockd use.
Configure it as an anonymous, interleaved clone, and order those resources after it.
If the kernel has lockspaces but the daemon is not running, the agent has its own node fenced.
  </longdesc>
  <shortdesc lang="en">Distributed lock manager (DLM)</shortdesc>
  <parameters>
    <parameter name="args">
      <longdesc lang="en">Options for the daemon, separated by spaces. The default leaves it to the cluster to fence nodes that are absent at startup.</longdesc>
      <shortdesc lang="en">Options</shortdesc>
      <content type="string" default="-s 0"/>
    </parameter>
    <parameter name="daemon" unique-group="daemon">
      <longdesc lang="en">The name or path of the daemon's program.</longdesc>
      <shortdesc lang="en">Program</shortdesc>
      <content type="string" default="dlm_controld"/>
    </parameter>
    <parameter name="allow_stonith_disabled">
      <longdesc lang="en">Start even if stonith-enabled is false. The loss of a node then blocks all locks until an administrator intervenes.</longdesc>
      <shortdesc lang="en">Start without fencing</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="90s"/>
    <action name="stop" timeout="100s"/>
    <action name="monitor" timeout="20s" interval="10s"/>
    <action name="validate-all" timeout="30s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
