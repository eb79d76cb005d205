---
- name: Refuse a host that needs an administrator's decision
  ansible.builtin.fail:
    msg: "{{ holdfast_refusal.split() | join(' ') }}"
  vars:
    holdfast_refusal: "{{ lookup('ansible.builtin.template', 'host_refusal.j2') or '' }}"
  when: holdfast_refusal | trim | length > 0

- name: Report a package that is not installed
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname }} keeps Holdfast {{ holdfast_host.version }}: the role does not upgrade nodes.
      If {{ holdfast_package | basename }} is newer, install it with `holdfast cluster roll`.
  when:
    - holdfast_host.installed and holdfast_package | length > 0
    - holdfast_host.version not in holdfast_package | basename
