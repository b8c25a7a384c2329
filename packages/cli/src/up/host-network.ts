import { mergeCidrs } from '@drover/protocol'
import { asProblem, CliError } from '../cli-error.ts'
import { createShell } from '../ssh/remote-shell.ts'
import type { SshHost } from './check-hosts.ts'
import { type Session, throwProblems } from './session.ts'

/** Returns the sources from which a firewall's rules admit a port, or null if they admit everyone. */
type SourceReader = (rules: readonly string[], port: number) => readonly string[] | null

const includesPort = (ports: string, port: number): boolean =>
  ports.split(',').some((range) => {
    const [first = 0, last = first] = range.split(/[:-]/).map(Number)
    return first <= port && port <= last
  })

const ufw: SourceReader = (rules, port) => {
  if (rules.some((rule) => /^DEFAULT_INPUT_POLICY=.?ACCEPT/.test(rule))) return null
  const sources = rules.flatMap((rule) => {
    const [, ports = '', from = ''] =
      /^### tuple ### (?:allow|limit)\S* (?:tcp|any) (\S+) \S+ \S+ (\S+)(?: \S+ \S+)? in(?: |$)/.exec(rule) ??
      []
    return ports === 'any' || includesPort(ports, port) ? [from] : []
  })
  return sources.some((from) => from.endsWith('/0')) ? null : sources
}

const firewalld: SourceReader = (rules, port) => {
  const wordsOf = (field: string): readonly string[] =>
    rules.filter((rule) => rule.startsWith(`${field}:`)).flatMap((rule) => rule.split(' ').slice(1))
  const accepting = rules.filter((rule) => /^rule .*\baccept\b/.test(rule))
  const isForSsh = (rule: string): boolean =>
    rule.includes('name="ssh"') || rule.includes(`port="${String(port)}"`)
  const isOpen =
    wordsOf('target').includes('ACCEPT') ||
    wordsOf('services').includes('ssh') ||
    wordsOf('ports').some((word) => includesPort(word.replace(/\/tcp$/, ''), port)) ||
    accepting.some((rule) => isForSsh(rule) && !rule.includes(' source '))
  const ruled = accepting
    .filter((rule) => isForSsh(rule) || !/ (?:service|port|protocol) /.test(rule))
    .flatMap((rule) => /source address="([^"]+)"/.exec(rule)?.[1] ?? [])
  return isOpen ? null : [...wordsOf('sources'), ...ruled]
}

const iptables: SourceReader = (rules, port) => {
  if (!rules.some((rule) => /^:INPUT DROP|-A INPUT (?:-m comment .*)?-j (?:DROP|REJECT)/.test(rule)))
    return null
  const accepting = rules.filter((rule) => {
    const ports = /--dports? (\S+)/.exec(rule)?.[1]
    const isForSsh = ports === undefined ? / -s \S+ -j /.test(rule) : includesPort(ports, port)
    return isForSsh && rule.endsWith('-j ACCEPT')
  })
  return accepting.some((rule) => !/ -[si] /.test(rule))
    ? null
    : accepting.flatMap((rule) => / -s (\S+)/.exec(rule)?.[1] ?? [])
}

const READERS: Readonly<Record<HostFirewall, SourceReader>> = { ufw, firewalld, iptables }

/**
 * Returns the networks to which a host's firewalls limit SSH, or null if they don't. The list is empty if SSH
 * is only allowed in a way that names no network, such as on a VPN's interface.
 */
const sshSourcesOf = (
  firewalls: readonly HostFirewall[],
  rulesOf: (firewall: HostFirewall) => readonly string[],
  port: number,
): readonly string[] | null => {
  const limits = firewalls.map((name) => READERS[name](rulesOf(name), port)).filter((one) => one !== null)
  return limits.length === 0 ? null : mergeCidrs(limits.flat())
}

const HOST_FIREWALLS = ['ufw', 'firewalld', 'iptables'] as const
/** A firewall in which Drover can open ports. `iptables` stands for rules that are loaded at boot. */
export type HostFirewall = (typeof HOST_FIREWALLS)[number]

export type InterfaceAddress = { readonly iface: string; readonly cidr: string; readonly isLeased: boolean }

/** What decides how a host is protected. It is read before anything is changed. */
export type HostNetwork = {
  /** With their prefix length, and without those of containers and VPNs. */
  readonly addresses: readonly string[]
  /** The IPv4 addresses, those of VPNs included. */
  readonly interfaces: readonly InterfaceAddress[]
  /** The destinations of the IPv4 routes, other than the default. */
  readonly routes: readonly string[]
  /** The ports that sshd listens on. The port of this connection comes first. */
  readonly sshPorts: readonly number[]
  /** The address that this connection comes from, as the host sees it. */
  readonly sshClient: string
  /** The networks to which the host's firewall limits SSH. Null if it doesn't. */
  readonly sshSources: readonly string[] | null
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
if has ufw && grep -Eiq '^ *ENABLED *= *.?yes' /etc/ufw/ufw.conf; then
  echo ufw | fact firewall
  grep -hE '^(### tuple ###|DEFAULT_INPUT_POLICY)' /etc/default/ufw /etc/ufw/user.rules /etc/ufw/user6.rules | fact ufw
fi
if has firewall-cmd && systemctl -q is-active firewalld; then
  echo firewalld | fact firewall
  device=$({ ip -4 route show default; ip -6 route show default; } | sed -n 's/.* dev \([^ ]*\).*/\1/p' | head -n 1)
  zone=$(firewall-cmd --get-zone-of-interface="$device") || zone=$(firewall-cmd --get-default-zone)
  { firewall-cmd --zone="$zone" --list-all; firewall-cmd --get-active-zones | grep sources:; } | fact firewalld
fi
saved_iptables | while read -r tool file; do echo iptables | fact firewall; grep -E '(^:|-A )INPUT ' "$file" | fact iptables; done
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

/** Programs whose ports stay usable behind the firewall, or are of no use to other machines. */
const HARMLESS_LISTENERS =
  /"(?:sshd|systemd-(?:network|resolve|timesyn)|avahi-daemon|dhc|NetworkManager|chronyd|ntpd|rpcbind|k3s)/

const unique = <T>(items: readonly T[]): readonly T[] => [...new Set(items)]

/** `sshConnection` is the variable SSH_CONNECTION. Returns null if the output is incomplete. */
export const parseHostNetwork = (output: string, sshConnection: string): HostNetwork | null => {
  const all = (name: string): readonly string[] =>
    [...output.matchAll(new RegExp(`^network ${name}=(.*)$`, 'gm'))].map(([, value = '']) => value.trim())
  const first = (name: string): string | null => all(name)[0] ?? null
  if (first('end') === null) return null
  const [, sshClient = '', port = '22'] = /([\da-f.:]+)(?:%\S+)? \d+ \S+ (\d+)\s*$/.exec(sshConnection) ?? []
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
    sshClient: sshClient.replace(/^::ffff:(?=\d+\.)/, ''),
    sshSources: sshSourcesOf(firewalls, all, Number(port)),
    hostKey: first('hostKey') ?? '',
    firewalls,
    otherFirewall: [...all('other'), ...loaded][0] ?? null,
    listeners: unique(listening.filter((line) => !HARMLESS_LISTENERS.test(line)).map(portOf)),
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
