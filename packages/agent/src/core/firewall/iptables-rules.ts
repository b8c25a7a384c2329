import type { FirewallAllowance } from './allowances.ts'

const DROVER_RULE_SUFFIX = '-m comment --comment drover -j ACCEPT'
/** `iptables-save -c` starts a rule with its counters. */
const withoutCounters = (line: string): string => line.trim().replace(/^\[\d+:\d+\] /, '')
const chainOf = (rule: string): string => rule.split(' ')[1] ?? ''

const matchAddress = (flag: string, cidr: string): readonly string[] => {
  if (cidr.endsWith('/0')) return []
  return [flag, cidr.includes('/') ? cidr : `${cidr}/${cidr.includes(':') ? '128' : '32'}`]
}

/** Returns the rules that allow the given traffic, exactly as iptables-save prints them. */
export const iptablesRulesOf = (allowance: FirewallAllowance): readonly string[] => {
  const accept = (chain: string, ...matches: readonly string[]): string =>
    ['-A', chain, ...matches, DROVER_RULE_SUFFIX].join(' ')
  const source = matchAddress('-s', allowance.from)
  if (allowance.kind === 'pods')
    return [
      accept('INPUT', ...source),
      accept('FORWARD', ...source),
      accept('FORWARD', ...matchAddress('-d', allowance.from)),
    ]
  // Allow all traffic from the peer, because the name that iptables prints for a protocol differs by host.
  if (allowance.kind === 'protocol') return [accept('INPUT', ...source)]
  const { kind, ports } = allowance
  return ports.map((port) =>
    accept('INPUT', ...source, `-p ${kind} -m ${kind} --dport ${String(port).replace('-', ':')}`),
  )
}

const isCatchAll = (line: string, chain: string): boolean =>
  new RegExp(`^-A ${chain} (?:-m comment --comment (?:"[^"]*"|\\S+) )?-j (?:DROP|REJECT)\\b`).test(
    withoutCounters(line),
  )

/** Returns a rules file's lines, with the positions of the filter table's first line and of its COMMIT. */
const locateFilterTable = (text: string) => {
  const lines = text.split('\n')
  const start = lines.findIndex((line) => line.trim() === '*filter')
  const end = start < 0 ? -1 : lines.findIndex((line, at) => at > start && line.trim() === 'COMMIT')
  return { lines, start, end, table: end < 0 ? [] : lines.slice(start, end) }
}

/**
 * True if a rules file rejects inbound or forwarded traffic by default. A FORWARD policy doesn't count,
 * because flannel's own rules come before it. Neither does a saved copy of ufw's or firewalld's rules.
 */
export const rejectsByDefault = (text: string): boolean =>
  !/\bufw6?-|\bINPUT_ZONES\b/.test(text) &&
  locateFilterTable(text).table.some(
    (line) => line.startsWith(':INPUT DROP') || isCatchAll(line, 'INPUT') || isCatchAll(line, 'FORWARD'),
  )

/** Returns Drover's rules in a rules file, or in the output of `iptables -S`. */
export const parseOwnIptablesRules = (text: string): readonly string[] =>
  text
    .split('\n')
    .map(withoutCounters)
    .filter((line) => line.startsWith('-A ') && line.endsWith(DROVER_RULE_SUFFIX))

/** Adds rules to a rules file, each just ahead of its chain's final reject, so that the admin's denials win. */
export const withIptablesRules = (text: string, rules: readonly string[]): string => {
  const present = parseOwnIptablesRules(text)
  return rules
    .filter((rule) => !present.includes(rule))
    .reduce((edited, rule) => {
      const { lines, start, end, table } = locateFilterTable(edited)
      const reject = table.findIndex((line) => isCatchAll(line, chainOf(rule)))
      return end < 0 ? edited : lines.toSpliced(reject < 0 ? end : start + reject, 0, rule).join('\n')
    }, text)
}

export const withoutIptablesRules = (text: string, rules: readonly string[]): string =>
  text
    .split('\n')
    .filter((line) => !rules.includes(withoutCounters(line)))
    .join('\n')

/**
 * Returns the commands that add missing rules to the kernel, each just ahead of its chain's catch-all reject.
 * `listed` is the output of `iptables -S`.
 */
export const iptablesInsertions = (listed: string, rules: readonly string[]): readonly string[] => {
  const lines = listed.split('\n')
  return rules
    .filter((rule) => !lines.includes(rule))
    .map((rule) => {
      const chain = chainOf(rule)
      const own = lines.filter((line) => line.startsWith(`-A ${chain} `))
      const reject = own.findIndex((line) => isCatchAll(line, chain))
      return reject < 0 ? rule : rule.replace(`-A ${chain}`, `-I ${chain} ${String(reject + 1)}`)
    })
}

/** Returns the commands that delete the given rules from the kernel, skipping rules that aren't loaded. */
export const iptablesDeletions = (listed: string, rules: readonly string[]): readonly string[] =>
  listed
    .split('\n')
    .filter((line) => rules.includes(line))
    .map((line) => line.replace('-A', '-D'))
