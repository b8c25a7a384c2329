import { type ClusterClaim, ClusterClaimSchema, DroverError, type Order } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { type CoordinatorSigningKeys, verifyOrder } from './accept-order.ts'
import { readFences, withRaisedFences, writeFences } from './fences.ts'
import type { JournalStore } from './journal-store.ts'
import { renderStateFile } from '../core/k3s/install/markers.ts'
import { HOST_PATHS, readClaimFile } from '../host/read/k3s-markers.ts'

/**
 * What is needed to rebuild fences.json: the step journals, the keys that signed their orders, the
 * coordinator's start counter (epoch) at the last connection, and a logger.
 */
export type FenceRepairSources = {
  readonly store: Pick<JournalStore, 'all'>
  readonly coordinator: CoordinatorSigningKeys
  readonly epoch: number
  readonly log: (line: string) => void
}

/**
 * Rebuilds fences.json, the counters that let this host refuse outdated orders, if it is corrupt. Uses the
 * orders in the step journals and the coordinator's start counter (epoch) at the last connection.
 */
export const repairFencesFile = async (host: HostWriter, sources: FenceRepairSources): Promise<void> => {
  try {
    await readFences(host)
    return
  } catch (error) {
    if (!(error instanceof DroverError)) throw error
    sources.log(`${error.message}; rebuilding it from this host's journals`)
  }
  const orders = sources.store.all().flatMap(({ records: [first] }) => {
    const order = first?.type === 'RECEIVED' ? verifyOrder(first, sources.coordinator) : null
    return order === null ? [] : [order]
  })
  await writeFences(host, orders.reduce(withRaisedFences, { epoch: sources.epoch, fences: {} }))
}

const CLAIMING_STEP_KINDS: readonly string[] = [
  'k3s.adopt',
  'k3s.config',
  'k3s.restore',
  'k3s.set-aside',
  'k3s.stop-pods',
]

/** Returns the cluster membership record (claim) that a step writes, or null if the step doesn't change it. */
const claimSetBy = ({ kind, params }: Order): ClusterClaim | null => {
  const { claim, ...own } = params as { readonly claim?: unknown } & Readonly<Record<string, unknown>>
  const { cluster, incarnation, seed } = own
  const read = ClusterClaimSchema.safeParse(claim ?? { cluster, incarnation, seed })
  return CLAIMING_STEP_KINDS.includes(kind) && read.success ? read.data : null
}

/**
 * Rebuilds a corrupt cluster membership record (claim.json) from the last successful step that wrote it.
 * While it is corrupt, the host refuses every step.
 */
export const repairClaimFile = async (
  host: HostWriter,
  { store, coordinator, log }: Omit<FenceRepairSources, 'epoch'>,
): Promise<void> => {
  if ((await readClaimFile(host)) !== 'damaged') return
  const made = store.all().flatMap(({ records }) => {
    const [first] = records
    if (first?.type !== 'RECEIVED' || !records.some(({ type }) => type === 'DONE')) return []
    const order = verifyOrder(first, coordinator)
    const claim = order === null ? null : claimSetBy(order)
    return claim === null ? [] : [{ claim, at: first.at }]
  })
  const last = made.toSorted((a, b) => b.at - a.at)[0]
  if (last === undefined) {
    log(`${HOST_PATHS.claim} is damaged, and no journal records its content: restore it from a backup`)
    return
  }
  log(`${HOST_PATHS.claim} is damaged; rebuilding it from this host's journals`)
  await host.files.write(HOST_PATHS.claim, renderStateFile(last.claim), 0o644)
}
