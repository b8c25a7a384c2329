#!/bin/sh
# Installs, upgrades or removes the Drover agent on this host.
#
# A coordinator serves this script at /install.sh and fills in, at the markers below, the version, the pin of its certificate and
# the agent archives with their SHA-256: so whoever has the right script gets the right agent. Nothing runs before the last line,
# so half a download does nothing. POSIX sh; needs root (it starts itself again through sudo), systemd, curl and iproute2.
#
# Ends with 0 done, 1 failed, 2 wrong usage, 3 refused.
set -eu

VERSION='' # @VERSION@
PIN='' # @PIN@
BUNDLES='' # @BUNDLES@

CONFIG_DIR=/etc/drover
STATE_DIR=/var/lib/drover
RUN_DIR=/run/drover
RELEASES=/opt/drover/releases
CURRENT=/opt/drover/current
UNIT=/etc/systemd/system/drover-agent.service
PROXY_FILE=/etc/drover/proxy.env
RELEASE_KEY_FILE=/etc/drover/release-key
ROLLBACK=drover-agent-rollback
RESTART_MARK=/run/drover-install.restart
LOCK=/run/drover-install.lock
COPY_LINE="copy the whole command that 'drover join-command' printed"

usage() {
  cat <<'END'
Installs, upgrades or removes the Drover agent on this host.

  install or upgrade, as `drover join-command` prints it:
      printf %s TOKEN | sh install.sh --url URL --key KEY [--pin PIN] [--release-key KEY] [--re-enrol]
  remove:
      sh /opt/drover/current/install.sh --uninstall [--keep-k3s]

  --url URL     address of the coordinator, https://ADDRESS:PORT; can be repeated
  --key KEY     the coordinator's public key, drvk1_...
  --pin PIN     pin of its certificate, sha256//...; default: the one this script came with
  --release-key KEY  accept updates that are signed with this key, drvr1_...; none turns self-update off;
                default: keep the key that is pinned
  --re-enrol    this host belongs to another coordinator: move it to this one
  --yes         with --re-enrol: don't ask for confirmation
  --uninstall   stop and remove the Drover agent; refused while it manages k3s here
  --keep-k3s    with --uninstall: leave k3s running without Drover, and keep snapshots and backups
  --proxies FILE  take HTTPS_PROXY, HTTP_PROXY and NO_PROXY from lines of this file instead of the environment
  --help        this text

Proxies that are set in the environment are used now, and kept for the Drover agent and for pulling images.
The join token is read from standard input, never from an argument. A host that already belongs to this coordinator is
upgraded and needs no token. Nothing changes until all checks have passed. While the coordinator is unreachable, this
script waits for it; to limit that, run it under timeout(1).
END
}

say() { printf '%s\n' "$*"; }
warn() { printf '%s\n' "$*" >&2; }
die() { code=$1; shift; warn "drover: $*"; exit "$code"; }

main() {
  umask 022
  export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
  URLS='' KEY='' RELEASE_KEY='' MODE=install KEEP_K3S=no RE_ENROL=no ASK=yes GIVEN=''
  parse_arguments "$@"
  [ "$(id -u)" -eq 0 ] || become_root "$@"
  WORK=''
  trap clean_up EXIT
  trap 'exit 1' HUP INT TERM PIPE
  one_at_a_time
  if [ "$MODE" = uninstall ]; then uninstall; else install_agent; fi
}

parse_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      --url) need_value "$@"; URLS="$URLS${URLS:+ }${2%/}"; shift ;;
      --key) need_value "$@"; once "$1"; KEY=$2; shift ;;
      --pin) need_value "$@"; once "$1"; PIN=$2; shift ;;
      # The last one counts, because the join command may have one already.
      --release-key) need_value "$@"; check_release_key "$2"; RELEASE_KEY=$2; shift ;;
      --re-enrol) RE_ENROL=yes ;;
      --yes) ASK=no ;;
      --uninstall) MODE=uninstall ;;
      --keep-k3s) KEEP_K3S=yes ;;
      --proxies) need_value "$@"; once "$1"; take_proxies "$2"; shift ;;
      --help | -h) usage; exit 0 ;;
      *) die 2 "unknown argument $1; see --help" ;;
    esac
    shift
  done
  if [ "$MODE" = uninstall ]; then return; fi
  [ "$KEEP_K3S" = no ] || die 2 '--keep-k3s only works with --uninstall'
  if [ -z "$URLS" ] || [ -z "$KEY" ]; then die 2 "--url and --key are both required; $COPY_LINE"; fi
  for url in $URLS; do
    case $url in
      https://?*) ;;
      *) die 2 "--url must begin with https://, not $url" ;;
    esac
    [ -z "$(printf %s "${url#https://}" | tr -d 'A-Za-z0-9.:_/[]-')" ] || die 2 "$url is not the address of a coordinator"
  done
  case $KEY in
    drvk1_*) ;;
    *) die 2 '--key must be the public key of the coordinator, drvk1_...' ;;
  esac
  # drvk1_ and 52 characters of base32 and 4 of checksum
  if [ "${#KEY}" -ne 62 ] || [ -n "$(printf %s "${KEY#drvk1_}" | tr -d 'a-z2-7')" ]; then
    die 2 "--key is incomplete; $COPY_LINE"
  fi
  [ -n "$BUNDLES" ] || die 2 'this copy of the script has no Drover agent to install; download it from your coordinator: https://ADDRESS:8443/install.sh'
  case $PIN in
    sha256//?*) ;;
    *) die 2 '--pin is required here and must be sha256//...' ;;
  esac
  case ${PIN#sha256//} in
    *[!A-Za-z0-9+/=]*) die 2 '--pin must be sha256//... in base64' ;;
  esac
}

# The message doesn't repeat the value, which may be the secret half.
check_release_key() {
  [ "$1" != none ] || return 0
  case $1 in
    drvr1_*) if [ "${#1}" -eq 62 ] && [ -z "$(printf %s "${1#drvr1_}" | tr -d 'a-z2-7')" ]; then return; fi ;;
    *) ;;
  esac
  die 2 "--release-key must be none, or the whole public key that 'drover release-key show' prints, drvr1_..."
}

need_value() { if [ $# -lt 2 ] || [ -z "$2" ]; then die 2 "$1 needs a value"; fi; }

once() {
  case " $GIVEN " in
    *" $1 "*) die 2 "$1 is given twice" ;;
    *) GIVEN="$GIVEN $1" ;;
  esac
}

become_root() {
  command -v sudo >/dev/null 2>&1 || die 1 'this needs root, and sudo is not installed: become root (su -) and run the command again'
  [ -r "$0" ] || die 1 'this needs root: save the script to a file and run that'
  say 'This needs root: starting again with sudo.'
  read_proxies
  case "$GIVEN $PROXIES" in
    *" --proxies "* | *' ') exec sudo -- sh "$0" "$@" ;;
    *) ;;
  esac
  # sudo drops them from the environment, and arguments can be read by everybody: they may have a password in them.
  PROXIES_TO_ROOT=$(mktemp)
  trap 'rm -f "$PROXIES_TO_ROOT"' EXIT
  trap 'exit 1' HUP INT TERM
  printf '%s\n' "$PROXIES" >"$PROXIES_TO_ROOT"
  status=0
  sudo -- sh "$0" "$@" --proxies "$PROXIES_TO_ROOT" || status=$?
  exit "$status"
}

# Small letters come first, as in curl; an empty PROXIES stands for none.
read_proxies() {
  PROXIES='' all=${all_proxy-${ALL_PROXY-}}
  HTTPS=${https_proxy-${HTTPS_PROXY-}} HTTP=${http_proxy-${HTTP_PROXY-}}
  HTTPS=${HTTPS:-$all} HTTP=${HTTP:-$all}
  [ -n "$HTTPS$HTTP" ] || return 0
  PROXIES="HTTPS_PROXY=$HTTPS
HTTP_PROXY=$HTTP
NO_PROXY=${no_proxy-${NO_PROXY-}}"
}

# Reads lines like NAME=VALUE, as people write them; nothing in the file is run.
take_proxies() {
  [ -r "$1" ] || die 2 "$1 cannot be read"
  https_proxy='' http_proxy='' all_proxy='' no_proxy=''
  while IFS= read -r line || [ -n "$line" ]; do
    line=${line#export }
    value=${line#*=}
    value=${value#[\"\']}
    value=${value%[\"\']}
    case ${line%%=*} in
      HTTPS_PROXY | https_proxy) https_proxy=$value ;;
      HTTP_PROXY | http_proxy) http_proxy=$value ;;
      ALL_PROXY | all_proxy) all_proxy=$value ;;
      NO_PROXY | no_proxy) no_proxy=$value ;;
      *) ;;
    esac
  done <"$1"
  export https_proxy http_proxy all_proxy no_proxy
}

clean_up() {
  status=$?
  trap - EXIT
  if [ -n "$WORK" ]; then rm -rf "$WORK"; fi
  if [ "$status" -eq 1 ] && [ "${CHANGED:-no}" = no ] && [ "$MODE" = install ]; then warn 'drover: nothing was changed on this host'; fi
  exit "$status"
}

one_at_a_time() {
  command -v flock >/dev/null 2>&1 || return 0
  exec 9>"$LOCK" || die 1 'cannot write to /run'
  flock -n 9 || die 1 'another installation is already running on this host'
}

# --- install -----------------------------------------------------------------------------------------------------------

install_agent() {
  CHANGED=no
  find_out
  preflight
  fetch_release
  announce
  change_host
  await_agent
}

# What is here already.
find_out() {
  HOST=$(uname -n)
  case $(uname -m) in
    x86_64) ARCH=amd64 ;;
    aarch64) ARCH=arm64 ;;
    *) ARCH=none ;;
  esac
  OLD_KEY='' OLD_VERSION='' OLD_RELEASE='' ENROLLED=no TOKEN=''
  if [ -f "$CONFIG_DIR/agent.json" ]; then OLD_KEY=$(json_field key "$CONFIG_DIR/agent.json"); fi
  if [ -f "$STATE_DIR/enrolment.json" ]; then ENROLLED=yes; fi
  if [ -L "$CURRENT" ]; then OLD_RELEASE=$(readlink "$CURRENT"); fi
  if [ -f "$CURRENT/VERSION" ]; then OLD_VERSION=$(cat "$CURRENT/VERSION"); fi
  # The agent has followed this coordinator to a new signing key, and verifies that from the key that it was installed with.
  if [ "$RE_ENROL" = no ] && [ -n "$OLD_KEY" ] && [ "$(json_field pin "$STATE_DIR/succession.json" 2>/dev/null)" = "$PIN" ]; then KEY=$OLD_KEY; fi
  SAME_KEY=no
  # Without a key in it, the file is damaged: whose host this is the agent knows by its enrolment, which is signed.
  if [ "$OLD_KEY" = "$KEY" ] || [ -z "$OLD_KEY" ]; then SAME_KEY=yes; fi
  read_proxies
  if [ -z "$PROXIES" ] && [ -f "$PROXY_FILE" ]; then take_proxies "$PROXY_FILE"; fi
}

json_field() { sed -n 's/.*"'"$1"'"[[:space:]]*:[[:space:]]*"\([^"]*\)".*/\1/p' "$2" | head -n 1; }

# All that could go wrong later, asked now; every fault is named, not only the first.
preflight() {
  FAULTS=''
  check_system
  check_k3s_needs
  check_tools
  check_proxy HTTPS_PROXY "$HTTPS"
  check_proxy HTTP_PROXY "$HTTP"
  check_room
  if [ -n "$FAULTS" ]; then
    warn "drover: the Drover agent cannot be installed on this host:"
    printf '%s' "$FAULTS" >&2
    exit 1
  fi
  check_belonging
  read_token
}

fault() { FAULTS="$FAULTS  - $*
"; }

check_system() {
  [ "$(uname -s)" = Linux ] || fault "this system is $(uname -s); the Drover agent needs Linux"
  [ "$ARCH" != none ] || fault "this machine is $(uname -m); the Drover agent supports x86_64 and aarch64"
  # A 32-bit Raspberry Pi OS boots a 64-bit kernel. An enrolled host has shown that it runs 64-bit programs.
  if [ "$ENROLLED" = no ] && [ "$(getconf LONG_BIT 2>/dev/null || true)" = 32 ]; then
    fault 'this is a 32-bit system; install a 64-bit one, such as Raspberry Pi OS (64-bit) on a Raspberry Pi 3 or newer'
  fi
  [ -d /run/systemd/system ] || fault 'systemd is not the init system'
  systemd=$(systemctl --version 2>/dev/null | sed -n '1s/^systemd \([0-9][0-9]*\).*/\1/p')
  [ "${systemd:-239}" -ge 239 ] || fault "systemd $systemd is too old; the Drover agent needs 239 or newer"
  if command -v getconf >/dev/null 2>&1; then
    glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null || true)
    case $glibc in
      'glibc 2.'*) [ "${glibc#glibc 2.}" -ge 28 ] 2>/dev/null || fault "$glibc is too old; the Drover agent needs 2.28 or newer, as in Debian 10, Ubuntu 20.04 and RHEL 8. If there is no such system for this machine, join it to the cluster by hand: see docs/guides/other-systems.md" ;;
      *) fault 'the C library is not glibc' ;;
    esac
  fi
}

# Refuses what no spec could make up for, and warns of the rest. The plan checks an enrolled host, and a running k3s
# has shown that it works.
check_k3s_needs() {
  if [ "$ENROLLED" = yes ] || systemctl list-units --plain --no-legend --state=active,activating 'k3s*.service' 2>/dev/null | grep -q .; then return; fi
  if [ -s /run/systemd/container ]; then check_container "$(cat /run/systemd/container)"; fi
  [ "$(findmnt -n -o FSTYPE -T "$(nearest /var/lib/rancher/k3s/agent/containerd)" 2>/dev/null | tail -n 1)" = zfs ] || return 0
  zfs=$(cat /sys/module/zfs/version 2>/dev/null || true)
  case $zfs in
    2.1.99*) ;;
    0.* | 2.[01].*) warn "drover: warning: /var/lib/rancher is on ZFS $zfs, and overlayfs needs 2.2 or newer. Upgrade ZFS or mount ext4 or xfs there; otherwise the spec must set another data-dir or snapshotter: native." ;;
    *) ;;
  esac
}

check_container() {
  locked='' kmsg=yes
  (: </dev/kmsg) 2>/dev/null || kmsg=no
  # The kubelet writes each of these that has another value, and exits if it can't.
  for setting in vm.overcommit_memory=1 vm.panic_on_oom=0 kernel.panic=10 kernel.panic_on_oops=1 kernel.keys.root_maxkeys=1000000 kernel.keys.root_maxbytes=25000000; do
    file=/proc/sys/$(printf %s "${setting%=*}" | tr . /)
    [ ! -r "$file" ] || [ "$(cat "$file")" = "${setting#*=}" ] || (: >>"$file") 2>/dev/null || locked="$locked $setting"
  done
  [ "$kmsg$locked" != yes ] || return 0
  if grep -qsv 4294967295 /proc/self/uid_map; then
    warn "drover: warning: this is an unprivileged container ($1). The kubelet runs here only with this in the spec: options: { kubelet-arg: [feature-gates=KubeletInUserNamespace=true] }"
    return
  fi
  [ "$kmsg" = yes ] || fault "this container ($1) can't read /dev/kmsg, and the kubelet exits without it. Pass the device in and restart the container.
    On Proxmox and LXC, add to its config:
      lxc.mount.entry = /dev/kmsg dev/kmsg none bind,create=file
      lxc.cgroup2.devices.allow = c 1:11 rwm
    On Incus, run: incus config device add $HOST kmsg unix-char path=/dev/kmsg"
  [ -z "$locked" ] || fault "this container ($1) has a read-only /proc/sys, and the kubelet exits if it can't set its sysctls. Run this on the machine that runs the container:
      printf '%s\\n'$locked | sudo tee /etc/sysctl.d/90-kubelet.conf && sudo sysctl --system"
}

check_tools() {
  for tool in systemctl systemd-run curl ip tar sha256sum mktemp df; do
    command -v "$tool" >/dev/null 2>&1 || fault "$tool is missing$(package_of "$tool")"
  done
  COMPRESSION=none
  for each in xz:xz gzip:gz; do
    if [ "$COMPRESSION" = none ] && command -v "${each%:*}" >/dev/null 2>&1 && [ -n "$(bundle_line "${each#*:}")" ]; then COMPRESSION=${each#*:}; fi
  done
  if [ "$ARCH" != none ]; then
    if [ -z "$(bundle_line xz)$(bundle_line gz)" ]; then
      fault "this coordinator has no Drover agent for $ARCH"
    elif [ "$COMPRESSION" = none ]; then
      fault 'unpacking the Drover agent needs xz or gzip, and neither is installed'
    fi
  fi
}

check_proxy() {
  case $2 in
    *[[:space:]]*) fault "$1 must not have spaces in it" ;;
    '' | http://* | https://*) ;;
    *://*) fault "$1 is a proxy for ${2%%://*}; the Drover agent needs one for HTTP, like http://proxy.example:3128" ;;
    *) ;;
  esac
}

package_of() {
  case $1 in
    curl | tar) printf ' (package %s)' "$1" ;;
    ip) printf ' (package iproute2)' ;;
    *) ;;
  esac
}

# The line "arch compression sha256 size release" for this machine.
bundle_line() { printf '%s\n' "$BUNDLES" | grep "^$ARCH $1 " | head -n 1; }

check_room() {
  room_for /opt/drover 200
  room_for "$STATE_DIR" 64
  for folder in /opt/drover "$STATE_DIR" "$CONFIG_DIR" "$UNIT"; do can_write "$folder"; done
}

# The nearest folder above a path that is there.
nearest() {
  path=$1
  while [ ! -d "$path" ]; do path=$(dirname "$path"); done
  printf '%s' "$path"
}

room_for() {
  free=$(df -Pk "$(nearest "$1")" | awk 'NR == 2 { print int($4 / 1024) }')
  [ "$free" -ge "$2" ] || fault "$1 has $free MB free and needs $2 MB"
}

can_write() {
  folder=$(nearest "$1")
  if probe=$(mktemp "$folder/.drover-probe.XXXXXX" 2>/dev/null); then rm -f "$probe"; else fault "$folder cannot be written to"; fi
}

# An agent of another coordinator is not taken over by a pasted line, and one that manages k3s keeps its identity.
check_belonging() {
  if [ "$ENROLLED" = no ]; then return; fi
  if [ "$RE_ENROL" = no ]; then
    [ "$SAME_KEY" = yes ] || die 3 "this host belongs to another coordinator ($(json_urls)). To move it here, run the command again with --re-enrol at the end."
    return
  fi
  [ ! -e "$STATE_DIR/claim.json" ] || die 3 'Drover manages k3s on this host; remove the host from its cluster first'
  no_step_runs
  confirm_re_enrol
  ENROLLED=no
}

json_urls() { sed -n 's/.*"urls"[[:space:]]*:[[:space:]]*\[\([^]]*\)\].*/\1/p' "$CONFIG_DIR/agent.json" | tr -d '"'; }

# Standard input carries the token, so the person at the terminal is asked there.
confirm_re_enrol() {
  [ "$ASK" = yes ] || return 0
  if ! (: </dev/tty) 2>/dev/null; then die 3 'confirm --re-enrol on a terminal, or add --yes'; fi
  printf 'This host will leave its current coordinator. To continue, type its name (%s): ' "$HOST" >/dev/tty
  IFS= read -r answer </dev/tty || answer=''
  [ "$answer" = "$HOST" ] || die 3 'not confirmed, so nothing was changed'
}

read_token() {
  if [ "$ENROLLED" = yes ]; then return; fi
  if [ -s "$STATE_DIR/join-token" ] && [ -t 0 ]; then return; fi # left by an earlier run that was cut short
  [ ! -t 0 ] || die 2 "no token on standard input; $COPY_LINE"
  IFS= read -r TOKEN || true
  case $TOKEN in
    drvj1_??????????_*_????) ;;
    '') [ -s "$STATE_DIR/join-token" ] || die 2 "no token on standard input; $COPY_LINE" ;;
    K10* | *::server:* | *::node:*) die 2 "that is a k3s token, not a Drover join token, and it has now been exposed: rotate it, then $COPY_LINE" ;;
    *) die 2 'standard input is not a join token (drvj1_...)' ;;
  esac
}

# Downloads and unpacks beside the releases, checks, and starts what came: all of it before anything is changed.
fetch_release() {
  line=$(bundle_line "$COMPRESSION")
  SHA256=$(printf %s "$line" | cut -d' ' -f3)
  size=$(printf %s "$line" | cut -d' ' -f4)
  RELEASE=$(printf %s "$line" | cut -d' ' -f5)
  RELEASE=${RELEASE:-$VERSION-$(printf %s "$SHA256" | cut -c1-12)}
  if installed_already; then return; fi
  mkdir -p "$RELEASES"
  WORK=$(mktemp -d "$RELEASES/.new.XXXXXX")
  say "Downloading Drover agent $VERSION for $ARCH ($((size / 1000000)) MB, $COMPRESSION)."
  download "$WORK/archive" "$size"
  [ "$(wc -c <"$WORK/archive" | tr -d ' ')" = "$size" ] || die 1 'the download has the wrong size'
  [ "$(sha256sum <"$WORK/archive" | cut -d' ' -f1)" = "$SHA256" ] || die 1 'the download has the wrong SHA-256: it is not the Drover agent that belongs to this script'
  mkdir "$WORK/release"
  case $COMPRESSION in
    xz) xz -dc <"$WORK/archive" ;;
    gz) gzip -dc <"$WORK/archive" ;;
  esac | tar -xof - -C "$WORK/release" || die 1 'the archive cannot be unpacked'
  rm "$WORK/archive"
  [ "$(cat "$WORK/release/VERSION")" = "$VERSION" ] || die 1 'the archive contains another version'
  # --version would succeed without the executable memory that SELinux may forbid.
  "$WORK/release/node" -e 0 >/dev/null || node_does_not_start
  printf '%s\n' "$SHA256" >"$WORK/release/bundle.sha256"
  chmod 0755 "$WORK/release"
}

node_does_not_start() {
  for setting in allow_execmem=1 deny_execmem=0; do
    if grep -qs "^[^${setting#*=}]" "/sys/fs/selinux/booleans/${setting%=*}" && grep -qs 1 /sys/fs/selinux/enforce; then
      die 1 "SELinux forbids executable memory, which the Drover agent's Node.js needs. Allow it, then run this again:
  sudo setsebool -P $setting"
    fi
  done
  if systemctl --quiet is-active fapolicyd.service; then
    die 1 "fapolicyd is running, and the Node.js that comes with the Drover agent does not start. Allow it, then run this again:
  echo 'allow perm=any all : dir=/opt/drover/' | sudo tee -a /etc/fapolicyd/rules.d/35-drover.rules
  sudo fagenrules --load && sudo systemctl restart fapolicyd"
  fi
  die 1 'the Node.js that comes with the Drover agent does not start here: check that libstdc++6 is installed and that /opt is not mounted noexec'
}

# The folder's name has the hash of its files. This script writes bundle.sha256, and a self-update signed-at.
installed_already() { [ -f "$RELEASES/$RELEASE/bundle.sha256" ] || [ -f "$RELEASES/$RELEASE/signed-at" ]; }

# Takes the URL, the file and its full size. cat writes the file, because AppArmor may keep curl out of /opt.
# -k: the certificate is the coordinator's own; --pinnedpubkey is what is checked, and curl enforces it all the same.
append_rest() {
  : >>"$2"
  have=$(wc -c <"$2" | tr -d ' ')
  [ "$have" -lt "$3" ] || return 0
  code=$({ {
    curl -fsSk --pinnedpubkey "$PIN" --proto '=https' --connect-timeout 10 --speed-limit 1 --speed-time 30 \
      --max-filesize "$3" --continue-at "$have" "$1" || echo $? >&3
  } | cat >>"$2"; } 3>&1)
  return "${code:-0}"
}

# Tries each address in turn until one works. A round with a permanent error is the last.
download() {
  permanent=no
  while [ "$permanent" = no ]; do
    for url in $URLS; do
      if error=$(append_rest "$url/artifacts/sha256/$SHA256" "$1" "$2" 2>&1); then return; else status=$?; fi
      if is_temporary "$status,$error"; then
        warn "Waiting for $url ($error)"
        continue
      fi
      permanent=yes
      case $status in
        90) warn "drover: the certificate of $url does not match the pin; if a proxy ends TLS there, make it pass TCP through, or else get a new join command with 'drover join-command'" ;;
        22) warn "drover: $url does not have this Drover agent, perhaps after an upgrade; run the join command again ($error)" ;;
        *) warn "drover: $url: $error" ;;
      esac
    done
    [ "$permanent" = yes ] || sleep 5
  done
  die 1 'the Drover agent could not be downloaded'
}

# Takes curl's exit code, a comma and its message. The join command has the same patterns.
is_temporary() {
  case $1 in
    # A proxy that refuses to connect, or a port that doesn't speak TLS.
    *response?40[37]* | *code?40[37]* | 35,*wrong*) return 1 ;;
    # No DNS or connection yet, a timeout, a broken connection, or a busy server.
    [567],* | [12]8,* | 35,* | 5[256],* | 22,*429* | 22,*50[234]*) return 0 ;;
    *) return 1 ;;
  esac
}

announce() {
  case $OLD_VERSION in
    '') say "Installing Drover agent $VERSION on $HOST ($ARCH)." ;;
    "$VERSION") say "Drover agent $VERSION is already on $HOST ($ARCH); repairing whatever is missing or changed." ;;
    *) say "Upgrading the Drover agent on $HOST ($ARCH) from $OLD_VERSION to $VERSION." ;;
  esac
  say "  coordinator $URLS"
  say "  key         $KEY"
  case $RELEASE_KEY in
    '') ;;
    none) say '  release key none: self-update is off' ;;
    *) say "  release key $RELEASE_KEY" ;;
  esac
  if [ -n "$PROXIES" ]; then say "  proxy       $(printf %s "${HTTPS:-$HTTP}" | sed 's|//.*@|//|; s|^.*@||'), kept in $PROXY_FILE"; fi
  say "  files       $RELEASES/$RELEASE, $CONFIG_DIR/agent.json, $UNIT, state in $STATE_DIR"
  say '  service     drover-agent.service, enabled and started'
}

change_host() {
  CHANGED=yes
  RESTART=no
  # An earlier run may have been cut short between a change and the restart that it asks for; a reboot takes the mark away.
  if [ -e "$RESTART_MARK" ]; then RESTART=yes; fi
  install -d -m 0755 /opt/drover "$RELEASES" "$CONFIG_DIR" "$STATE_DIR"
  if [ "$RE_ENROL" = yes ]; then forget_enrolment; fi
  end_self_update
  if ! installed_already; then
    rm -rf "${RELEASES:?}/$RELEASE"
    sync_path "$WORK/release"
    mv "$WORK/release" "$RELEASES/$RELEASE"
  fi
  if [ -n "$TOKEN" ]; then put "$STATE_DIR/join-token" 0600 "$TOKEN"; fi
  put "$CONFIG_DIR/agent.json" 0644 "$(config_text)"
  pin_release_key
  if [ -n "$PROXIES" ]; then put "$PROXY_FILE" 0600 "$PROXIES"; fi
  put "$UNIT" 0644 "$(cat "$RELEASES/$RELEASE/drover-agent.service")"
  switch_to "releases/$RELEASE"
  sync_path "$STATE_DIR"
  sync_path "$RELEASES"
  systemctl daemon-reload
  systemctl --quiet enable drover-agent.service
  sync_path /etc
  if [ "$RESTART" = yes ]; then
    rm -f "$RUN_DIR/agent-state.json"
    # It fails where the agent ends at once; await_agent sees that, and takes the release back.
    if systemctl restart drover-agent.service; then rm -f "$RESTART_MARK"; fi
  else
    systemctl start drover-agent.service || true
  fi
}

# A host that moves to another coordinator no longer trusts the previous one's operator.
pin_release_key() {
  case $RELEASE_KEY,$RE_ENROL in
    none,* | ,yes) rm -f "$RELEASE_KEY_FILE" ;;
    ,no) ;;
    *) put "$RELEASE_KEY_FILE" 0644 "$RELEASE_KEY"; chmod 0644 "$RELEASE_KEY_FILE" ;;
  esac
}

# A rollback timer that an update has left must not undo what this script installs.
end_self_update() {
  [ -e "/etc/systemd/system/$ROLLBACK.service" ] || return 0
  systemctl --quiet disable --now "$ROLLBACK.timer" 2>/dev/null || true
  systemctl stop "$ROLLBACK.service" 2>/dev/null || true
  rm -f "/etc/systemd/system/$ROLLBACK.timer" "/etc/systemd/system/$ROLLBACK.service"
}

config_text() {
  list=''
  for url in $URLS; do list="$list${list:+, }\"$url\""; done
  # The mirror is the administrator's own setting. An invalid one would keep the agent from starting.
  mirror=$(json_field releaseBase "$CONFIG_DIR/agent.json" 2>/dev/null | grep -xE 'https?://[^[:space:]\\]+' || true)
  printf '{"urls": [%s], "key": "%s", "pin": "%s"%s}' "$list" "$KEY" "$PIN" "${mirror:+, \"releaseBase\": \"$mirror\"}"
}

# Writes a file atomically, also across a power cut, and only where it differs; a change asks for a restart.
put() {
  if [ -f "$1" ] && [ "$(cat "$1")" = "$3" ]; then return; fi
  ask_restart
  (umask 077 && printf '%s\n' "$3" >"$1.new")
  chmod "$2" "$1.new"
  sync "$1.new" 2>/dev/null || sync
  mv -f "$1.new" "$1"
}

ask_restart() {
  : >"$RESTART_MARK"
  RESTART=yes
}

switch_to() {
  if [ "$(readlink "$CURRENT" 2>/dev/null || true)" = "$1" ]; then return; fi
  ask_restart
  ln -sfn "$1" "$CURRENT.new"
  mv -fT "$CURRENT.new" "$CURRENT"
}

sync_path() { sync -f "$1" 2>/dev/null || sync; }

# The old enrolment is set aside, not destroyed: its keys are this host's identity at the other coordinator.
forget_enrolment() {
  systemctl stop drover-agent.service 2>/dev/null || true
  for name in enrolment.json keys fences.json journal journal-head.json; do
    if [ -e "$STATE_DIR/$name" ]; then mv "$STATE_DIR/$name" "$STATE_DIR/$name.before-$(date -u +%Y%m%dT%H%M%SZ)"; fi
  done
  ask_restart
}

# The agent says in a file how far it is; a release that does not even run is taken back.
await_agent() {
  seconds=0 cause='starting' mismatch=''
  while :; do
    state='' message=''
    if [ -f "$RUN_DIR/agent-state.json" ]; then
      state=$(json_field state "$RUN_DIR/agent-state.json")
      message=$(json_field message "$RUN_DIR/agent-state.json")
    fi
    case $state,$message in
      enrolled,* | pending,*) tell_end "$state"; return ;;
      refused,*) refused "$message" ;;
      *,pin-mismatch:* | *,coordinator-key-mismatch:* | *,version:*) mismatch=$message cause=$message ;;
      *, | *,'connecting to '*) ;;
      *) cause=$message ;;
    esac
    check_agent_runs
    check_mismatch
    sleep 1
    seconds=$((seconds + 1))
    if [ $((seconds % 5)) -eq 0 ] && { [ "$seconds" -le 30 ] || [ $((seconds % 30)) -eq 0 ]; }; then
      say "Waiting for the Drover agent to reach the coordinator ($cause). It keeps trying, also if you press Ctrl-C."
    fi
  done
}

check_agent_runs() {
  restarts=$(systemctl show -p NRestarts --value drover-agent.service || true)
  if [ "${restarts:-0}" -ge 5 ]; then take_back; fi
  [ "$seconds" -eq 60 ] || return 0
  if ! systemctl --quiet is-active drover-agent.service || [ ! -f "$RUN_DIR/agent-state.json" ]; then take_back; fi
}

# Something other than this host's coordinator answers. An agent that knows more addresses gets a minute to try them.
check_mismatch() {
  [ -n "$mismatch" ] || return 0
  case $ENROLLED,$URLS in
    yes,* | *' '*) [ "$seconds" -ge 60 ] || return 0 ;;
    *) ;;
  esac
  die 1 "the coordinator is not the one in the join command ($mismatch); get a new one with 'drover join-command'"
}

# An enrolled host does not spend a token, so that a new line alone does not help one that was removed.
refused() {
  case "$ENROLLED $1" in
    *--re-enrol* | 'no '*) die 3 "this host was refused: $1" ;;
    *) die 3 "this host was refused: $1. It still has its old enrolment: run a new join command with --re-enrol at the end" ;;
  esac
}

take_back() {
  warn 'drover: the Drover agent failed to start; its last log lines:'
  journalctl -u drover-agent.service -n 10 --no-pager -o cat >&2 || true
  if [ -n "$OLD_RELEASE" ] && [ "$OLD_RELEASE" != "releases/$RELEASE" ] && [ -x "/opt/drover/$OLD_RELEASE/node" ]; then
    put "$UNIT" 0644 "$(cat "/opt/drover/$OLD_RELEASE/drover-agent.service")"
    switch_to "$OLD_RELEASE"
    systemctl daemon-reload
    systemctl restart drover-agent.service || true
    rm -f "$RESTART_MARK"
    die 1 "rolled back to the previous version ($OLD_VERSION)"
  fi
  exit 1
}

tell_end() {
  remove_old_releases
  file=$RUN_DIR/agent-state.json
  name=$(json_field name "$file")
  say "Done. Drover agent $VERSION is running on ${name:-$HOST}."
  say "  this host's key     $(json_field hostKey "$file")"
  say "  coordinator's key   $(json_field coordinatorKey "$file")"
  if [ "$1" = pending ]; then
    id=$(json_field id "$file")
    say "This host is waiting for approval. On the coordinator, run: drover approve host ${id:-${name:-$HOST}}"
  else
    say "This host is enrolled. To see it, run this on the coordinator: drover get hosts"
    if [ "$ENROLLED" = yes ]; then say "It was already enrolled, so the join command has not been used up, and the host keeps its labels and limits."; fi
  fi
}

# The present release and the one before are kept.
remove_old_releases() {
  for folder in "$RELEASES"/* "$RELEASES"/.new.*; do
    case releases/${folder##*/} in
      "releases/$RELEASE" | "$OLD_RELEASE") ;;
      *) rm -rf "$folder" ;;
    esac
  done
}

# --- uninstall ---------------------------------------------------------------------------------------------------------

uninstall() {
  if [ ! -e "$UNIT" ] && [ ! -d /opt/drover ] && [ ! -e "$CONFIG_DIR/agent.json" ]; then
    say 'There is no Drover agent on this host.'
    return
  fi
  k3s_may_stay
  say "Removing the Drover agent: its service, /opt/drover, $CONFIG_DIR/agent.json, and its state and keys in $STATE_DIR."
  if [ "$KEEP_K3S" = yes ]; then
    say 'k3s keeps running.'
  elif [ -d "$STATE_DIR/backups" ]; then
    say "The copies of backups in $STATE_DIR/backups are removed too."
  fi
  # Once stopped, the agent starts no further step. A running one may still claim the host for a cluster.
  trap 'systemctl start drover-agent.service || true; exit 1' HUP INT TERM PIPE
  systemctl --quiet stop drover-agent.service 2>/dev/null || true
  if ! (no_step_runs && k3s_may_stay); then
    systemctl start drover-agent.service || true
    exit 3
  fi
  trap 'exit 1' HUP INT TERM PIPE
  systemctl --quiet disable --now drover-agent.service 2>/dev/null || true
  end_self_update
  rm -f "$UNIT"
  systemctl daemon-reload
  systemctl reset-failed drover-agent.service 2>/dev/null || true
  rm -rf "$CURRENT" "$RELEASES" "$RUN_DIR" "$RESTART_MARK" "$CONFIG_DIR/agent.json" "$PROXY_FILE" "$RELEASE_KEY_FILE"
  rm -f /etc/needrestart/conf.d/drover.conf
  [ -L /opt/drover ] || rm -rf /opt/drover
  remove_recovery_command
  remove_state
  if [ -e "$CONFIG_DIR/firewall/active.json" ]; then
    say "The firewall rules stay in force, also after a reboot. To remove them, which opens every port: systemctl disable --now drover-firewall; rm -r $CONFIG_DIR/firewall /etc/systemd/system/drover-firewall.service; nft delete table inet drover"
  fi
  rmdir "$CONFIG_DIR" 2>/dev/null || say "Kept, because it has files of yours: $CONFIG_DIR"
  rm -f "$LOCK"
  say 'Done. If the coordinator still lists this host, run there: drover delete host NAME'
}

k3s_may_stay() {
  if [ -e "$STATE_DIR/claim.json" ] && [ "$KEEP_K3S" = no ]; then
    die 3 "Drover manages k3s on this host. On the coordinator, run drover delete cluster NAME or drover delete host NAME first; or add --keep-k3s to leave k3s running without Drover."
  fi
}

# A step is a unit of its own and goes on without the agent; its journal must not be taken away under it.
# Copies of backups arrive at any time, so a step gets 90 seconds to end.
no_step_runs() {
  waited=0 deadline=$(($(date +%s) + 90))
  while [ "$(date +%s)" -le "$deadline" ]; do
    units=$(systemctl list-units --plain --no-legend --state=active,activating,deactivating 'drover-step-*') || die 1 'systemd does not report whether a step is running'
    steps=$(printf %s "$units" | awk '{ print $1 }' | tr '\n' ' ')
    if [ -z "$steps" ]; then return; fi
    if [ $((waited % 5)) -eq 1 ]; then say "Waiting for a running step to end ($steps)."; fi
    sleep 1
    waited=$((waited + 1))
  done
  die 3 "a step is running ($steps); try again when it has ended"
}

# The real command of a coordinator on this host stays.
remove_recovery_command() {
  for file in /usr/local/bin/drover-coordinator /opt/bin/drover-coordinator; do
    if grep -qsxF '# Written by the Drover agent for a recovery.' "$file"; then rm -f "$file"; fi
  done
}

# Files that an administrator brought are not ours to delete.
remove_state() {
  if [ ! -d "$STATE_DIR" ]; then return; fi
  [ "$KEEP_K3S" = yes ] || remove_linked_snapshots
  for entry in "$STATE_DIR"/* "$STATE_DIR"/.[!.]*; do
    if [ "$entry" = "$STATE_DIR/import" ] && [ -n "$(ls -A "$entry" 2>/dev/null)" ]; then
      say "Kept, because it has files of yours: $entry"
    elif [ "$KEEP_K3S" = yes ] && has_backups "$entry"; then
      say "Kept, because it may have the only backups: $entry"
    elif [ ! -L "$STATE_DIR" ] || is_ours "${entry##*/}"; then
      rm -rf "$entry"
    fi
  done
  [ -L "$STATE_DIR" ] || rmdir "$STATE_DIR" 2>/dev/null || true
}

# A cluster that stays without Drover has often lost its coordinator, and with it all other backups.
has_backups() {
  case ${1##*/} in
    snapshots | backups | volume-backups) [ -n "$(ls -A "$1" 2>/dev/null)" ] ;;
    *) return 1 ;;
  esac
}

# Where the state folder is a link, other files may be in the folder that it leads to.
is_ours() {
  case $1 in
    boot.json | claim.json | enrolment.json | fences.json | firewall | fsync-probe.json | import | join-token* | journal*) ;;
    k3s-installed.json | k3s-started.json | k3s-was-active | keys | previous | schedules*.json | snapshots) ;;
    backups | coordinator-release | coordinator.json* | packages.json | sysctl-before.json | undo | .*.drover-tmp) ;;
    coordinator-watch.json | drill | node-password | restic | secret-masks | volume-backups) ;;
    *) return 1 ;;
  esac
}

# Snapshots hold all secrets of a cluster; on another disk they would outlive the link to them.
remove_linked_snapshots() {
  if [ ! -L "$STATE_DIR/snapshots" ]; then return; fi
  for snapshot in "$STATE_DIR"/snapshots/*; do
    if [ -e "$snapshot/meta.json" ] || [ -e "$snapshot/state.db" ] || [ -e "$snapshot/etcd.db" ]; then rm -rf "$snapshot"; fi
  done
}

main "$@"
