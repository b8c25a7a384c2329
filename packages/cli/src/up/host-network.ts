import { HARMLESS_LISTENERS } from '@drover/protocol/net'
import { asProblem, CliError } from '../cli-error.ts'
import { createShell } from '../ssh/remote-shell.ts'
import type { SshHost } from './check-hosts.ts'
import { type Session, throwProblems } from './session.ts'

const HOST_FIREWALLS = ['ufw', 'firewalld', 'iptables'] as const
/** A firewall in which Drover can open ports. `iptables` stands for rules that are loaded at boot. */
export type HostFirewall = (typeof HOST_FIREWALLS)[number]

export type InterfaceAddress = { readonly iface: string; readonly cidr: string; readonly isLeased: boolean }

/** What tells how a host is going to be protected. It is read before anything is changed. */
export type HostNetwork = {
  /** With their prefix length, and without those of containers and VPNs. */
  readonly addresses: readonly string[]
  /** The IPv4 addresses, those of VPNs included. */
  readonly interfaces: readonly InterfaceAddress[]
  /** The destinations of the IPv4 routes, other than the default. */
  readonly routes: readonly string[]
  /** The ports that sshd listens on. The port of this connection comes first. */
  readonly sshPorts: readonly number[]
  /** One of sshd's public keys, as its type and its base64. */
  readonly hostKey: string
  readonly firewalls: readonly HostFirewall[]
  /** Rules that drop by default, and belong to none of `firewalls`. */
  readonly otherFirewall: string | null
  /** Ports such as `80/tcp`, on which a program listens for other machines. */
  readonly listeners: readonly string[]
  /** The UDP ports of WireGuard and OpenVPN, through which an admin may come. */
  readonly vpnPorts: readonly number[]
  readonly nftVersion: string | null
  readonly packageManager: string | null
  /** Null if the host can't tell. */
  readonly hasWireguard: boolean | null
}

export type HostNetworks = ReadonlyMap<SshHost, HostNetwork>

/**
 * Defines `saved_iptables`, which prints the tool and the file of each enabled rule set that rejects by
 * default.
 */
export const SAVED_IPTABLES_FUNCTION = String.raw`
saved_iptables() {
  printf '%s\n' 'netfilter-persistent iptables /etc/iptables/rules.v4' 'netfilter-persistent ip6tables /etc/iptables/rules.v6' \
    'iptables iptables /etc/sysconfig/iptables' 'ip6tables ip6tables /etc/sysconfig/ip6tables' | while read -r unit tool file; do
    grep -Eqs '^:INPUT DROP|-A (INPUT|FORWARD) (-m comment --comment ("[^"]*"|[^ ]+) )?-j (DROP|REJECT)' "$file" &&
      ! grep -Eq 'ufw6?-|INPUT_ZONES' "$file" && systemctl -q is-enabled "$unit" 2>/dev/null && echo "$tool $file"
  done
}`

const PROBE_SCRIPT = String.raw`${SAVED_IPTABLES_FUNCTION}
fact() { sed "s/^/network $1=/"; }
has() { command -v "$1" >/dev/null; }
exec 2>/dev/null
virtual='^(lo$|cni|flannel|kube-|veth|docker|br-|virbr|cali|lxc|lxd|incus|podman|cilium|nodelocaldns|dummy|drover|tailscale|zt|wg|tun|tap)'
ip -o address show scope global | awk -v skip="$virtual" '$2 !~ skip { print ($5 == "peer" ? $4 ($3 == "inet" ? "/32" : "/128") : $4) }' | fact address
ip -o -4 address show scope global | awk '$2 !~ /^(cni|flannel|kube-|docker)/ { print $2, $4 ($5 == "peer" ? "/32" : ""), / dynamic / }' | fact interface
ip -4 route show | awk '$1 ~ /\// { print $1 }' | fact route
ss -Hltunp | awk '$5 !~ /^(127\.|\[::1\]|\[::ffff:127\.|\[fe80)/ { n = split($5, part, ":"); print part[n] "/" $1, $7 }' | fact listener
wg show all listen-port | awk '$1 !~ /^flannel/ && $2 > 0 { print $2 }' | fact wireguardPort
cat /etc/ssh/ssh_host_ed25519_key.pub /etc/ssh/ssh_host_*_key.pub | head -n 1 | cut -d' ' -f1,2 | fact hostKey
has ufw && grep -Eiq '^ *ENABLED *= *.?yes' /etc/ufw/ufw.conf && echo ufw | fact firewall
has firewall-cmd && systemctl -q is-active firewalld && echo firewalld | fact firewall
saved_iptables | sed 's/.*/iptables/' | fact firewall
nft list chains | awk '$1 == "table" { table = $2 " " $3 } /hook input.*policy drop/ && table !~ /^ip6? filter$|firewalld|drover/ { print "the nftables table " table }' | fact other
iptables -w -S INPUT | grep -E '^-P INPUT DROP|^-A INPUT -j (DROP|REJECT)' | fact loaded
nft --version | sed -n 's/^nftables v\([0-9.]*\).*/\1/p' | fact nft
for tool in apt-get dnf zypper; do has $tool && echo $tool; done | fact packageManager
# The interface is created in a network namespace that ends with the command.
if [ -d /sys/module/wireguard ] || modprobe -n wireguard; then echo yes
elif output=$(unshare -n ip link add wg0 type wireguard 2>&1); then echo yes
else case $output in *'Unknown device type'* | *'not supported'*) echo no ;; esac
fi | fact wireguard
echo yes | fact end`

const unique = <T>(items: readonly T[]): readonly T[] => [...new Set(items)]

/** `sshConnection` is the variable SSH_CONNECTION. Returns null if the output is incomplete. */
export const parseHostNetwork = (output: string, sshConnection: string): HostNetwork | null => {
  const all = (name: string): readonly string[] =>
    [...output.matchAll(new RegExp(`^network ${name}=(.*)$`, 'gm'))].map(([, value = '']) => value.trim())
  const first = (name: string): string | null => all(name)[0] ?? null
  if (first('end') === null) return null
  const [, port = '22'] = /(\d+)\s*$/.exec(sshConnection) ?? []
  const programOf = (listener: string): string => /"([^"]*)"/.exec(listener)?.[1] ?? ''
  const portOf = (listener: string): string => listener.split(' ')[0] ?? ''
  const listening = all('listener').filter((line) => /^\d+\/(?:tcp|udp)\b/.test(line))
  const ofSshd = listening.filter((line) => line.includes('"sshd"')).map(portOf)
  const sshPorts = unique([port, ...ofSshd].map((text) => Number.parseInt(text, 10)))
  const firewalls = HOST_FIREWALLS.filter((name) => all('firewall').includes(name))
  const loaded = firewalls.length === 0 ? all('loaded').map((rule) => `the iptables rule "${rule}"`) : []
  return {
    addresses: all('address').filter((address) => /^[\da-f.:]+\/\d+$/.test(address)),
    interfaces: all('interface')
      .map((line) => line.split(' '))
      .map(([iface = '', cidr = '', isLeased]) => ({ iface, cidr, isLeased: isLeased === '1' })),
    routes: all('route').filter((route) => /^[\d.]+\/\d+$/.test(route)),
    sshPorts,
    hostKey: first('hostKey') ?? '',
    firewalls,
    otherFirewall: [...all('other'), ...loaded][0] ?? null,
    listeners: unique(listening.filter((line) => !HARMLESS_LISTENERS.test(programOf(line))).map(portOf)),
    vpnPorts: [...all('wireguardPort'), ...listening.filter((line) => /\/udp .*"openvpn"/.test(line))].map(
      (text) => Number.parseInt(text, 10),
    ),
    nftVersion: first('nft'),
    packageManager: first('packageManager'),
    hasWireguard: first('wireguard') === null ? null : first('wireguard') === 'yes',
  }
}

const readHostNetwork = async (host: SshHost): Promise<readonly [SshHost, HostNetwork]> => {
  // sudo drops SSH_CONNECTION.
  const connection = await createShell(host).run('echo "$SSH_CONNECTION"')
  const network = parseHostNetwork((await host.root.run(PROBE_SCRIPT)).stdout, connection.stdout)
  if (network !== null) return [host, network]
  throw new CliError(1, `${host.label}: the check of its network broke off`, {
    remedy: `To test the connection: ${host.loginLine()} true`,
  })
}

export const readHostNetworks = async (
  session: Session,
  hosts: readonly SshHost[],
): Promise<HostNetworks> => {
  const results = await Promise.all(unique(hosts).map((host) => readHostNetwork(host).catch(asProblem)))
  return new Map(throwProblems<readonly [SshHost, HostNetwork]>(session, results))
}
