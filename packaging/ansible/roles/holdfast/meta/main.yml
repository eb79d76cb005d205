---
galaxy_info:
  role_name: holdfast
  namespace: holdfast
  author: Holdfast maintainers
  description: Set up a Holdfast high-availability cluster
  license: LGPL-3.0-or-later
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
