<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="no-fencing" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <clone id="disks">
        <meta_attributes id="disks-meta">
          <nvpair id="disks-promotable" name="promotable" value="true"/>
          <nvpair id="disks-notify" name="notify" value="true"/>
        </meta_attributes>
        <primitive id="disk" class="ocf" provider="linbit" type="drbd">
          <instance_attributes id="disk-parameters">
            <nvpair id="disk-drbd_resource" name="drbd_resource" value="nfs"/>
          </instance_attributes>
          <operations>
            <op id="disk-monitor" name="monitor" interval="20s" timeout="120s"/>
            <op id="disk-demote" name="demote" interval="0" timeout="90s"/>
            <op id="disk-notify" name="notify" interval="0" timeout="90s"/>
            <op id="disk-stop" name="stop" interval="0" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <group id="nfs">
        <primitive id="files" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="files-parameters">
            <nvpair id="files-device" name="device" value="/dev/drbd0"/>
            <nvpair id="files-directory" name="directory" value="/srv/nfs"/>
            <nvpair id="files-fstype" name="fstype" value="ext4"/>
          </instance_attributes>
          <operations>
            <op id="files-monitor" name="monitor" interval="60s" timeout="120s"/>
            <op id="files-stop" name="stop" interval="0" timeout="60s"/>
          </operations>
        </primitive>
        <primitive id="server" class="ocf" provider="heartbeat" type="nfsserver">
          <instance_attributes id="server-parameters">
            <nvpair id="server-nfs_shared_infodir" name="nfs_shared_infodir" value="/srv/nfs/state"/>
          </instance_attributes>
          <operations>
            <op id="server-monitor" name="monitor" interval="60s" timeout="120s"/>
            <op id="server-stop" name="stop" interval="0" timeout="60s"/>
          </operations>
        </primitive>
        <primitive id="export" class="ocf" provider="heartbeat" type="exportfs">
          <instance_attributes id="export-parameters">
            <nvpair id="export-directory" name="directory" value="/srv/nfs/share"/>
            <nvpair id="export-clientspec" name="clientspec" value="10.99.3.0/24"/>
            <nvpair id="export-options" name="options" value="rw,sync"/>
            <nvpair id="export-fsid" name="fsid" value="1"/>
          </instance_attributes>
          <operations>
            <op id="export-monitor" name="monitor" interval="60s" timeout="120s"/>
            <op id="export-stop" name="stop" interval="0" timeout="60s"/>
          </operations>
        </primitive>
        <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="address-parameters">
            <nvpair id="address-ip" name="ip" value="10.99.3.80"/>
            <nvpair id="address-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="address-monitor" name="monitor" interval="60s" timeout="120s"/>
            <op id="address-stop" name="stop" interval="0" timeout="60s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_colocation id="on-primary" rsc="nfs" with-rsc="disks" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="after-promotion" first="disks" first-action="promote" then="nfs" then-action="start"/>
    </constraints>
  </configuration>
  <status/>
</cib>
