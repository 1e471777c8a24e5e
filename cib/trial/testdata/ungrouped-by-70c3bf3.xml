<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="unconfirmed-commit">
        <nvpair id="unconfirmed-commit-unconfirmed-until" name="unconfirmed-until" value="2027-01-01T01:00:00Z"/>
        <nvpair id="unconfirmed-commit-unconfirmed-for" name="unconfirmed-for" value="1h0m0s"/>
        <nvpair id="unconfirmed-commit-unconfirmed-epoch" name="unconfirmed-epoch" value="2"/>
        <nvpair id="unconfirmed-commit-passw-unconfirmed-undo" name="passw-unconfirmed-undo" value="H4sIAAAAAAAA/8SSYQ7CIAyFr2L233CBylXMxio2GS0pTK9v2KYOnT8Xf/L18fryANy1ZY8WnPCF/KhtJmELTsN5RgfqT01jLLD0mF4nxSSjOkwWAqrHY8DQoU5zXwRflOImjsQ+lYlZWTrhlLUlzu+N880oMljwKmNcdm143rGbHCeZhagUKNMNVzlqVkIU6gZhrGPVwqfzOoz57G73Knfs7Mez/alKs3zPRwAAAP//BkA316cCAAA="/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <group id="g">
        <primitive id="web" class="lsb" type="web"/>
      </group>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
      <clone id="pings">
        <primitive id="ping" class="lsb" type="ping"/>
      </clone>
    </resources>
    <constraints/>
    <acls>
      <acl_role id="unconfirmed-commit-seal-762175a15a3ee3fec4b904c2ec88a87c"/>
    </acls>
  </configuration>
  <status/>
</cib>
