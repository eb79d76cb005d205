---
argument_specs:
  main:
    short_description: Set up a Holdfast high-availability cluster
    description:
      - Installs Holdfast, creates a secured cluster or joins the existing one, applies a definition, and sets up a witness.
      - Never upgrades, restarts or removes a node. Needs root and systemd on the hosts, and the linear strategy.
    options:
      holdfast_group:
        type: str
        default: holdfast
        description:
          - The inventory group with all hosts of the cluster. Use one play for each cluster.
          - The role inspects every host of the group, even with C(--limit).
      holdfast_cluster_name:
        type: str
        description: The cluster's name; by default the group's. The role refuses a cluster with another name.
      holdfast_package:
        type: str
        description:
          - A C(.deb) or C(.rpm) file on the controller, for hosts that lack Holdfast. Its signature is not checked.
          - By default, the package C(holdfast) comes from the host's repositories.
      holdfast_backports:
        type: str
        default: deb http://deb.debian.org/debian bookworm-backports main
        description: The apt source to add on Debian 12 if apt knows no C(libraft0). An empty string adds none.
      holdfast_node_name:
        type: str
        description: This host's node name. By default, a new node gets its inventory name.
      holdfast_address:
        type: str
        description:
          - The HOST or HOST:PORT at which other nodes reach this host. Set it if the hosts have several networks.
          - By default, the first node uses the interface with the default route, and the others the one that reaches it.
      holdfast_witness:
        type: str
        description: The inventory name of the host that votes but runs no groups. Set it for the whole group.
      holdfast_witness_share:
        type: str
        description: For two hosts, the directory of an NFS or SMB share that is to be their witness. Mount it on both first.
      holdfast_witness_bucket:
        type: str
        description: For two hosts, the URL of an S3 bucket that is to be their witness.
      holdfast_witness_key:
        type: str
        no_log: true
        description: The bucket's key. It is C(file:/PATH) for a file on both hosts, or C(ACCESS_KEY_ID:SECRET) from a vault.
      holdfast_witness_region:
        type: str
        description: The bucket's region, if its URL names none.
      holdfast_witness_fencing:
        type: bool
        default: false
        description: For two hosts, make their fence devices the witness. The definition can create the devices.
      holdfast_witness_disk:
        type: str
        description: For two hosts, an empty SCSI disk that is to be their witness. It is formatted. Use a path that both have.
      holdfast_witness_force:
        type: bool
        default: false
        description: Accept a store that runs on a node, for a test cluster. With a disk, format it although it has data.
      holdfast_witness_replace:
        type: bool
        default: false
        description: Let the share, bucket, fence devices or disk replace the present witness. Pass it with C(-e).
      holdfast_replace:
        type: str
        description:
          - The inventory name of a host that was reinstalled or evicted, or whose data is unusable. Pass it with C(-e).
          - The host rejoins empty, in the old node's place. Any old data is moved aside. A healthy member is left alone.
      holdfast_console:
        type: dict
        description:
          - Settings for the C([web]) section of C(holdfast.conf). Set C(listen) to C(0.0.0.0:7443) for remote access.
          - A change restarts the console, which does not affect services.
      holdfast_definition:
        type: str
        description:
          - The text of a definition file, usually from the C(file) or C(template) lookup.
          - It is applied once, after the play's last host has joined. The run fails if a resource does not reach its state.
          - Write secrets as C(file:/PATH), because a plaintext password counts as a change in every run.
      holdfast_delete:
        type: bool
        default: false
        description: Delete objects that the definition calls absent, and unlisted resources of its groups.
      holdfast_discard_state:
        type: bool
        default: false
        description: Delete a virtual machine even if it is saved, or its stop saves it. Its memory is lost.
      holdfast_timeout:
        type: int
        default: 300
        description: Seconds to wait for a node to come up, and for the definition to take effect.
