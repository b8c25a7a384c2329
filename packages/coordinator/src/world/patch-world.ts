import { copyKey } from '../store/copies.ts'
import { firingOf } from '../store/firing.ts'
import { KNOWN_FIRINGS } from '../store/firings.ts'
import type { Changes, Rows } from '../store/changes.ts'
import type { OrderRow } from '../store/orders.ts'
import type { OpenWorld, World } from './world.ts'

/** The patch for changes that have no in-memory counterpart. */
const stored = (): void => undefined

/** A new cluster has no backups. Those of a deleted cluster with its name stay with that cluster's UID. */
const takeName = ({ copies, copyOwners, earlierCopies }: OpenWorld, cluster: Rows['clusters']): void => {
  const uid = copyOwners.get(cluster.name) ?? cluster.uid
  copyOwners.set(cluster.name, cluster.uid)
  if (uid === cluster.uid) return
  for (const [key, copy] of copies)
    if (copy.snapshot.cluster === cluster.name) {
      copies.delete(key)
      earlierCopies.set(copyKey(uid, copy.snapshot.name), { ...copy, uid })
    }
}

/** How each kind of change is applied to the in-memory state. */
const PATCHES: { readonly [N in keyof Rows]: (world: OpenWorld, row: Rows[N]) => void } = {
  tokenUses: stored,
  approvals: stored,
  discards: stored,
  settings: stored,
  secrets: stored,
  replacedSecrets: stored,
  fences: stored,
  apiTokens: stored,
  hosts: ({ hosts, live, firings, unstored, goneAt, freeSpace, known }, host) => {
    if (host.state !== 'revoked') return void hosts.set(host.id, host)
    hosts.delete(host.id)
    live.delete(host.id)
    firings.delete(host.id)
    unstored.delete(host.id)
    goneAt.delete(host.id)
    freeSpace.delete(host.id)
    known.hosts.delete(host.id)
  },
  clusters: (world, cluster) => {
    world.clusters.set(cluster.name, cluster)
    takeName(world, cluster)
  },
  runs: ({ runs }, run) => {
    // A report may still arrive for a run that has been superseded.
    const isNewest = run.endedAt === null || (runs.get(run.cluster)?.id ?? run.id) === run.id
    if (isNewest) runs.set(run.cluster, run)
  },
  orders: ({ orders }, order) => void orders.set(order.id, order),
  firings: ({ firings }, order) => {
    const firing = firingOf(order)
    if (firing === null || !order.id.startsWith(`${order.host}/sched-`)) return
    const all = [firing, ...(firings.get(order.host) ?? [])].toSorted(
      (a, b) => b.createdAt - a.createdAt || b.attempt - a.attempt,
    )
    firings.set(order.host, all.slice(0, KNOWN_FIRINGS))
  },
  requests: ({ requests }, request) => {
    if (request.state === 'open') requests.set(request.id, request)
    else requests.delete(request.id)
  },
  waits: ({ waiting }, { cluster, since }) => void waiting.set(cluster, since),
  copies: ({ copies }, copy) => void copies.set(copyKey(copy.snapshot.cluster, copy.snapshot.name), copy),
  deletedCopies: ({ copies }, { cluster, name }) => void copies.delete(copyKey(cluster, name)),
  deletedEarlierCopies: ({ earlierCopies }, { uid, snapshot }) =>
    void earlierCopies.delete(copyKey(uid, snapshot.name)),
  deletedClusters: (
    { clusters, plans, waiting, orders, networkChecks, copyErrors, recovery, tasks },
    name,
  ) => {
    clusters.delete(name)
    networkChecks.delete(name)
    plans.delete(name)
    waiting.delete(name)
    copyErrors.delete(name)
    recovery.tokenReads.delete(name)
    for (const { failures } of tasks.values()) failures.delete(name)
    for (const [id, order] of orders) if (order.cluster === name && order.endedAt !== null) orders.delete(id)
  },
}
const NOUNS = Object.keys(PATCHES) as readonly (keyof Rows)[]

const patch = <N extends keyof Rows>(world: OpenWorld, noun: N, rows: readonly Rows[N][]): void => {
  for (const row of rows) PATCHES[noun](world, row)
}

/** Only this file may mutate the stored parts of the state. All other code sees them as read-only. */
const opened = (world: World): OpenWorld => world as OpenWorld

/**
 * Applies changes to the in-memory state; `commit` calls it after storing them. Call it directly only for
 * changes that aren't worth a commit, because a restart reverts them.
 */
export const patchWorld = (world: World, changes: Changes): void => {
  for (const noun of NOUNS) patch(opened(world), noun, changes[noun] ?? [])
  for (const { id } of changes.hosts ?? []) for (const watcher of world.hostWatchers) watcher(id)
}

/** Evicts orders that are no longer needed from memory. They stay in the database. */
export const forgetOrders = (world: World, isOver: (order: OrderRow) => boolean): void => {
  const { orders } = opened(world)
  for (const [id, order] of orders) if (isOver(order)) orders.delete(id)
}
