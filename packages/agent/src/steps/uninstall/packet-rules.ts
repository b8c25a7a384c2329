import { DroverError } from '@drover/protocol'
import {
  isNoopNftTable,
  IPTABLES_COMMANDS,
  hasK3sRules,
  IPTABLES_TABLES,
  K3S_NFT_TABLES,
  withoutK3sRules,
} from '../../core/k3s/install/netfilter-rules.ts'
import { CNI_RULE_PATTERN } from '../../core/k3s/install/leftovers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { findNetfilterTool } from '../../host/read/netfilter-tool.ts'

type FrontEnd = (typeof IPTABLES_COMMANDS)[number]
type ToolPrefix = '' | 'k3s/'

const toolPrefixOf = async (
  host: HostReader,
  name: `${FrontEnd}-save` | 'nft',
): Promise<ToolPrefix | null> => {
  const tool = await findNetfilterTool(host.tools, name)
  if (tool === null) return null
  return tool === name ? '' : 'k3s/'
}

/**
 * The legacy iptables interface is only queried if it is in use, because a query would load its kernel
 * modules.
 */
const isInUse = async (host: HostReader, front: FrontEnd): Promise<boolean> => {
  if (!front.endsWith('-legacy')) return true
  const names = absolutePath(`/proc/net/${front.startsWith('ip6') ? 'ip6' : 'ip'}_tables_names`)
  return ((await host.files.text(names)) ?? '').trim() !== ''
}

type SavedRules = { readonly front: FrontEnd; readonly own: ToolPrefix; readonly text: string }

/** Returns the saved rules of each iptables front end that has k3s rules. */
const savedRules = async (
  host: HostReader,
  fronts: readonly FrontEnd[] = IPTABLES_COMMANDS,
): Promise<readonly SavedRules[]> => {
  const found: SavedRules[] = []
  for (const front of fronts) {
    const prefix = await toolPrefixOf(host, `${front}-save`)
    if (prefix === null || !(await isInUse(host, front))) continue
    const { code, stdout } = await host.tools.read(`${prefix}${front}-save`, [])
    if (code === 0 && hasK3sRules(stdout)) found.push({ front, own: prefix, text: stdout })
  }
  return found
}

const nftTables = async (host: HostReader): Promise<readonly string[]> => {
  const prefix = await toolPrefixOf(host, 'nft')
  if (prefix === null) return []
  const { stdout } = await host.tools.read(`${prefix}nft`, ['list', 'tables'])
  return K3S_NFT_TABLES.filter((table) => stdout.split('\n').includes(`table ${table}`))
}

/** Lists k3s's packet filter rules, as far as the available tools can see them. */
export const findK3sPacketRules = async (host: HostReader): Promise<readonly string[]> => [
  ...(await savedRules(host)).map(({ front }) => `k3s rules in ${front}`),
  ...(await nftTables(host)).map((table) => `nftables table ${table}`),
]

const dropTable = async (host: HostWriter, prefix: ToolPrefix, table: string): Promise<void> => {
  await host.tools.change(`${prefix}nft`, ['delete', 'table', ...table.split(' ')])
}

/**
 * Removes the given nftables tables if they no longer do anything. iptables creates such tables on demand, so
 * k3s's rules can leave empty tables behind.
 */
const dropEmptyTables = async (host: HostWriter, tables: readonly string[]): Promise<void> => {
  const prefix = await toolPrefixOf(host, 'nft')
  if (prefix === null) return
  for (const table of tables) {
    const { code, stdout } = await host.tools.read(`${prefix}nft`, ['list', 'table', ...table.split(' ')])
    if (code === 0 && isNoopNftTable(stdout)) await dropTable(host, prefix, table)
  }
}

const removeRules = async (host: HostWriter, { front, own: prefix, text }: SavedRules): Promise<void> => {
  const put = await host.tools.change(`${prefix}${front}-restore`, [], withoutK3sRules(text))
  if (put.code !== 0) throw new DroverError('step.tool', `${front}-restore failed`, { evidence: put.stderr })
  const family = front.startsWith('ip6') ? 'ip6' : 'ip'
  await dropEmptyTables(
    host,
    IPTABLES_TABLES.map((table) => `${family} ${table}`),
  )
}

const dropOwnTables = async (host: HostWriter): Promise<void> => {
  const prefix = await toolPrefixOf(host, 'nft')
  if (prefix !== null) for (const table of await nftTables(host)) await dropTable(host, prefix, table)
}

const CNI_RULE = new RegExp(CNI_RULE_PATTERN, 'm')

/**
 * Removes the rules from each iptables front end that has rules of Cilium or Calico. The removal isn't
 * verified, because a CNI that still runs may restore its rules.
 */
export const removeCniPacketRules = async (host: HostWriter): Promise<readonly string[]> => {
  const removed: string[] = []
  for (const front of IPTABLES_COMMANDS)
    for (const saved of await savedRules(host, [front])) {
      if (!CNI_RULE.test(saved.text)) continue
      await removeRules(host, saved)
      removed.push(`CNI rules in ${front}`)
    }
  return removed
}

/**
 * Removes k3s's packet filter rules, verifies the removal, and returns what was removed. This must run before
 * k3s's data is deleted, because the tools that k3s bundles are deleted with the data.
 */
export const removeK3sPacketRules = async (host: HostWriter): Promise<readonly string[]> => {
  const removed = await findK3sPacketRules(host)
  for (const front of IPTABLES_COMMANDS)
    for (const saved of await savedRules(host, [front])) await removeRules(host, saved)
  await dropOwnTables(host)
  const left = await findK3sPacketRules(host)
  if (left.length > 0) throw new DroverError('k3s.leftovers', `still there: ${left.join(', ')}`)
  return removed
}
