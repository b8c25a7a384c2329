import { copyKey } from '../store/copies.ts'
import { firingOf } from '../store/firing.ts'
import { KNOWN_FIRINGS } from '../store/firings.ts'
import type { Changes, Rows } from '../store/changes.ts'
import type { OrderRow } from '../store/orders.ts'
import type { OpenWorld, World } from './world.ts'

/** Of this the world holds nothing. */
const stored = (): void => undefined

/** A new cluster has no copies. Those of a deleted cluster of its name stay with that cluster's UID. */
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

/** What the world holds of each noun that can be changed. */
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
    // A report may still come for a run that another one has taken the place of.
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

/** Whoever else reads the world cannot change what is stored. */
const opened = (world: World): OpenWorld => world as OpenWorld

/**
 * Takes changes over into the world. After their commit `commit` does so; by itself it is for what is not
 * worth one, and is as it was stored last when the coordinator starts again.
 */
export const patchWorld = (world: World, changes: Changes): void => {
  for (const noun of NOUNS) patch(opened(world), noun, changes[noun] ?? [])
  for (const { id } of changes.hosts ?? []) for (const watcher of world.hostWatchers) watcher(id)
}

/** Lets go of orders that nothing asks for any more; they stay stored. */
export const forgetOrders = (world: World, isOver: (order: OrderRow) => boolean): void => {
  const { orders } = opened(world)
  for (const [id, order] of orders) if (isOver(order)) orders.delete(id)
}
