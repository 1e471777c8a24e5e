<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="12" num_updates="40" admin_epoch="0" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config/>
    <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/><node id="3" uname="gamma"/><node id="4" uname="delta"/></nodes>
    <resources/>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="status-1-c" name="cib-not-stored" value="disk full"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/>
    <node_state id="3" uname="gamma" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="3"><instance_attributes id="status-3"><nvpair id="status-3-c" name="cib-not-stored" value="read-only"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="4" uname="delta" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="4"><instance_attributes id="status-4"><nvpair id="status-4-c" name="cib-not-stored" value="failed"/></instance_attributes></transient_attributes>
    </node_state>
  </status>
</cib>
