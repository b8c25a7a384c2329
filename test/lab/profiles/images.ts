// Debian 13, changed to resemble other systems. The lab's package sources don't carry those themselves.

const INSTALL = 'apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io'

/** Raspberry Pi OS Lite. timesyncd starts only on a guest. Its cmdline.txt was last saved on Windows. */
export const LIKE_PI = String.raw`
${INSTALL} avahi-daemon libnss-mdns network-manager libpam-systemd sudo systemd-timesyncd systemd-resolved-
systemctl disable systemd-networkd
systemctl mask systemd-networkd.service systemd-networkd.socket
useradd -m -s /bin/bash pi
echo 'pi ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/010_pi-nopasswd
mkdir -p /boot/firmware
printf 'console=tty1 rootfstype=ext4 fsck.repair=yes rootwait\r\n' >/boot/firmware/cmdline.txt
printf '[Time]\nNTP=10.0.0.1\n' >/etc/systemd/timesyncd.conf
umask 077
printf '[connection]\nid=eth0\ntype=ethernet\ninterface-name=eth0\n' >/etc/NetworkManager/system-connections/wired.nmconnection`

export const UBUNTU_PASSWORD = 'lab password'

/** Like AppArmor 5's, it allows files only in home and temporary folders. */
const CURL_PROFILE = `abi <abi/4.0>,
include <tunables/global>
profile curl /usr/bin/curl {
  include <abstractions/base>
  include <abstractions/nameservice>
  include <abstractions/ssl_certs>
  include <abstractions/openssl>
  include <abstractions/user-tmp>
  /usr/bin/curl mr,
  owner @{HOME}/** rw,
}`

/** Ubuntu Server 26.04, which keeps GNU's cp, mv and rm. nftables and NFS are only in a local repository. */
export const LIKE_UBUNTU = String.raw`
${INSTALL} netplan.io ufw unattended-upgrades libpam-systemd sudo keepalived nftables-
mkdir -p /srv/debs/partial
${INSTALL} --download-only -o Dir::Cache::archives=/srv/debs nftables nfs-kernel-server
# A mirror's copy of testing expires after a week. Its signature is still checked.
echo "deb [check-valid-until=no] $MIRROR testing main" >>/etc/apt/sources.list
apt-get update
${INSTALL} --no-remove sudo-rs rust-coreutils
${INSTALL} -t trixie systemd-resolved
cd /srv/debs
for file in *.deb; do
  name=$(dpkg-deb -f "$file" Package).deb
  mv "$file" "$name"
  dpkg-deb -f "$name"
  printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$name" "$(wc -c <"$name")" "$(sha256sum <"$name" | cut -c1-64)"
done >Packages
echo 'deb [trusted=yes] file:/srv/debs ./' >/etc/apt/sources.list.d/lab.list
useradd -m -s /bin/bash -G sudo ubuntu
echo 'ubuntu:${UBUNTU_PASSWORD}' | chpasswd
printf 'Defaults secure_path="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"\n%%sudo ALL=(ALL:ALL) ALL\n' >/etc/sudoers
ln -sf sudo-rs /usr/bin/sudo
mkdir -p /etc/apparmor.d /etc/systemd/network/10-eth0.network.d
echo '${CURL_PROFILE}' >/etc/apparmor.d/curl
printf '[Match]\nName=\nName=none\n' >/etc/systemd/network/10-eth0.network.d/off.conf
echo 'L+ /etc/resolv.conf - - - - ../run/systemd/resolve/stub-resolv.conf' >/etc/tmpfiles.d/00-resolv.conf
echo 'network: {version: 2, ethernets: {eth0: {dhcp4: true}}}' >/etc/netplan/50-cloud-init.yaml
chmod 600 /etc/netplan/*
for name in $(coreutils --list); do
  case $name in cp | mv | rm | hostname | kill | more | uptime) continue ;; esac
  for path in "/usr/bin/$name" "/usr/sbin/$name"; do [ ! -e "$path" ] || coreutils ln -f /usr/bin/coreutils "$path"; done
done`
