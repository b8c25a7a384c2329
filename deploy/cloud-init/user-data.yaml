#cloud-config
# Enrols this machine with a Drover coordinator. The image needs curl.
# Replace the placeholder in the last line with the output of:
#   drover join-command --quiet --count 20 --for 90d --label role=worker
# Whoever can read this user data can use the join token, so each machine waits for: drover approve host NAME
write_files:
  # Unlike runcmd, this runs at every boot until it has succeeded, so a reboot doesn't end the wait for the coordinator.
  - path: /var/lib/cloud/scripts/per-boot/drover-join.sh
    permissions: '0700'
    content: |
      #!/bin/sh
      JOIN_COMMAND && rm "$0"
