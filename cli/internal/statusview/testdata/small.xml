<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="12" num_updates="40" admin_epoch="0" cib-last-written="Fri Nov 20 09:00:00 2026" update-origin="alpha" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="dc-version" value="2.1.5-quorate"/>
        <nvpair id="o2" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="o3" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha"/>
      <node id="2" uname="beta">
        <instance_attributes id="nodes-2"><nvpair id="nodes-2-standby" name="standby" value="on"/></instance_attributes>
      </node>
      <node id="3" uname="gamma"/>
    </nodes>
    <resources>
      <group id="web">
        <primitive id="addr" class="ocf" provider="heartbeat" type="IPaddr2"/>
        <primitive id="httpd" class="systemd" type="nginx">
          <operations><op id="httpd-mon" name="monitor" interval="10s"/></operations>
        </primitive>
      </group>
      <clone id="pingers">
        <primitive id="ping" class="ocf" provider="pacemaker" type="ping">
          <instance_attributes id="ping-p">
            <nvpair id="ping-h" name="host_list" value="192.0.2.1 192.0.2.2"/>
            <nvpair id="ping-m" name="multiplier" value="100"/>
          </instance_attributes>
        </primitive>
      </clone>
      <primitive id="spare" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="spare-m"><nvpair id="spare-t" name="target-role" value="Stopped"/></meta_attributes>
      </primitive>
      <primitive id="loose" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="loose-m"><nvpair id="loose-t" name="is-managed" value="false"/></meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="cli-ban-web-on-gamma" rsc="web" node="gamma" score="-INFINITY"/>
      <rsc_location id="likes" rsc="web" node="alpha" score="100"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" crm-debug-origin="t" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="addr" class="ocf" provider="heartbeat" type="IPaddr2">
          <lrm_rsc_op id="addr_last_0" operation_key="addr_start_0" operation="start" transition-key="5:1:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;5:1:0:aaaaaaaa-0000-0000-0000-000000000000" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1795165200" exec-time="31" queue-time="0"/>
        </lrm_resource>
        <lrm_resource id="httpd" class="systemd" type="nginx">
          <lrm_rsc_op id="httpd_last_failure_0" operation_key="httpd_monitor_10000" operation="monitor" transition-key="7:2:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:7;7:2:0:aaaaaaaa-0000-0000-0000-000000000000" call-id="13" rc-code="7" op-status="0" interval="10000" last-rc-change="1795165260" exec-time="1250" queue-time="0" exit-reason="inactive"/>
          <lrm_rsc_op id="httpd_last_0" operation_key="httpd_start_0" operation="start" transition-key="6:3:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;6:3:0:aaaaaaaa-0000-0000-0000-000000000000" call-id="15" rc-code="0" op-status="0" interval="0" last-rc-change="1795165262" exec-time="2010" queue-time="1"/>
          <lrm_rsc_op id="httpd_monitor_10000" operation_key="httpd_monitor_10000" operation="monitor" transition-key="7:3:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;7:3:0:aaaaaaaa-0000-0000-0000-000000000000" call-id="16" rc-code="0" op-status="0" interval="10000" last-rc-change="1795165264" exec-time="4" queue-time="0"/>
        </lrm_resource>
        <lrm_resource id="ping" class="ocf" provider="pacemaker" type="ping">
          <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" transition-key="8:1:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;8:1:0:aaaaaaaa-0000-0000-0000-000000000000" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1795165201" exec-time="900" queue-time="0"/>
        </lrm_resource>
        <lrm_resource id="loose" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="loose_last_0" operation_key="loose_monitor_0" operation="monitor" transition-key="9:1:7:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;9:1:7:aaaaaaaa-0000-0000-0000-000000000000" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1795165190" exec-time="12" queue-time="0"/>
        </lrm_resource>
      </lrm_resources></lrm>
      <transient_attributes id="1"><instance_attributes id="status-1">
        <nvpair id="status-1-fc" name="fail-count-httpd#monitor_10000" value="1"/>
        <nvpair id="status-1-lf" name="last-failure-httpd#monitor_10000" value="1795165260"/>
        <nvpair id="status-1-p" name="pingd" value="100"/>
        <nvpair id="status-1-fs" name="#feature-set" value="3.16.1"/>
      </instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" crm-debug-origin="t" join="member" expected="member">
      <lrm id="2"><lrm_resources/></lrm>
    </node_state>
    <node_state id="3" uname="gamma" in_ccm="false" crmd="offline" crm-debug-origin="t" join="down" expected="down"/>
  </status>
</cib>
