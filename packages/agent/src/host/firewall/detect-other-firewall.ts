import { type DistroFirewall, SAVED_IPTABLES } from '@drover/protocol'
import {
  findIptablesDropAll,
  chainDropsAll,
  type ForeignChain,
  parseForeignChains,
} from '../../core/firewall/other-firewalls.ts'
import type { BaseHostReader } from '../subsystems.ts'
import { absolutePath } from '../path.ts'
import { findNetfilterTool } from '../read/netfilter-tool.ts'
import type { ReadOnlyTool } from '../tools.ts'
import { enabledFrontEnds } from './sync-front-ends.ts'

/**
 * Another firewall that filters inbound traffic. `isMergeable` says that Drover can open ports in it.
 * `frontEnd` is set if it is ufw or firewalld, which Drover can also replace.
 */
export type OtherFirewallInfo = {
  readonly evidence: string
  readonly isMergeable: boolean
  readonly frontEnd: DistroFirewall | null
}

/** Returns true if a table name or rule listing belongs to an enabled front end. */
type BelongsToFrontEnd = (text: string) => boolean

const LEGACY_IPTABLES_SOURCES = [
  ['/proc/net/ip_tables_names', 'iptables-legacy-save'],
  ['/proc/net/ip6_tables_names', 'ip6tables-legacy-save'],
] as const

const output = async (host: BaseHostReader, tool: ReadOnlyTool, args: readonly string[]): Promise<string> => {
  if (!(await host.tools.has(tool))) return ''
  const ran = await host.tools.read(tool, args)
  return ran.code === 0 ? ran.stdout : ''
}

const describeChain = ({ family, table, name }: ForeignChain): string =>
  `table ${family} ${table}, chain ${name}`

const findInNftChains = async (
  host: BaseHostReader,
  belongsToFrontEnd: BelongsToFrontEnd,
): Promise<string | null> => {
  const chains = parseForeignChains(await output(host, 'nft', ['-j', 'list', 'chains']))
  for (const chain of chains.filter(({ table }) => !belongsToFrontEnd(table))) {
    const listed = await output(host, 'nft', ['-j', 'list', 'chain', chain.family, chain.table, chain.name])
    if (belongsToFrontEnd(listed)) continue
    if (chain.policy === 'drop') return `nftables: ${describeChain(chain)} has policy drop`
    if (chainDropsAll(listed))
      return `nftables: ${describeChain(chain)} drops everything that reaches its end`
  }
  return null
}

const findInIptablesSave = async (
  host: BaseHostReader,
  tool: ReadOnlyTool,
  belongsToFrontEnd: BelongsToFrontEnd,
): Promise<string | null> => {
  const saved = await output(host, tool, tool.includes('legacy') ? [] : ['-t', 'filter'])
  const line = belongsToFrontEnd(saved) ? null : findIptablesDropAll(saved)
  return line === null ? null : `${tool}: ${line}`
}

/**
 * Checks legacy iptables rules, which nft can't see. k3s's own rules don't count as a firewall. Nor do tables
 * that no tool can read: a firewall would need such a tool, and an uninstalled k3s leaves its empty tables.
 */
const findInLegacyIptables = async (
  host: BaseHostReader,
  belongsToFrontEnd: BelongsToFrontEnd,
): Promise<string | null> => {
  for (const [names, name] of LEGACY_IPTABLES_SOURCES) {
    if (((await host.files.text(absolutePath(names))) ?? '').trim() === '') continue
    const tool = await findNetfilterTool(host.tools, name)
    const found = tool === null ? null : await findInIptablesSave(host, tool, belongsToFrontEnd)
    if (found !== null) return found
  }
  return null
}

/**
 * Detects another firewall that filters inbound traffic, or returns null. Runs several programs and takes
 * about 50 ms.
 */
export const detectOtherFirewall = async (host: BaseHostReader): Promise<OtherFirewallInfo | null> => {
  const enabled = await enabledFrontEnds(host)
  const belongsToFrontEnd: BelongsToFrontEnd = (text) =>
    enabled.some(({ rulePattern }) => rulePattern.test(text))
  const other =
    (await findInNftChains(host, belongsToFrontEnd)) ??
    (await findInIptablesSave(host, 'iptables-save', belongsToFrontEnd)) ??
    (await findInIptablesSave(host, 'ip6tables-save', belongsToFrontEnd)) ??
    (await findInLegacyIptables(host, belongsToFrontEnd))
  const all = [...enabled.map(({ name, why }) => `${name}: ${why}`), ...(other === null ? [] : [other])]
  if (all.length === 0) return null
  const [frontEnd = null, second] = enabled.flatMap(({ name }) => (name === 'iptables' ? [] : [name]))
  const evidence = all.join('; and ').slice(0, 400)
  if (other !== null || second !== undefined) return { evidence, isMergeable: false, frontEnd: null }
  return { evidence: frontEnd === null ? SAVED_IPTABLES : evidence, isMergeable: true, frontEnd }
}
