<?xml version="1.0"?>
<resource-agent name="SysInfo" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">Sets the node attributes arch, os, cpu_info, cpu_speed, cpu_cores, cpu_load (15-minute average), ram_total, ram_free and free_swap (all in MiB), root_free and #health_disk.</longdesc>
  <shortdesc lang="en">System information as node attributes</shortdesc>
  <parameters>
    <parameter name="pidfile" unique-group="pidfile">
      <longdesc lang="en">The file that records that the resource is started. The default is a file in /run.</longdesc>
      <shortdesc lang="en">State file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="delay" reloadable="1">
      <longdesc lang="en">How long the cluster waits for further changes before it acts on a new value.</longdesc>
      <shortdesc lang="en">Dampening</shortdesc>
      <content type="string" default="0s"/>
    </parameter>
    <parameter name="disks" reloadable="1">
      <longdesc lang="en">Directories other than / whose free space is reported. For example, /var/log sets the attribute var_log_free.</longdesc>
      <shortdesc lang="en">Directories</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="disk_unit" reloadable="1">
      <longdesc lang="en">The unit of free space: B, K, M, G, T or P.</longdesc>
      <shortdesc lang="en">Unit</shortdesc>
      <content type="string" default="G"/>
    </parameter>
    <parameter name="min_disk_free" reloadable="1">
      <longdesc lang="en">The free space, such as 500M, at which #health_disk turns red.</longdesc>
      <shortdesc lang="en">Minimum free space</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="60s"/>
    <action name="reload-agent" timeout="20s"/>
    <action name="validate-all" timeout="20s"/>
    <action name="meta-data" timeout="20s"/>
  </actions>
</resource-agent>
