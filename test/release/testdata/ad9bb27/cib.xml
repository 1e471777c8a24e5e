<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="8" num_updates="0" admin_epoch="0" cib-last-written="Sun Jan 10 02:19:32 2027" have-quorum="1" dc-uuid="1" update-origin="node1" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-quorate"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="state"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair name="cluster-delay" value="5min" id="cib-bootstrap-options-cluster-delay"/>
      </cluster_property_set>
      <cluster_property_set id="unconfirmed-commit">
        <nvpair id="unconfirmed-commit-unconfirmed-until" name="unconfirmed-until" value="2027-01-11T02:19:32.860017427Z"/>
        <nvpair id="unconfirmed-commit-unconfirmed-for" name="unconfirmed-for" value="24h0m0s"/>
        <nvpair id="unconfirmed-commit-unconfirmed-epoch" name="unconfirmed-epoch" value="7"/>
        <nvpair id="unconfirmed-commit-passw-unconfirmed-undo" name="passw-unconfirmed-undo" value="H4sIAAAAAAAA/9yRTW7rMAyErxJoL3j1doquYtAUYwuwSYGi/JDbF0qLxjGadYFuv5nRz0zABXimGFD4luemYFk4BtRt/EQx4NqqkY5FpZDafaxkl5yuDvPkJxGrplC8lB6tLgbeC2R9WBbYyf8HwyXJ7IYXLaHfSWsWPglfF/rMN4Vq2tCa0hsTw3aWqglnWzwxTCulg9rNz2iiFe7ussPa6Or+bZnd+3/519QQw/BTMR0fumNJVB+H9lcoVWmKB4LCvb3M9mQb6Uy+iKzfaDjP87fX+sVmB1yAZ4ofAwBbDrK5GQMAAA=="/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-rack" name="rack" value="left"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="web" class="ocf" provider="heartbeat" type="IPaddr2">
        <meta_attributes id="web-meta">
          <nvpair id="web-role" name="target-role" value="Stopped"/>
        </meta_attributes>
        <instance_attributes id="web-params">
          <nvpair id="web-ip" name="ip" value="198.51.100.100"/>
        </instance_attributes>
      </primitive>
      <primitive id="monitored" class="ocf" provider="heartbeat" type="Dummy">
        <instance_attributes id="monitored-params">
          <nvpair id="monitored-fake" name="fake" value="kept"/>
        </instance_attributes>
        <operations>
          <op id="monitored-monitor" name="monitor" interval="60s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="slow" class="ocf" provider="pacemaker" type="Dummy">
        <instance_attributes id="slow-params">
          <nvpair id="slow-sleep" name="op_sleep" value="6"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
    <acls>
      <acl_role id="unconfirmed-commit-seal-31f433964de63a102f41f5de31a2fc74"/>
    </acls>
  </configuration>
  <status/>
</cib>
<!-- quorate mark 1.0.6.0.6.353b0f11c3c55da1 {"id":"new-09934e094d628bda","promised":{"major":1,"minor":0},"promised_in":"353b0f11c3c55da1","term":{"major":1,"minor":0},"series":"fb3abe18a0dbd52a","voters":[1],"voter":true} -->
<!-- quorate sha256 65623d49aa57ea13e0bd43d843186ab3d204f55ae982a424c73bc01343117be6 -->
