import {
  API_PORT,
  type ClusterSpec,
  createMessage,
  type Finding,
  formatIpAddress,
  type HostId,
  type ResolvedConfig,
  type ToCoordinatorBody,
} from '@drover/protocol'
import {
  type AnnouncedAddresses,
  announcedAddressesOf,
  isInPool,
  type AddressPool,
  parseAddressPool,
} from '@drover/protocol/spec'
import { finding } from '../../core/planner/finding.ts'
import { previewResolvedConfig } from './resolve-spec.ts'
import type { HostScope } from '../../fleet/state/planner-view.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'
import { probePorts } from '../../hosts/queries/query-host.ts'

type ProbeResults = ToCoordinatorBody<'probed'>['results']
/** A connected server, its address, and the subnet in which it can resolve other addresses by ARP. */
type ProbingServer = { readonly host: HostId; readonly from: string; readonly network: AddressPool }

/**
 * Two attempts are needed: the kernel takes 3 s to report an unused address as unreachable, so only the
 * second one sees that.
 */
const TRIES = 2
/** How many targets of one probe request a host tries at a time. */
const TARGETS_PER_PROBE = 32
/** In larger pools, only the first addresses are probed, because they are allocated first. */
const MAX_ADDRESSES = 256

const chooseProbingServer = (
  { hub, state }: OperationDeps,
  { roles, node }: ResolvedConfig,
): ProbingServer | undefined =>
  serverIdsIn(roles)
    .filter((host) => hub().session(host)?.state === 'active')
    .flatMap((host) => {
      const nics = state.hosts.get(host)?.inventory.sections.network?.nics ?? []
      const own = nics.flatMap(({ addresses }) => addresses).find(({ ip }) => ip === node[host]?.ip)
      const network = own === undefined ? null : parseAddressPool(`${own.ip}/${String(own.prefix)}`)
      return own !== undefined && network?.family === 4 ? [{ host, from: own.ip, network }] : []
    })[0]

const firstAddressesOf = ({ family, first, last }: AddressPool): readonly string[] =>
  Array.from({ length: family === 4 ? Math.min(MAX_ADDRESSES, Number(last - first) + 1) : 0 }, (_, at) =>
    formatIpAddress(4, first + BigInt(at)),
  )

const findingOf = (
  { what, text, pool }: AnnouncedAddresses,
  results: ProbeResults,
  host: string,
): readonly Finding[] => {
  const used = results.filter(({ ip, outcome }) => outcome !== 'unreachable' && isInPool(pool, ip))
  if (used.length === 0) return []
  const ips = used
    .map(({ ip }) => ip)
    .slice(0, 8)
    .join(', ')
  const message =
    what === 'vip'
      ? createMessage('finding.vip-used', { vip: text, host })
      : createMessage('finding.pool-used', { pool: text, ips, host })
  return [finding(used.every(({ outcome }) => outcome === 'timeout') ? 'asks' : 'fatal', message)]
}

/**
 * Finds new virtual IPs and pool addresses that are already in use, by having a server probe those in its own
 * subnet. An unused address gets no ARP reply and fails as unreachable, so a timeout means a device behind a
 * firewall. Waits a few seconds at most.
 */
export const findAddressConflicts = async (
  context: OperationDeps,
  spec: ClusterSpec,
  among?: HostScope,
): Promise<readonly Finding[]> => {
  const { clusters } = context.state
  const wanted = announcedAddressesOf(spec)
  const before = announcedAddressesOf(clusters.get(spec.cluster)?.spec ?? {})
  const fresh = wanted
    .flatMap(({ pool }) => firstAddressesOf(pool))
    .filter((ip) => !before.some(({ pool }) => isInPool(pool, ip)))
  const server =
    fresh.length === 0 ? undefined : chooseProbingServer(context, previewResolvedConfig(context, spec, among))
  if (server === undefined) return []
  const ips = fresh.filter((ip) => isInPool(server.network, ip)).slice(0, MAX_ADDRESSES)
  const { host, from } = server
  const targets = ips.map((ip) => ({ host, ip, port: API_PORT }))
  const batches = [...Map.groupBy(targets, (_, at) => Math.floor(at / TARGETS_PER_PROBE)).values()]
  const probes = batches.map((batch) => probePorts(context, host, { from, targets: batch, tries: TRIES }))
  const results = (await Promise.all(probes)).flat()
  const name = hostNameOf(context.state, host)
  return wanted.flatMap((one) => findingOf(one, results, name)).map((found) => ({ ...found, on: [host] }))
}
