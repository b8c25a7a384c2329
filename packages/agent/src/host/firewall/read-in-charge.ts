import type { FrontEndName } from '@drover/protocol'
import {
  droppingLine,
  dropsAll,
  type ForeignChain,
  foreignChains,
} from '../../core/firewall/who-is-in-charge.ts'
import type { PartsReader } from '../parts.ts'
import { absolutePath } from '../path.ts'
import type { ReadTool } from '../tools.ts'
import { frontEndsOn } from './merge.ts'

/**
 * Another firewall that filters inbound traffic. `frontEnd` is set if it is a single supported front end, in
 * which Drover can open ports.
 */
export type InCharge = { readonly evidence: string; readonly frontEnd: FrontEndName | null }

/** Returns true if a table name or rule listing belongs to an enabled front end. */
type IsIts = (text: string) => boolean

const LEGACY = [
  ['/proc/net/ip_tables_names', 'iptables-legacy-save'],
  ['/proc/net/ip6_tables_names', 'ip6tables-legacy-save'],
] as const

const output = async (host: PartsReader, tool: ReadTool, args: readonly string[]): Promise<string> => {
  if (!(await host.tools.has(tool))) return ''
  const ran = await host.tools.read(tool, args)
  return ran.code === 0 ? ran.stdout : ''
}

const place = ({ family, table, name }: ForeignChain): string => `table ${family} ${table}, chain ${name}`

const byChains = async (host: PartsReader, isIts: IsIts): Promise<string | null> => {
  const chains = foreignChains(await output(host, 'nft', ['-j', 'list', 'chains']))
  for (const chain of chains.filter(({ table }) => !isIts(table))) {
    const listed = await output(host, 'nft', ['-j', 'list', 'chain', chain.family, chain.table, chain.name])
    if (isIts(listed)) continue
    if (chain.policy === 'drop') return `nftables: ${place(chain)} has policy drop`
    if (dropsAll(listed)) return `nftables: ${place(chain)} drops everything that reaches its end`
  }
  return null
}

const bySaved = async (host: PartsReader, tool: ReadTool, isIts: IsIts): Promise<string | null> => {
  const saved = await output(host, tool, tool.includes('legacy') ? [] : ['-t', 'filter'])
  const line = isIts(saved) ? null : droppingLine(saved)
  return line === null ? null : `${tool}: ${line}`
}

/** Checks legacy iptables rules, which nft can't see. k3s's own rules don't count as a firewall. */
const byLegacy = async (host: PartsReader, isIts: IsIts): Promise<string | null> => {
  for (const [names, tool] of LEGACY) {
    if (((await host.files.text(absolutePath(names))) ?? '').trim() === '') continue
    if (!(await host.tools.has(tool)))
      return `legacy iptables: ${names} isn't empty, and reading it needs ${tool}, which is missing`
    const found = await bySaved(host, tool, isIts)
    if (found !== null) return found
  }
  return null
}

/**
 * Detects another firewall that filters inbound traffic, or returns null. Runs several programs and takes
 * about 50 ms.
 */
export const readInCharge = async (host: PartsReader): Promise<InCharge | null> => {
  const on = await frontEndsOn(host)
  const isIts: IsIts = (text) => on.some(({ mark }) => mark.test(text))
  const other =
    (await byChains(host, isIts)) ??
    (await bySaved(host, 'iptables-save', isIts)) ??
    (await bySaved(host, 'ip6tables-save', isIts)) ??
    (await byLegacy(host, isIts))
  const all = [...on.map(({ name, why }) => `${name}: ${why}`), ...(other === null ? [] : [other])]
  if (all.length === 0) return null
  return {
    evidence: all.join('; and ').slice(0, 400),
    frontEnd: all.length === 1 ? (on[0]?.name ?? null) : null,
  }
}
