import { HOST_COPY_LAYOUT } from '@drover/protocol'

/** Distinguishes the recovery script from the real `drover-coordinator`. install.sh checks for this line too. */
export const RECOVERY_COMMAND_MARK = '# Written by the Drover agent for a recovery.'

/**
 * The `drover-coordinator` command of a host that only stores the release. The stored release has no Node.js
 * binary of its own. The script unpacks Node.js from the agent archive for this host's architecture, so the
 * release runs on both amd64 and arm64.
 */
export const RECOVERY_COMMAND = `#!/bin/sh
${RECOVERY_COMMAND_MARK}
set -eu
RELEASE=${HOST_COPY_LAYOUT.release}

fail() { printf 'drover: %s\\n' "$1" >&2; exit 1; }

explain() {
  cat <<'END'
The Drover coordinator isn't installed on this host. The host stores its backups and its release.
If the coordinator's machine is lost, this installs the coordinator here and restores it; you need the recovery key:

  sudo drover-coordinator restore
END
}

case " $* " in
  *' --help '* | *' -h '*) explain; exit 0 ;;
  ' restore '*) ;;
  *) explain >&2; exit 2 ;;
esac
[ "$(id -u)" -eq 0 ] || fail 'this needs root: sudo drover-coordinator restore'
OTHERWISE='install Drover from its release archive, then run this again'
(cd "$RELEASE" && sha256sum --check --quiet SHA256SUMS) >&2 || fail "the release in $RELEASE is damaged: $OTHERWISE"
case $(uname -m) in
  aarch64) arch=arm64 binding=arm64 ;;
  *) arch=amd64 binding=x64 ;;
esac
[ -f "$RELEASE/sqlite-linux-$binding.node" ] || fail "the stored release wasn't built for $arch: $OTHERWISE"

mkdir -p /opt
work=$(mktemp -d /opt/.drover-release.XXXXXX)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
cp -R "$RELEASE/." "$work/"
rm "$work/SHA256SUMS"
for archive in "$work"/assets/drover-agent-*-"$arch".tar.*; do
  if tar -xof "$archive" -C "$work" node; then break; else rm -f "$work/node"; fi
done
[ -f "$work/node" ] || fail "can't unpack Node into /opt: free some space there, or $OTHERWISE"
chmod 0755 "$work/node" "$work/install-coordinator.sh"
case " $* " in
  *' --list '*) "$work/node" "$work/coordinator.mjs" "$@"; exit ;;
esac
# Standard input may carry the recovery key.
sh "$work/install-coordinator.sh" --for-restore </dev/null >&2
rm -rf "$work"
trap - EXIT
exec /opt/drover-coordinator/drover-coordinator "$@"
`
