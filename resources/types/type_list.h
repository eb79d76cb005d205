/* The built-in types, by the names of their folders, in the order in which they are shown. */
TYPE(dummy)
TYPE(process)
TYPE(script)
TYPE(ocf)
TYPE(systemd)
TYPE(docker)
TYPE(podman)
TYPE(vm)
