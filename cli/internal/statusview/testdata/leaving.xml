<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="12" num_updates="40" admin_epoch="0" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set>
    </crm_config>
    <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes>
    <resources>
      <primitive id="addr" class="ocf" provider="heartbeat" type="IPaddr2"/>
      <primitive id="disk" class="ocf" provider="heartbeat" type="Filesystem"/>
      <primitive id="loose" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="loose-m"><nvpair id="loose-t" name="is-managed" value="false"/></meta_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" crm-debug-origin="t" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="addr" class="ocf" provider="heartbeat" type="IPaddr2">
          <lrm_rsc_op id="addr_last_0" operation_key="addr_start_0" operation="start" transition-key="5:1:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;5:1:0:aaaaaaaa-0000-0000-0000-000000000000" interval="0" exec-time="31" queue-time="0" call-id="10" rc-code="0" op-status="0" last-rc-change="1795165200"/>
        </lrm_resource>
        <lrm_resource id="disk" class="ocf" provider="heartbeat" type="Filesystem">
          <lrm_rsc_op id="disk_last_failure_0" operation_key="disk_stop_0" operation="stop" transition-key="5:1:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:1;5:1:0:aaaaaaaa-0000-0000-0000-000000000000" interval="0" exec-time="31" queue-time="0" call-id="12" rc-code="1" op-status="0" last-rc-change="1795170505" exit-reason="/srv is in use"/>
          <lrm_rsc_op id="disk_last_0" operation_key="disk_stop_0" operation="stop" transition-key="5:1:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:1;5:1:0:aaaaaaaa-0000-0000-0000-000000000000" interval="0" exec-time="31" queue-time="0" call-id="12" rc-code="1" op-status="0" last-rc-change="1795170505" exit-reason="/srv is in use"/>
        </lrm_resource>
        <lrm_resource id="loose" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="loose_last_0" operation_key="loose_start_0" operation="start" transition-key="5:1:0:aaaaaaaa-0000-0000-0000-000000000000" transition-magic="0:0;5:1:0:aaaaaaaa-0000-0000-0000-000000000000" interval="0" exec-time="31" queue-time="0" call-id="11" rc-code="0" op-status="0" last-rc-change="1795165200"/>
        </lrm_resource>
      </lrm_resources></lrm>
      <transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="status-1-s" name="shutdown" value="1795170505"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" crm-debug-origin="t" join="member" expected="member">
      <lrm id="2"><lrm_resources/></lrm>
    </node_state>
  </status>
</cib>
