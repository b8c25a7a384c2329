// Reads from the rules of a host's own firewall who may reach SSH.
import { mergeCidrs } from '@drover/protocol'

/** Returns the sources from which a firewall's rules admit a port, or null if they admit everyone. */
type SourceReader = (rules: readonly string[], port: number) => readonly string[] | null

const coversPort = (ports: string, port: number): boolean =>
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
    return ports === 'any' || coversPort(ports, port) ? [from] : []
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
    wordsOf('ports').some((word) => coversPort(word.replace(/\/tcp$/, ''), port)) ||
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
    const isForSsh = ports === undefined ? / -s \S+ -j /.test(rule) : coversPort(ports, port)
    return isForSsh && rule.endsWith('-j ACCEPT')
  })
  return accepting.some((rule) => !/ -[si] /.test(rule))
    ? null
    : accepting.flatMap((rule) => / -s (\S+)/.exec(rule)?.[1] ?? [])
}

const READERS = { ufw, firewalld, iptables }

export type FrontEndRules = { readonly name: keyof typeof READERS; readonly rules: readonly string[] }

/** Returns the networks to which these firewalls limit a port, or null if none does. */
export const sourcesOfPort = (
  firewalls: readonly FrontEndRules[],
  port: number,
): readonly string[] | null => {
  const limits = firewalls.map(({ name, rules }) => READERS[name](rules, port)).filter((one) => one !== null)
  return limits.length === 0 ? null : mergeCidrs(limits.flat())
}
