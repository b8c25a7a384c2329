#cloud-config
# Enrols a shop's box, and allows ssh through the coordinator. The image needs curl.
# Replace the placeholder in the last line with the output of:
#   drover join-command --quiet --count 300 --for 365d --approve manual --label role=shop
write_files:
  - path: /etc/drover/policy.json
    permissions: '0644'
    content: '{ "version": 1, "relay": { "ssh": true } }'
  # This runs at every boot until it has succeeded.
  - path: /var/lib/cloud/scripts/per-boot/drover-join.sh
    permissions: '0700'
    content: |
      #!/bin/sh
      JOIN_COMMAND && rm "$0"
