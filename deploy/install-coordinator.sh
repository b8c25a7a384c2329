#!/bin/sh
# Installs, upgrades or removes the Drover coordinator and the CLI `drover` on this host, from the folder that this script lies in.
# The deb and rpm packages run it too, with the --package-* options, and then own the commands.
# Nothing runs before the last line. POSIX sh; needs root and systemd. Ends with 0 done, 1 failed, 2 wrong usage, 3 refused.
set -eu

OPT=/opt/drover-coordinator
CURRENT=$OPT/current
RELEASES=$OPT/releases
DATA=/var/lib/drover-coordinator
UNIT=/etc/systemd/system/drover-coordinator.service
FOLDERS_DROP_IN=$UNIT.d/backup-targets.conf
BIN=/usr/local/bin
PACKAGE_DIR=/usr/lib/drover
PROXY_FILE=$DATA/proxy.env
SERVICE=drover-coordinator.service
# An installation over SSH writes the commands that close the port that it has opened in this host's firewall.
CLOSE_PORT=/etc/drover-coordinator-close-port.sh
RESTART_MARK=/run/drover-coordinator-install.restart

usage() {
  cat <<'END'
Installs, upgrades or removes the Drover coordinator and the drover command.

  sudo ./install-coordinator.sh
  sudo ./install-coordinator.sh --uninstall [--purge]
  sudo ./install-coordinator.sh --allow-folder=PATH

  --uninstall   stop and remove the coordinator and the drover command; clusters keep running, the data is kept
  --purge       with --uninstall: also delete the data and keys; hosts will not accept a new coordinator
  --for-restore leave out the first steps, because a restore follows
  --allow-folder=PATH
                only let the installed coordinator write backups to this folder, and restart it
  --help        this text

Run it again to upgrade or repair: the data stays, and the database is backed up first.
HTTPS_PROXY, HTTP_PROXY and NO_PROXY are kept for the coordinator where they are set in the environment.
Where the deb or rpm package is installed, the coordinator comes from the package.
END
}

say() { printf '%s\n' "$*"; }
warn() { printf '%s\n' "$*" >&2; }
die() { code=$1; shift; warn "drover: $*"; exit "$code"; }

main() {
  umask 022
  export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
  MODE=install PURGE=no FOR_RESTORE=no
  for argument in "$@"; do
    case $argument in
      --uninstall) MODE=uninstall ;;
      --purge) PURGE=yes ;;
      --for-restore) FOR_RESTORE=yes ;;
      --allow-folder=*) MODE=allow-folder TARGET=${argument#*=} ;;
      --package-configure | --package-remove | --package-purge) MODE=${argument#--} ;;
      --help | -h) usage; exit 0 ;;
      *) die 2 "unknown argument $argument; see --help" ;;
    esac
  done
  if [ "$PURGE" = yes ] && { [ "$MODE" = install ] || [ "$MODE" = allow-folder ]; }; then die 2 '--purge only works with --uninstall'; fi
  SOURCE=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
  # In a chroot without /proc, Node finds its libatomic only with this.
  export LD_ORIGIN_PATH="$SOURCE"
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo >/dev/null 2>&1 || die 1 'this needs root, and sudo is not installed: become root (su -) and run it again'
    exec sudo -- sh "$SOURCE/install-coordinator.sh" "$@"
  fi
  WORK=''
  choose_bin_folder
  PACKAGE=$(cat "$PACKAGE_DIR/PACKAGE" 2>/dev/null || true)
  trap clean_up EXIT
  trap 'exit 1' HUP INT TERM
  case $MODE in
    install) defer_to_package "$@"; install_coordinator ;;
    uninstall) defer_to_package "$@"; uninstall ;;
    allow-folder) allow_folder ;;
    package-configure) configure_package ;;
    package-remove) if [ -d "$OPT" ]; then uninstall; fi ;;
    package-purge) purge_package ;;
  esac
}

# As with k3s, the commands go to /opt/bin where /usr is read-only.
choose_bin_folder() {
  folder=$BIN
  while [ ! -d "$folder" ]; do folder=$(dirname "$folder"); done
  if [ ! -w "$folder" ] || { [ ! -e "$BIN/drover-coordinator" ] && [ -e /opt/bin/drover-coordinator ]; }; then BIN=/opt/bin; fi
}

clean_up() {
  status=$?
  trap - EXIT
  if [ -n "$WORK" ]; then rm -rf "$WORK"; fi
  exit "$status"
}

# An archive or npm never replaces or removes a package's coordinator. A kept release may still roll it back.
defer_to_package() {
  [ -n "$PACKAGE" ] || return 0
  case $PACKAGE in
    deb) upgrade='sudo apt update && sudo apt install drover' remove='sudo apt remove drover' ;;
    *) upgrade='sudo rpm -U drover-*.rpm' remove='sudo rpm -e drover' ;;
  esac
  packaged=$(cat "$PACKAGE_DIR/VERSION")
  owner="Drover $packaged is installed here as a package ($PACKAGE)"
  case $SOURCE in "$PACKAGE_DIR" | "$OPT"/*) is_own=yes ;; *) is_own=no ;; esac
  if [ "$MODE" = uninstall ]; then
    # The next upgrade of the package would set up the service again for data that was kept.
    [ "$is_own$PURGE" = yesyes ] || die 3 "$owner, so nothing was changed.
  To remove it and keep the data:         $remove
  To stop the coordinator:                sudo systemctl disable --now drover-coordinator
  To delete the coordinator and its data: sudo /usr/bin/drover-coordinator install --uninstall --purge"
    return
  fi
  if [ "$is_own" = yes ]; then return; fi
  offered=$(cat "$SOURCE/VERSION" 2>/dev/null || printf '%s' "$packaged")
  [ "$(printf '%s\n' "$offered" "$packaged" | sort -V | tail -n 1)" = "$packaged" ] || die 3 "$owner, so $offered was not installed.
  To upgrade the package:                   $upgrade
  Or remove it first, which keeps the data: $remove"
  say "$owner, so that is used instead of $SOURCE."
  exec sh "$PACKAGE_DIR/install-coordinator.sh" "$@"
}

# A machine that has no coordinator only gets the commands. The first init or restore sets one up.
configure_package() {
  replace_command drover
  replace_command drover-coordinator
  if [ -d "$OPT" ] || [ "$(stat -c %U "$DATA/config.json" 2>/dev/null)" = drover ]; then
    install_coordinator
  else
    say "Drover $(cat "$SOURCE/VERSION") is installed. No coordinator runs on this machine."
    say '  To create a cluster over SSH:  drover up root@HOST'
    say '  To run the coordinator here:   sudo drover init --advertise https://ADDRESS:8443'
  fi
}

# $BIN comes first in PATH, so what an archive, npm or the Drover agent left there would hide the package's command.
replace_command() {
  [ -e "$BIN/$1" ] || return 0
  if is_npm_link "$1"; then
    say "Replacing npm's $BIN/$1 with /usr/bin/$1. To delete npm's files too: sudo npm uninstall -g drover"
  elif is_wrapper "$1"; then
    say "Replacing $BIN/$1 with /usr/bin/$1. In a shell that is already open, run: hash -r"
  else
    warn "drover: $BIN/$1 hides the package's /usr/bin/$1. To use the package's: sudo rm $BIN/$1"
    return
  fi
  rm -f "$BIN/$1"
}

why_node_fails() {
  if systemctl --quiet is-active fapolicyd.service 2>/dev/null; then
    printf '%s' "fapolicyd may block it. To allow it: printf 'allow perm=any all : dir=%s/\\n' '$SOURCE' $OPT | sudo tee -a /etc/fapolicyd/rules.d/35-drover.rules && sudo fagenrules --load && sudo systemctl restart fapolicyd"
  elif [ "$(getconf LONG_BIT 2>/dev/null)" = 32 ]; then
    printf 'this is a 32-bit system; install a 64-bit one, such as Raspberry Pi OS (64-bit), or use another machine'
  else
    printf 'is this the archive for %s?' "$(uname -m)"
  fi
}

is_npm_link() { readlink "$BIN/$1" | grep -q '/node_modules/drover/deploy/npm/'; }
is_wrapper() { [ ! -L "$BIN/$1" ] && grep -qs "^exec $OPT/" "$BIN/$1"; }

# dpkg can purge long after the removal, when an archive's installation may be using the data.
purge_package() {
  [ "$(getent passwd drover | cut -d: -f6)" = "$DATA" ] || return 0
  if [ -d "$OPT" ]; then say "Kept $DATA, because the coordinator in $OPT uses it."; else delete_data; fi
}

# In a chroot, /run may be the outer system's.
systemd_runs() { [ -d /run/systemd/system ] && ! systemd-detect-virt --quiet --chroot 2>/dev/null; }

install_coordinator() {
  preflight
  announce
  lay_out
  back_up
  change_host
  await_coordinator
  tell_next
}

preflight() {
  FAULTS=''
  # A package may be installed into an image that boots later.
  [ -n "$PACKAGE" ] || systemd_runs || fault 'systemd is not the init system'
  for tool in sha256sum cp df useradd runuser getent; do
    command -v "$tool" >/dev/null 2>&1 || fault "$tool is missing"
  done
  for file in node coordinator.mjs drover.cjs assets/install.sh assets/agent-bundles.json drover-coordinator.service VERSION drover; do
    [ -f "$SOURCE/$file" ] || fault "$SOURCE/$file is missing: unpack the whole archive and run the script from there"
  done
  "$SOURCE/node" --version >/dev/null 2>&1 || fault "$SOURCE/node does not start here: $(why_node_fails)"
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null || true)
  case $glibc in
    'glibc 2.'*) [ "${glibc#glibc 2.}" -ge 34 ] 2>/dev/null || fault "$glibc is too old; the coordinator's SQLite needs 2.34 or newer, as in Debian 12, Ubuntu 22.04 and RHEL 9" ;;
  esac
  need=$(($(du -sk "$SOURCE" | cut -f1) / 1024 + 100))
  room_for /opt "$need"
  room_for /var/lib 500
  if [ -n "$FAULTS" ]; then
    warn 'drover: the coordinator cannot be installed on this machine; nothing was changed:'
    printf '%s' "$FAULTS" >&2
    exit 1
  fi
  VERSION=$(cat "$SOURCE/VERSION")
  sum=$(cd "$SOURCE" && cat coordinator.mjs drover.cjs assets/install.sh assets/agent-bundles.json drover-coordinator.service assets/page/* 2>/dev/null | sha256sum | cut -c1-12)
  RELEASE=$VERSION-$sum
  OLD_RELEASE='' OLD_VERSION=''
  if [ -L "$CURRENT" ]; then OLD_RELEASE=$(readlink "$CURRENT"); fi
  if [ -f "$CURRENT/VERSION" ]; then OLD_VERSION=$(cat "$CURRENT/VERSION"); fi
  PREVIOUS=$OLD_RELEASE
  if [ "$PREVIOUS" = "releases/$RELEASE" ]; then PREVIOUS=$(newest_other_release); fi
}

newest_other_release() {
  (cd "$OPT" && printf '%s\n' releases/*) | grep -vxF "releases/$RELEASE" | sort -V | tail -n 1
}

fault() { FAULTS="$FAULTS  - $*
"; }

room_for() {
  free=$(df -Pk "$1" | awk 'NR == 2 { print int($4 / 1024) }')
  [ "$free" -ge "$2" ] || fault "$1 has $free MB free and needs $2 MB"
}

announce() {
  case $OLD_VERSION in
    '') say "Installing the Drover coordinator and the drover command, version $VERSION." ;;
    "$VERSION") say "The Drover coordinator and the drover command are already at version $VERSION; repairing whatever is missing or changed." ;;
    *) say "Upgrading the Drover coordinator and the drover command from $OLD_VERSION to $VERSION." ;;
  esac
  say "  files    $RELEASES/$RELEASE, $(own_commands)$UNIT"
  say "  data     $DATA, owned by the system user drover"
  say "  service  $SERVICE"
}

own_commands() { [ -n "$PACKAGE" ] || printf '%s, ' "$BIN/drover" "$BIN/drover-coordinator"; }

# Before the new release is switched to: by the release that wrote the database or, where that one does not run, by the new one.
back_up() {
  BACKUP=''
  if [ ! -f "$DATA/drover.db" ] && [ ! -f "$DATA/database.json" ]; then return; fi
  if [ "$OLD_RELEASE" = "releases/$RELEASE" ]; then return; fi
  BACKUP=$DATA/backups/before-$RELEASE-$(date -u +%Y%m%dT%H%M%SZ).db
  copy_by "$CURRENT" || copy_by "$RELEASES/$RELEASE" || die 1 'the backup before the upgrade failed, so nothing was upgraded'
  say "Database backed up to $BACKUP"
}

copy_by() {
  [ -x "$1/node" ] || return 1
  (cd / && umask 077 && DROVER_HOME=$DATA runuser -u drover -- "$1/node" "$1/coordinator.mjs" backup "$BACKUP") >/dev/null
}

change_host() {
  RESTART=no
  # An earlier run may have been cut short between a change and the restart that it asks for; a reboot takes the mark away.
  if [ -e "$RESTART_MARK" ]; then RESTART=yes; fi
  put "$OPT/drover-coordinator" 0755 "$(coordinator_wrapper)"
  if [ -z "$PACKAGE" ]; then
    put_command drover "$(cli_wrapper)"
    put_command drover-coordinator "$(coordinator_wrapper)"
    let_sudo_find drover
    let_sudo_find drover-coordinator
  fi
  # A package manager's proxy isn't meant for the coordinator.
  if [ "$MODE" = install ]; then keep_proxies; fi
  # A package's upgrade may be unattended, so it leaves a stopped or disabled service as it is.
  if [ "$MODE" = package-configure ] && [ -e "$UNIT" ]; then KEEP_STATE=yes; else KEEP_STATE=no; fi
  switch_to "releases/$RELEASE"
  sync_path "$OPT"
  # The unit comes last, because an installation over SSH takes it for a complete installation.
  put "$UNIT" 0644 "$(cat "$RELEASES/$RELEASE/drover-coordinator.service")"
  if systemd_runs; then systemctl daemon-reload; fi
  if [ "$KEEP_STATE" = no ] && command -v systemctl >/dev/null 2>&1; then systemctl --quiet enable "$SERVICE"; fi
  sync_path /etc
  OBSTACLE=$(obstacle_to_start)
  if [ -z "$OBSTACLE" ]; then
    # A coordinator that exits at once can fail this command. await_coordinator reports that, with the way back.
    if [ "$RESTART" = yes ]; then systemctl restart "$SERVICE" || true; else systemctl start "$SERVICE" || true; fi
  fi
  rm -f "$RESTART_MARK"
}

# Prints why the service must not be started now, or nothing.
obstacle_to_start() {
  if [ ! -f "$DATA/config.json" ]; then
    say 'it has no settings yet'
  elif ! systemd_runs; then
    say 'systemd is not running'
  elif [ "$KEEP_STATE" = yes ] && [ "$(systemctl show -p ActiveState --value "$SERVICE")" = inactive ]; then
    say 'the service was stopped'
  elif [ "$MODE" = package-configure ] && policy_forbids_start; then
    say '/usr/sbin/policy-rc.d forbids it'
  fi
}

policy_forbids_start() {
  verdict=0
  /usr/sbin/policy-rc.d "$SERVICE" restart >/dev/null 2>&1 || verdict=$?
  [ "$verdict" -eq 101 ]
}

# User, folders and the release: nothing of it is in use yet.
lay_out() {
  if ! getent passwd drover >/dev/null; then
    useradd --system --user-group --no-create-home --home-dir "$DATA" --shell /usr/sbin/nologin drover
  fi
  install -d -m 0755 "$OPT" "$RELEASES"
  mkdir -p "$BIN" "${UNIT%/*}"
  # Root has run the coordinator by hand before.
  if [ -d "$DATA" ] && [ "$(stat -c %U "$DATA")" = root ]; then chown -R drover:drover "$DATA"; fi
  install -d -m 0700 -o drover -g drover "$DATA"
  if [ -d "$RELEASES/$RELEASE" ]; then return; fi
  WORK=$(mktemp -d "$RELEASES/.new.XXXXXX")
  cp -R "$SOURCE/." "$WORK/"
  chown -R root:root "$WORK"
  chmod -R u=rwX,go=rX "$WORK"
  # A host's stored copy of the release has no executable files.
  chmod 0755 "$WORK/drover"
  sync_path "$WORK"
  mv -T "$WORK" "$RELEASES/$RELEASE"
  WORK=''
}

cli_wrapper() {
  cat <<END
#!/bin/sh
exec $CURRENT/drover "\$@"
END
}

# Root becomes the user that the data belongs to, so that no file there is ever root's. Whoever stops the service stays root.
coordinator_wrapper() {
  cat <<END
#!/bin/sh
umask 077
export DROVER_HOME=$DATA LD_ORIGIN_PATH=$CURRENT
case \${1:-} in install | restore | export | migrate | standby) ROOT=stays ;; *) ROOT=no ;; esac
if [ "\$(id -u)" -eq 0 ] && [ \$ROOT = no ]; then exec runuser -u drover -- $CURRENT/node $CURRENT/coordinator.mjs "\$@"; fi
exec $CURRENT/node $CURRENT/coordinator.mjs "\$@"
END
}

# Where npm has installed Drover too, its links stay; its launcher then runs the coordinator in $OPT.
put_command() { is_link "$1" || put "$BIN/$1" 0755 "$2"; }
remove_command() { if is_wrapper "$1" || { [ -z "$PACKAGE" ] && ! is_link "$1"; }; then rm -f "$BIN/$1"; fi; }
is_link() { [ -L "$BIN/$1" ] && [ -e "$BIN/$1" ]; }

# sudo looks only where its secure_path says, and on RHEL and its kin that leaves $BIN out.
sudo_finds() {
  command -v sudo >/dev/null 2>&1 || return 0
  [ -n "$(sudo -n -- sh -c "command -v $1" 2>/dev/null)" ]
}

let_sudo_find() {
  if sudo_finds "$1" || [ -e "/usr/bin/$1" ] || [ -L "/usr/bin/$1" ]; then return; fi
  ln -s "$BIN/$1" "/usr/bin/$1" 2>/dev/null || true
}

# A link to what is gone is ours too.
remove_link() {
  if [ "$(readlink "/usr/bin/$1" 2>/dev/null || true)" = "$BIN/$1" ]; then rm -f "/usr/bin/$1"; fi
}

# The service has an environment of its own. Small letters come first, as in curl.
keep_proxies() {
  https=${https_proxy-${HTTPS_PROXY-}} http=${http_proxy-${HTTP_PROXY-}}
  [ -n "$https$http" ] || return 0
  put "$PROXY_FILE" 0600 "HTTPS_PROXY=$https
HTTP_PROXY=$http
NO_PROXY=${no_proxy-${NO_PROXY-}}"
}

# Writes a file atomically, also across a power cut, and only where it differs.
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

# Up means: the same process for five seconds.
await_coordinator() {
  if [ -n "$OBSTACLE" ]; then remove_old_releases; return; fi
  seconds=0 same=0 before=''
  while [ "$seconds" -lt 30 ]; do
    pid=$(systemctl show -p MainPID --value "$SERVICE" || true)
    if [ "${pid:-0}" != 0 ] && [ "$pid" = "$before" ]; then same=$((same + 1)); else same=0; fi
    before=$pid
    if [ "$same" -ge 5 ]; then remove_old_releases; return; fi
    sleep 1
    seconds=$((seconds + 1))
  done
  warn 'drover: the coordinator does not stay up; its last log lines:'
  journalctl -u "$SERVICE" -n 10 --no-pager -o cat >&2 || true
  [ -z "$BACKUP" ] || warn "  Database backup from before the upgrade: $BACKUP"
  [ -z "$PREVIOUS" ] || warn "  Previous version: $OPT/$PREVIOUS (to roll back, run its install-coordinator.sh)"
  exit 1
}

# The present release and the one before are kept.
remove_old_releases() {
  for folder in "$RELEASES"/* "$RELEASES"/.new.*; do
    case releases/${folder##*/} in
      "releases/$RELEASE" | "$PREVIOUS") ;;
      *) rm -rf "$folder" ;;
    esac
  done
}

tell_next() {
  if [ "$FOR_RESTORE" = yes ]; then return; fi
  if [ -z "$OBSTACLE" ]; then
    say "Done. Coordinator $VERSION is running."
    return
  fi
  if [ -f "$DATA/config.json" ]; then
    say "Done. Coordinator $VERSION was not started, because $OBSTACLE."
    if systemd_runs; then say 'To start it: sudo systemctl restart drover-coordinator'; else say 'To run it without systemd: sudo drover-coordinator serve'; fi
    return
  fi
  say "Done. Next, start the coordinator with the address at which hosts can reach this machine, for example:"
  if sudo_finds drover; then command=drover; else command=$BIN/drover; fi
  addresses=$(ip -4 -o address show scope global 2>/dev/null | awk '{ split($4, part, "/"); print part[1] }' || true)
  for address in ${addresses:-ADDRESS}; do say "  sudo $command init --advertise https://$address:8443"; done
  suggest_opening
  say "To replace a lost coordinator instead, run: sudo $command-coordinator restore"
  say "To add a standby to one on PostgreSQL: sudo $command-coordinator standby --advertise https://ADDRESS:8443"
}

suggest_opening() {
  if systemctl --quiet is-active firewalld 2>/dev/null; then
    say 'firewalld is on. To let hosts in: sudo firewall-cmd --add-port=8443/tcp && sudo firewall-cmd --permanent --add-port=8443/tcp'
  elif grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf; then
    say 'ufw is on. To let hosts in: sudo ufw allow 8443/tcp'
  elif grep -qs '^-A INPUT -j REJECT' /etc/iptables/rules.v4; then
    rule='INPUT -p tcp --dport 8443 -j ACCEPT'
    say "iptables rejects other ports. To let hosts in: sudo iptables -I $rule && sudo sed -i '/^-A INPUT -j REJECT/i -A $rule' /etc/iptables/rules.v4"
    say "In a cloud, also allow TCP port 8443 in the network's security list."
  fi
}

# Opens the service's sandbox for one backup target. Only a restart applies that.
allow_folder() {
  if [ ! -e "$UNIT" ] || ! systemd_runs; then die 1 'the coordinator is not a running systemd service on this machine'; fi
  case $TARGET in /*) real=$(realpath -m -- "$TARGET") ;; *) die 2 '--allow-folder needs an absolute path' ;; esac
  check_target_path "$TARGET"
  check_target_path "$real"
  [ -d "$real" ] || { mkdir -p "${real%/*}/" && mkdir -m 0700 "$real"; } || die 1 "$real can't be created"
  if [ -f "$real/.drover-target" ] || ! can_write "$real"; then take_over "$real"; fi
  can_write "$real" || die 1 "the user drover (uid $(id -u drover)) can't write to $real: check the options of its mount, and the modes of the folders above it"
  line="ReadWritePaths=\"-$real\""
  mkdir -p "${FOLDERS_DROP_IN%/*}"
  grep -qsxF "$line" "$FOLDERS_DROP_IN" || put "$FOLDERS_DROP_IN" 0644 "$(cat "$FOLDERS_DROP_IN" 2>/dev/null || say '[Service]')
$line"
  systemctl daemon-reload
  systemctl try-restart "$SERVICE"
  rm -f "$RESTART_MARK"
  say "The coordinator may now write to $real, and was restarted."
}

check_target_path() {
  case $1/ in
    *[[:cntrl:]\"\'\\%]*) die 2 'the path of a backup folder must have no quote, backslash or percent sign' ;;
    /run/media/?*) ;;
    /home/* | /root/* | /tmp/* | /var/tmp/* | /var/home/* | /var/roothome/*)
      die 3 "the coordinator's sandbox hides $1: choose a folder outside /home, /root and /tmp, such as /srv/drover" ;;
    // | /boot/* | /dev/* | /etc/* | /proc/* | /run/* | /sys/* | /usr/* | /opt/ | /var/ | /var/lib/ | /opt/drover* | /var/lib/drover/* | "$DATA"/* | /var/lib/rancher/*)
      die 3 "$1 belongs to the system: choose another folder, such as /srv/drover" ;;
  esac
}

can_write() { runuser -u drover -- test -w "$1" -a -x "$1"; }

# The user drover of an earlier installation may have had another ID. Nobody else's files change their owner.
take_over() {
  if [ ! -f "$1/.drover-target" ] && [ -n "$(find "$1" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit)" ]; then
    die 3 "$1 has other files, so its owner stays: choose a new folder in it, such as $1/drover"
  fi
  # A share may refuse this, which the caller reports.
  chown drover:drover "$1" || return 0
  for entry in "$1"/.drover-target "$1"/*; do
    case ${entry##*/} in
      .drover-target | artifacts | volumes) [ -e "$entry" ] || continue ;;
      *) [ -d "$entry/coordinator" ] || [ -d "$entry/clusters" ] || continue ;;
    esac
    chown -hR drover:drover "$entry" || true
  done
}

uninstall() {
  if [ ! -e "$UNIT" ] && [ ! -d "$OPT" ]; then
    say 'There is no Drover coordinator on this machine.'
    if [ "$PURGE" = no ] || [ ! -d "$DATA" ]; then return; fi
  fi
  say "Removing the Drover coordinator: $OPT, $(own_commands)$UNIT."
  if systemd_runs; then systemctl stop "$SERVICE" 2>/dev/null || true; fi
  systemctl --quiet disable "$SERVICE" 2>/dev/null || true
  rm -f "$UNIT"
  remove_link drover
  remove_link drover-coordinator
  remove_command drover
  remove_command drover-coordinator
  if systemd_runs; then
    systemctl daemon-reload
    systemctl reset-failed "$SERVICE" 2>/dev/null || true
  fi
  close_port
  rm -rf "$OPT" "$RESTART_MARK"
  if [ "$PURGE" = yes ]; then
    delete_data
  elif [ -n "$PACKAGE" ]; then
    say "Done. Kept: $DATA (database, keys, backups). A new installation will use it."
  else
    say "Done. Kept: $DATA (database, keys, backups). A new installation will use it; to delete it, run --uninstall --purge."
  fi
}

close_port() {
  [ -f "$CLOSE_PORT" ] || return 0
  say "Closing the coordinator's port in this host's firewall."
  sh "$CLOSE_PORT" >/dev/null 2>&1 || true
  rm -f "$CLOSE_PORT"
}

delete_data() {
  # A mount point can only be emptied.
  if mountpoint -q "$DATA" 2>/dev/null; then find "$DATA" -mindepth 1 -delete; else rm -rf "$DATA"; fi
  rm -f "$FOLDERS_DROP_IN"
  userdel drover 2>/dev/null || true
  say "Done. $DATA (database, keys, backups) has been deleted."
}

main "$@"
