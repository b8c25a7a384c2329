# Enrols the inventory's hosts with a Drover coordinator. The hosts need no Python.
#   (umask 077 && drover join-command --quiet --count 3 > join.sh)
#   ansible-playbook -i inventory.ini enrol.yaml
# join.sh goes beside this file, and may be encrypted with ansible-vault.
- name: Enrol hosts with Drover
  hosts: all
  gather_facts: false
  become: true
  vars:
    drover_join_script: join.sh
    drover_join_timeout: 600
  tasks:
    # The token travels as a file, so it is in no command line and no log, and errors needn't be hidden by no_log.
    - name: Run the join command
      ansible.builtin.script:
        cmd: '{{ drover_join_script | quote }}'
        executable: /bin/sh
        creates: /var/lib/drover/enrolment.json
      # The join command itself waits for the coordinator without a limit.
      timeout: '{{ drover_join_timeout }}'
