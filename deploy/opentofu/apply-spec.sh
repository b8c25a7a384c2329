#!/bin/sh
# Waits up to WAIT_SECONDS for HOSTS to enrol and report their inventory, then applies SPEC_FILE.
# Hosts that an earlier run had in HOSTS, and this one doesn't, are leaving: OpenTofu destroys their machines if this
# script succeeds. So it succeeds only once they are out of the cluster.
# shellcheck disable=SC2016,SC2086 # jq has variables of its own, and names and labels are split into words
set -euf
: "${SPEC_FILE:?}" "${HOSTS?}" "${OWNER:?}" "${WAIT_SECONDS:?}"
LABEL=drover-opentofu

fail() { printf '%s\n' "$*" >&2; exit 1; }

for tool in jq drover; do
  command -v "$tool" >/dev/null || fail "$tool is missing: install it on the machine that runs tofu"
done

with_spec() { drover "$@" -f "$SPEC_FILE" ${DISCARD_CLAIMS:+--discard-claims "$DISCARD_CLAIMS"}; }

# Assigned first, because a pipe would hide a failure of drover.
read_hosts() { all_hosts=$(drover get hosts -o json) || exit; }

# Applies a jq filter to each host, and prints the results as words.
each_host() {
  printf %s "$all_hosts" | jq -r --arg key "$LABEL" --arg owner "$OWNER" --arg hosts "$HOSTS" --arg name "${2:-}" '
    def listed: .name | IN($hosts | split(" ")[]);
    def owned: .labels[$key] == $owner;
    def leaving: owned and (listed | not);
    def leaving_member: leaving and .cluster != null;
    def other_labels: .labels | del(.[$key]) | to_entries[];
    [.[] | '"$1"'] | join(" ")'
}

is_ready() {
  [ -n "$(each_host 'select(.name == $name and .state == "active" and .online and .inventory.state != null and .stale == []) | .name' "$1")" ]
}

await_hosts() {
  deadline=$(($(date +%s) + WAIT_SECONDS))
  read_hosts
  for host in $HOSTS; do
    until is_ready "$host"; do
      [ "$(date +%s)" -lt "$deadline" ] ||
        fail "$host is not ready after $WAIT_SECONDS s. Check 'drover get hosts', and /var/log/cloud-init-output.log on the host."
      echo "Waiting for $host to enrol."
      sleep 5
      read_hosts
    done
  done
}

label_new_hosts() {
  new=$(each_host 'select(listed and (owned | not)) | .name')
  [ -z "$new" ] || drover label host $new "$LABEL=$OWNER" --overwrite >/dev/null
}

# A dead host can't be drained. Drover refuses to declare it lost while it shows any sign of life.
remove_dead_hosts() {
  servers=$(each_host 'select(leaving_member and (.online | not) and .role == "server") | .name')
  if [ -n "$servers" ]; then
    free=$(each_host 'select(listed and .cluster == null) | .name')
    free=${free:-NEW_HOST}
    server=${servers%% *}
    spare=${free%% *}
    fail "Server $server is unreachable, so it can't leave the cluster, and no machine was destroyed.
Bring it back, or add a machine and replace it. Then run tofu apply again.
  drover replace host $server --with $spare"
  fi
  agents=$(each_host 'select(leaving_member and (.online | not)) | .name')
  for host in $agents; do drover replace host "$host" --yes --wait; done
  [ -z "$agents" ] || read_hosts
}

# Sets `kept` to the leaving hosts that the spec's plan doesn't remove.
find_kept_hosts() {
  kept=$(each_host 'select(leaving_member) | .name')
  [ -n "$kept" ] || return 0
  plan=$(with_spec plan -o json) || { with_spec plan; exit 1; }
  kept=$(printf %s "$plan" | jq -r --arg names "$kept" '
    ($names | split(" ")) - [.findings[].said | select(.code | IN("finding.leaves", "finding.lost")) | .args.host] | join(" ")')
}

restore_labels() {
  for host in $unlabelled; do
    labels=$(each_host 'select(.name == $name) | other_labels | "\(.key)=\(.value)"' "$host")
    [ -z "$labels" ] || drover label host "$host" $labels >/dev/null
  done
}

# A spec that selects by label lets a host go once it has no labels. They return unless the spec is applied, so
# that a user who gives up scaling down keeps the host.
deselect_leaving_hosts() {
  find_kept_hosts
  [ -n "$kept" ] || return 0
  unlabelled=$kept
  trap restore_labels EXIT
  trap 'exit 1' HUP INT TERM
  for host in $unlabelled; do
    labels=$(each_host 'select(.name == $name) | other_labels | "\(.key)-"' "$host")
    [ -z "$labels" ] || drover label host "$host" $labels >/dev/null
  done
  find_kept_hosts
  [ -z "$kept" ] || fail "These hosts are no longer in the module's hosts, but would stay in the cluster: $kept
The spec wasn't applied, and no machine was destroyed. In $SPEC_FILE, list the hosts that stay under names,
or select them by a label. Then run tofu apply again."
}

# The hosts have left the cluster by now. This also frees the name for a later machine.
forget_leaving_hosts() {
  leaving=$(each_host 'select(leaving) | .name')
  for host in $leaving; do drover delete host "$host" --yes; done
}

await_hosts
label_new_hosts
remove_dead_hosts
deselect_leaving_hosts
with_spec apply --yes --wait
trap - EXIT
forget_leaving_hosts
