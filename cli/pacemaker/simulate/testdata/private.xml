<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="3" num_updates="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="alpha"/>
      <node id="2" uname="beta"/>
    </nodes>
    <resources>
      <primitive id="guard" class="stonith" type="fence_scsi">
        <meta_attributes id="guard-m">
          <nvpair id="guard-m1" name="provides" value="unfencing"/>
        </meta_attributes>
        <instance_attributes id="guard-p">
          <nvpair id="guard-p1" name="devices" value="/dev/disk/a"/>
        </instance_attributes>
      </primitive>
      <primitive id="db" class="ocf" provider="heartbeat" type="pgsql">
        <operations>
          <op id="db-m" name="monitor" interval="90s"/>
        </operations>
        <instance_attributes id="db-p">
          <nvpair id="db-p1" name="port" value="5432"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="s1">
          <nvpair id="s11" name="#digests-all" value="guard:fence_scsi:other,"/>
          <nvpair id="s12" name="#digests-secure" value="guard:fence_scsi:d157092787fac4b69a093985fe3b1fa1,"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="guard" class="stonith" type="fence_scsi"/>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm_feature_set="3.20.5" transition-key="1:1:0:e" transition-magic="0:0;1:1:0:e" on_node="alpha" call-id="5" rc-code="0" op-status="0" interval="0" op-digest="other" op-secure-params=" password " op-secure-digest="0c46142cad714eb73de777c4eaeb6d5d"/>
            <lrm_rsc_op id="db_monitor_90000" operation_key="db_monitor_90000" operation="monitor" crm_feature_set="3.20.5" transition-key="2:1:0:e" transition-magic="0:0;2:1:0:e" on_node="alpha" call-id="6" rc-code="0" op-status="0" interval="90000" op-digest="other" op-secure-params=" password " op-secure-digest="0c46142cad714eb73de777c4eaeb6d5d"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="s2">
          <nvpair id="s21" name="#digests-all" value="guard:fence_scsi:other,"/>
          <nvpair id="s22" name="#digests-secure" value="guard:fence_scsi:other,"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="guard" class="stonith" type="fence_scsi"/>
          <lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql"/>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
