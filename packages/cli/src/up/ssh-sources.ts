import { mergeCidrs } from '@drover/protocol'
import type { HostFirewall } from './host-network.ts'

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
export const sshSourcesOf = (
  firewalls: readonly HostFirewall[],
  rulesOf: (firewall: HostFirewall) => readonly string[],
  port: number,
): readonly string[] | null => {
  const limits = firewalls.map((name) => READERS[name](rulesOf(name), port)).filter((one) => one !== null)
  return limits.length === 0 ? null : mergeCidrs(limits.flat())
}
