<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o1" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_dummy"/>
      <primitive id="rem1" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="rem1-i">
          <nvpair id="rem1-s" name="server" value="192.0.2.9"/>
        </instance_attributes>
      </primitive>
      <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="s1">
          <nvpair id="s1-f" name="fail-count-rem1#start_0" value="INFINITY"/>
          <nvpair id="s1-l" name="last-failure-rem1#start_0" value="1700000000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="rem1" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="rem1_last_0" operation_key="rem1_start_0" operation="start" transition-key="3:1:0:a" transition-magic="0:1;3:1:0:a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
            <lrm_rsc_op id="rem1_last_failure_0" operation_key="rem1_start_0" operation="start" transition-key="3:1:0:a" transition-magic="0:1;3:1:0:a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
          </lrm_resource>
          <lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" transition-key="3:1:7:a" transition-magic="0:7;3:1:7:a" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000"/>
          </lrm_resource>
          <lrm_resource id="fence" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" transition-key="3:1:7:a" transition-magic="0:7;3:1:7:a" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="s2">
          <nvpair id="s2-f" name="fail-count-rem1#start_0" value="INFINITY"/>
          <nvpair id="s2-l" name="last-failure-rem1#start_0" value="1700000000"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="rem1" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="rem1_last_0" operation_key="rem1_start_0" operation="start" transition-key="3:1:0:a" transition-magic="0:1;3:1:0:a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
            <lrm_rsc_op id="rem1_last_failure_0" operation_key="rem1_start_0" operation="start" transition-key="3:1:0:a" transition-magic="0:1;3:1:0:a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
          </lrm_resource>
          <lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" transition-key="3:1:7:a" transition-magic="0:7;3:1:7:a" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000"/>
          </lrm_resource>
          <lrm_resource id="fence" class="stonith" type="fence_dummy">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" transition-key="3:1:7:a" transition-magic="0:7;3:1:7:a" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
