import { DroverError } from '@drover/protocol'
import {
  doesNothing,
  FRONT_ENDS,
  hasOwnRules,
  IPTABLES_TABLES,
  NFT_TABLES,
  withoutOwnRules,
} from '../../core/k3s/packet-rules.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'

type FrontEnd = (typeof FRONT_ENDS)[number]
type Own = '' | 'k3s/'

/** Picks the host's own tool, or else the one bundled with k3s. Null if there is neither. */
const whose = async (host: HostReader, name: `${FrontEnd}-save` | 'nft'): Promise<Own | null> => {
  if (await host.tools.has(name)) return ''
  return (await host.tools.has(`k3s/${name}`)) ? 'k3s/' : null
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

type Saved = { readonly front: FrontEnd; readonly own: Own; readonly text: string }

/** Returns the saved rules of each iptables front end that has k3s rules. */
const savedRules = async (
  host: HostReader,
  fronts: readonly FrontEnd[] = FRONT_ENDS,
): Promise<readonly Saved[]> => {
  const found: Saved[] = []
  for (const front of fronts) {
    const own = await whose(host, `${front}-save`)
    if (own === null || !(await isInUse(host, front))) continue
    const { code, stdout } = await host.tools.read(`${own}${front}-save`, [])
    if (code === 0 && hasOwnRules(stdout)) found.push({ front, own, text: stdout })
  }
  return found
}

const nftTables = async (host: HostReader): Promise<readonly string[]> => {
  const own = await whose(host, 'nft')
  if (own === null) return []
  const { stdout } = await host.tools.read(`${own}nft`, ['list', 'tables'])
  return NFT_TABLES.filter((table) => stdout.split('\n').includes(`table ${table}`))
}

/** Lists k3s's packet filter rules, as far as the available tools can see them. */
export const packetRules = async (host: HostReader): Promise<readonly string[]> => [
  ...(await savedRules(host)).map(({ front }) => `k3s rules in ${front}`),
  ...(await nftTables(host)).map((table) => `nftables table ${table}`),
]

const dropTable = async (host: HostWriter, own: Own, table: string): Promise<void> =>
  void (await host.tools.change(`${own}nft`, ['delete', 'table', ...table.split(' ')]))

/** iptables creates nftables tables on demand. Those that only k3s used are removed too. */
const dropIdle = async (host: HostWriter, tables: readonly string[]): Promise<void> => {
  const own = await whose(host, 'nft')
  if (own === null) return
  for (const table of tables) {
    const { code, stdout } = await host.tools.read(`${own}nft`, ['list', 'table', ...table.split(' ')])
    if (code === 0 && doesNothing(stdout)) await dropTable(host, own, table)
  }
}

const takeOut = async (host: HostWriter, { front, own, text }: Saved): Promise<void> => {
  const put = await host.tools.change(`${own}${front}-restore`, [], withoutOwnRules(text))
  if (put.code !== 0) throw new DroverError('step.tool', `${front}-restore failed`, { evidence: put.stderr })
  const family = front.startsWith('ip6') ? 'ip6' : 'ip'
  await dropIdle(
    host,
    IPTABLES_TABLES.map((table) => `${family} ${table}`),
  )
}

const dropOwnTables = async (host: HostWriter): Promise<void> => {
  const own = await whose(host, 'nft')
  if (own !== null) for (const table of await nftTables(host)) await dropTable(host, own, table)
}

/**
 * Removes k3s's packet filter rules and returns what was removed. Its bundled tools are deleted with its
 * data, so this runs before that and verifies the removal immediately.
 */
export const removePacketRules = async (host: HostWriter): Promise<readonly string[]> => {
  const removed = await packetRules(host)
  for (const front of FRONT_ENDS)
    for (const saved of await savedRules(host, [front])) await takeOut(host, saved)
  await dropOwnTables(host)
  const left = await packetRules(host)
  if (left.length > 0) throw new DroverError('k3s.leftovers', `still there: ${left.join(', ')}`)
  return removed
}
