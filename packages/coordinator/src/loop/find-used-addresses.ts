import { randomUUID } from 'node:crypto'
import {
  type ClusterSpec,
  type Finding,
  type FromAgent,
  type HostId,
  renderAddress,
  say,
  type Settled,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { finding } from '../core/planner/findings/finding.ts'
import { type Announced, announcedIn, isInPool, type Pool, poolOf } from '../core/spec/pool.ts'
import { type Among, draft } from './make-forecast.ts'
import { waitUntil } from './wait-until.ts'

type Results = FromAgent<'probed'>['results']
/** A connected server, its address, and the subnet in which it can resolve other addresses by ARP. */
type Asker = { readonly host: HostId; readonly from: string; readonly network: Pool }

const API = 6_443
/** The kernel gives up on an unused address after 3 s, which the second attempt detects. */
const TRIES = 2
/** How many targets of one probe request a host tries at a time. */
const AT_ONCE = 32
/** In larger pools, only the first addresses are probed, because they are allocated first. */
const MOST = 256

const askerOf = ({ hub, world }: Context, { roles, node }: Settled): Asker | undefined =>
  (Object.keys(roles) as HostId[])
    .filter((host) => roles[host] === 'server' && hub().session(host)?.state === 'active')
    .flatMap((host) => {
      const nics = world.hosts.get(host)?.inventory.sections.network?.nics ?? []
      const own = nics.flatMap(({ addresses }) => addresses).find(({ ip }) => ip === node[host]?.ip)
      const network = own === undefined ? null : poolOf(`${own.ip}/${String(own.prefix)}`)
      return own !== undefined && network?.family === 4 ? [{ host, from: own.ip, network }] : []
    })[0]

const firstOf = ({ family, first, last }: Pool): readonly string[] =>
  Array.from({ length: family === 4 ? Math.min(MOST, Number(last - first) + 1) : 0 }, (_, at) =>
    renderAddress(4, first + BigInt(at)),
  )

/** Has a server probe the addresses. Returns no results if it doesn't respond in time. */
const dial = async (context: Context, { host, from }: Asker, ips: readonly string[]): Promise<Results> => {
  const { dialled } = context.world
  const id = randomUUID()
  const targets = ips.map((ip) => ({ host, ip, port: API }))
  dialled.set(id, { host, results: null })
  try {
    await context.hub().session(host)?.send('probe', { id, from, targets, tries: TRIES })
    await waitUntil(context, () => dialled.get(id)?.results !== null)
    return dialled.get(id)?.results ?? []
  } catch {
    return []
  } finally {
    dialled.delete(id)
  }
}

const findingOf = ({ what, text, pool }: Announced, results: Results, host: string): readonly Finding[] => {
  const used = results.filter(({ ip, outcome }) => outcome !== 'unreachable' && isInPool(pool, ip))
  if (used.length === 0) return []
  const ips = used
    .map(({ ip }) => ip)
    .slice(0, 8)
    .join(', ')
  const said =
    what === 'vip'
      ? say('finding.vip-used', { vip: text, host })
      : say('finding.pool-used', { pool: text, ips, host })
  return [finding(used.every(({ outcome }) => outcome === 'timeout') ? 'asks' : 'fatal', said)]
}

/**
 * Finds new virtual IPs and pool addresses that are already in use, by having a server probe those in its own
 * subnet. There, only an address with no ARP reply is unreachable, so a timeout means a device behind a
 * firewall. Waits a few seconds at most.
 */
export const findUsedAddresses = async (
  context: Context,
  spec: ClusterSpec,
  among?: Among,
): Promise<readonly Finding[]> => {
  const { clusters, hosts } = context.world
  const [wanted, before] = [announcedIn(spec), announcedIn(clusters.get(spec.cluster)?.spec ?? {})]
  const fresh = wanted
    .flatMap(({ pool }) => firstOf(pool))
    .filter((ip) => !before.some(({ pool }) => isInPool(pool, ip)))
  const asker = fresh.length === 0 ? undefined : askerOf(context, draft(context, spec, among))
  if (asker === undefined) return []
  const ips = fresh.filter((ip) => isInPool(asker.network, ip)).slice(0, MOST)
  const parts = ips.flatMap((_, at) => (at % AT_ONCE === 0 ? [ips.slice(at, at + AT_ONCE)] : []))
  const results = (await Promise.all(parts.map((part) => dial(context, asker, part)))).flat()
  const name = hosts.get(asker.host)?.name ?? asker.host
  return wanted
    .flatMap((one) => findingOf(one, results, name))
    .map((found) => ({ ...found, on: [asker.host] }))
}

/** Records a server's address probe result. A result that wasn't requested from this host is dropped. */
export const takeDialled = ({ world }: Context, from: HostId, { id, results }: FromAgent<'probed'>): void => {
  if (world.dialled.get(id)?.host === from) world.dialled.set(id, { host: from, results })
}
