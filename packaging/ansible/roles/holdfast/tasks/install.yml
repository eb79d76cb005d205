---
- name: Find the package manager
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", distribution, pkg_mgr]
  when: ansible_facts.pkg_mgr is undefined or ansible_facts.distribution_release is undefined

- name: Refuse a package file that cannot be installed
  ansible.builtin.fail:
    msg: >-
      {{ holdfast_package }} is not on the controller, or is not for {{ ansible_facts.pkg_mgr }}.
      Set holdfast_package to a .deb file for apt, or an .rpm file for dnf. On other hosts, install Holdfast first.
  when:
    - holdfast_package | length > 0
    - query('ansible.builtin.first_found', [holdfast_package, 'files/' ~ holdfast_package], skip=true) | length == 0
      or [ansible_facts.pkg_mgr[:3], holdfast_package[-4:]] not in [['apt', '.deb'], ['dnf', '.rpm']]

- name: Report the installation
  ansible.builtin.debug:
    msg: Would install {{ holdfast_package or 'the package holdfast' }}.
  changed_when: true
  when: ansible_check_mode

- name: Prepare apt
  when: ansible_facts.pkg_mgr == 'apt' and not ansible_check_mode
  block:
    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true

    - name: Look for libraft
      ansible.builtin.command: apt-cache show libraft0
      register: holdfast_libraft
      changed_when: false
      failed_when: false

    - name: Enable Debian 12's backports, which have libraft
      when:
        - ansible_facts.distribution_release == 'bookworm' and holdfast_backports | length > 0
        - holdfast_libraft.stdout | length == 0
      block:
        - name: Add the backports
          ansible.builtin.copy:
            content: "{{ holdfast_backports }}\n"
            dest: /etc/apt/sources.list.d/holdfast-backports.list
            mode: "0644"

        - name: Read the package list of the backports
          ansible.builtin.apt:
            update_cache: true

- name: Install the package from a repository
  ansible.builtin.package:
    name: holdfast
  when: holdfast_package | length == 0 and not ansible_check_mode

- name: Install the package from a file
  when: holdfast_package | length > 0 and not ansible_check_mode
  vars:
    holdfast_upload: /var/cache/holdfast{{ holdfast_package[-4:] }}
  block:
    - name: Upload the package
      ansible.builtin.copy:
        src: "{{ holdfast_package }}"
        dest: "{{ holdfast_upload }}"
        mode: "0644"

    # The apt module would take a package that is only unpacked for installed.
    - name: Install the package with apt  # noqa: command-instead-of-module
      ansible.builtin.command: apt-get install --yes --no-remove -o DPkg::Lock::Timeout={{ holdfast_timeout }} {{ holdfast_upload }}
      environment:
        DEBIAN_FRONTEND: noninteractive
      changed_when: true
      when: ansible_facts.pkg_mgr == 'apt'

    - name: Install the package with dnf
      ansible.builtin.dnf:
        name: "{{ holdfast_upload }}"
        disable_gpg_check: true
      when: ansible_facts.pkg_mgr != 'apt'
  always:
    - name: Remove the uploaded file
      ansible.builtin.file:
        path: "{{ holdfast_upload }}"
        state: absent
