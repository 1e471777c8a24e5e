<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Filesystem" version="1.0">
  <version>1.1</version>
  <longdesc lang="en">
Mounts a file system from a shared device, from another machine, in memory (tmpfs) or from another directory (bind). Stop unmounts it together with everything mounted below it, and terminates the processes that use it.

Monitor checks that the file system is mounted. With OCF_CHECK_LEVEL=10, it also reads the beginning of the device. With OCF_CHECK_LEVEL=20, it writes a file and reads it back. Both checks bypass the page cache, which would hide a failed disk.
  </longdesc>
  <shortdesc lang="en">Manages a mounted file system</shortdesc>
  <parameters>
    <parameter name="device" required="1">
      <longdesc lang="en">
The block device, a label or UUID (LABEL=data, UUID=…, -L data, -U …), a network share (server:/path), or the source directory of a bind mount.
      </longdesc>
      <shortdesc lang="en">Device</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="directory" unique-group="directory" required="1">
      <longdesc lang="en">
The mount point. It is created if it does not exist.
      </longdesc>
      <shortdesc lang="en">Mount point</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="fstype" required="1">
      <longdesc lang="en">
The file system type, such as ext4, xfs, nfs or tmpfs. Use none for bind mounts.
      </longdesc>
      <shortdesc lang="en">Type</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="options">
      <longdesc lang="en">
Options for mount -o, such as noatime or bind.
      </longdesc>
      <shortdesc lang="en">Mount options</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="statusfile_prefix">
      <longdesc lang="en">
The path prefix of the file that a monitor with OCF_CHECK_LEVEL=20 writes, relative to the mount point.
      </longdesc>
      <shortdesc lang="en">Status file</shortdesc>
      <content type="string" default=".Filesystem_status/"/>
    </parameter>
    <parameter name="run_fsck">
      <longdesc lang="en">
Whether to run fsck before mounting: force, no or auto. With auto, only file systems without a journal are checked.
      </longdesc>
      <shortdesc lang="en">Check before mount</shortdesc>
      <content type="string" default="auto"/>
    </parameter>
    <parameter name="fast_stop">
      <longdesc lang="en">
Processes that use the mount get SIGTERM during the first half of the stop timeout and SIGKILL during the second half. If this is yes, the total time is limited to 6 seconds.
      </longdesc>
      <shortdesc lang="en">Fast stop</shortdesc>
      <content type="boolean" default="no"/>
    </parameter>
    <parameter name="force_clones">
      <longdesc lang="en">
By default, a file system that is not cluster-aware can be cloned only if it is mounted read-only. Set this to true to allow the clone anyway. Each instance must then have its own device.
      </longdesc>
      <shortdesc lang="en">Allow clones</shortdesc>
      <content type="boolean" default="false"/>
    </parameter>
    <parameter name="force_unmount">
      <longdesc lang="en">
Whether stop may kill processes that use the mount: true, safe (same as true) or false.
      </longdesc>
      <shortdesc lang="en">Kill processes on stop</shortdesc>
      <content type="string" default="true"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="60s"/>
    <action name="monitor" timeout="40s" depth="0" interval="20s"/>
    <action name="validate-all" timeout="5s"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
