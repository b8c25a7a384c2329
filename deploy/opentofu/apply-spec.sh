#!/bin/sh
# Waits up to WAIT_SECONDS for HOSTS to enrol and report their inventory, then applies SPEC_FILE.
set -euf
: "${SPEC_FILE:?}" "${HOSTS?}" "${WAIT_SECONDS:?}"

for tool in jq drover; do
  command -v "$tool" >/dev/null || { echo "$tool is missing: install it on the machine that runs tofu" >&2; exit 1; }
done

is_ready() {
  # Assigned first, because a pipe would hide a failure of drover.
  hosts=$(drover get hosts -o json) || exit
  printf %s "$hosts" | jq -e --arg name "$1" \
    'any(.[]; .name == $name and .state == "active" and .online and .inventory.state != null and .stale == [])' >/dev/null
}

deadline=$(($(date +%s) + WAIT_SECONDS))
for host in $HOSTS; do
  until is_ready "$host"; do
    if [ "$(date +%s)" -ge "$deadline" ]; then
      echo "$host is not ready after $WAIT_SECONDS s. Check 'drover get hosts', and /var/log/cloud-init-output.log on the host." >&2
      exit 1
    fi
    echo "Waiting for $host to enrol."
    sleep 5
  done
done
exec drover apply -f "$SPEC_FILE" --yes --wait
