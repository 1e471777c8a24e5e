<status>
  <node_state id="1" uname="node1" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" dc-stamp="61abaa83-1-460684176901" expected="member">
    <lrm id="1">
      <lrm_resources>
        <lrm_resource id="web" type="IPaddr2" class="ocf" provider="heartbeat">
          <lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="1:4:7:3af9c1c4-5310-4623-a99e-aa330939f5f4" transition-magic="0:7;1:4:7:3af9c1c4-5310-4623-a99e-aa330939f5f4" exit-reason="" on_node="node1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1799547572" exec-time="27" queue-time="0" op-digest="095af583f610b7ff018607764d7ce594" op-sequence="2" op-run="4eba7736" op-longest-timeout="20000"/>
        </lrm_resource>
        <lrm_resource id="monitored" type="Dummy" class="ocf" provider="heartbeat">
          <lrm_rsc_op id="monitored_last_0" operation_key="monitored_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="2:6:0:3af9c1c4-5310-4623-a99e-aa330939f5f4" transition-magic="0:0;2:6:0:3af9c1c4-5310-4623-a99e-aa330939f5f4" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1799547572" exec-time="31" queue-time="0" op-digest="3c88743b747ab52196e23416bf720e37" op-sequence="4" op-run="e52123a6" op-longest-timeout="20000" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  passwd  " op-secure-digest="3c88743b747ab52196e23416bf720e37"/>
          <lrm_rsc_op id="monitored_monitor_60000" operation_key="monitored_monitor_60000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="3:6:0:3af9c1c4-5310-4623-a99e-aa330939f5f4" transition-magic="0:0;3:6:0:3af9c1c4-5310-4623-a99e-aa330939f5f4" exit-reason="" on_node="node1" call-id="4" rc-code="0" op-status="0" interval="60000" last-rc-change="1799547572" exec-time="27" queue-time="0" op-digest="ed3dcc789c2e90313d3f4f7eb9879ca9" op-sequence="6" op-run="4418a748" op-secure-params="  passwd  " op-secure-digest="ed3dcc789c2e90313d3f4f7eb9879ca9"/>
        </lrm_resource>
        <lrm_resource id="slow" type="Dummy" class="ocf" provider="pacemaker">
          <lrm_rsc_op id="slow_last_0" operation_key="slow_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:8:0:3af9c1c4-5310-4623-a99e-aa330939f5f4" transition-magic="-1:193;5:8:0:3af9c1c4-5310-4623-a99e-aa330939f5f4" exit-reason="" on_node="node1" call-id="-1" rc-code="193" op-status="-1" interval="0" last-rc-change="1799547578" exec-time="0" queue-time="0" op-digest="aa0f9b7caf28600646551adb55bd9b95" op-sequence="3" op-run="1b655141" op-longest-timeout="20000" op-force-restart="  state  " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-secure-params="  passwd  " op-secure-digest="aa0f9b7caf28600646551adb55bd9b95"/>
        </lrm_resource>
      </lrm_resources>
    </lrm>
    <transient_attributes id="1">
      <instance_attributes id="status-1">
        <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
        <nvpair id="status-1-.boot-id" name="#boot-id" value="7e2cdf19-c278-4df7-9e10-1e41eebc3e57/daff7319-24ae-4434-88f6-47e346968840"/>
      </instance_attributes>
    </transient_attributes>
  </node_state>
</status>
