<!-- The guest of counter.asm. Its image and its console are in the folder @DIR@.
     It is emulated (type qemu): /dev/kvm may be there and yet run no guest. -->
<domain type='qemu'>
  <name>@NAME@</name>
  <uuid>@UUID@</uuid>
  <memory unit='MiB'>2</memory>
  <os><type arch='x86_64' machine='pc'>hvm</type><boot dev='fd'/></os>
  <features><acpi/></features>
  <on_crash>destroy</on_crash>
  <devices>
    <emulator>/usr/bin/qemu-system-x86_64</emulator>
    <disk type='file' device='floppy'>
      <driver type='raw'/><source file='@DIR@/counter.img'/><target dev='fda'/><readonly/>
    </disk>
    <serial type='unix'>
      <source mode='bind' path='/run/@NAME@.keyboard'/><log file='@DIR@/@NAME@.console' append='on'/>
    </serial>
    <controller type='usb' model='none'/>
    <memballoon model='none'/>
    <panic model='isa'/>
  </devices>
</domain>
