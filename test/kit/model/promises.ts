import {
  readClusterSecrets,
  clusterSecretId,
} from '../../../packages/coordinator/src/store/cluster-secrets.ts'
import { agentsSkippedBy } from '../../../packages/coordinator/src/core/run/run.ts'
import { readRecipients } from '../../../packages/coordinator/src/store/backups/recovery-keys.ts'
import { readRuns } from '../../../packages/coordinator/src/store/runs.ts'
import { readSecret } from '../../../packages/coordinator/src/store/secrets.ts'
import { isServer, works } from './k3s-cluster.ts'
import type { ModelSite } from './site.ts'
import { CLUSTERS, type ClusterName, FIRST_CHANGE } from './specs.ts'
import type { Order } from '@drover/protocol'
import type { Machine } from './machine.ts'

/** What people have decided. It is kept apart from the coordinator, so no restore changes it. */
export type Decisions = {
  /** By `CLUSTER CHANGE`: the secret's value when that change was planned, or null if it has no secret. */
  readonly approved: Map<string, string | null>
  /** The changes, as `CLUSTER CHANGE`, that a person has cancelled or paused, and when. */
  readonly stopped: Map<string, number>
  readonly removedKeys: Set<string>
  readonly removedSecrets: Set<string>
}

/** Stands for whichever value is stored, which a new plan of the same spec delivers. */
export const STORED_SECRET = 'stored'

export const noDecisions = (): Decisions => ({
  approved: new Map(CLUSTERS.map((cluster) => [`${cluster} ${String(FIRST_CHANGE)}`, null])),
  stopped: new Map(),
  removedKeys: new Set(),
  removedSecrets: new Set(),
})

/** Returns the change that a spec, an order or a host's settings have, as `CLUSTER CHANGE`. */
export const changeIn = (cluster: string, value: unknown): string =>
  `${cluster} ${/max-pods=(\d+)/.exec(JSON.stringify(value ?? null))?.[1] ?? 'none'}`

const storedValuesOf = async (
  { coordinator: { context } }: ModelSite,
  cluster: string,
): Promise<ReadonlyMap<number, string>> => {
  const values = new Map<number, string>()
  for (const secret of await readClusterSecrets(context.db, cluster))
    values.set(
      secret.revision,
      Buffer.from(await readSecret(context.db, clusterSecretId(secret), context.keys.kek)).toString(),
    )
  return values
}

/**
 * By a host's ID, the change that it had on disk at the last check. A new host has none. By a cluster's name,
 * the last change that all its members had.
 */
type ChangesOnDisk = ReadonlyMap<string, string>

const readChangesOnDisk = (site: ModelSite, last?: ChangesOnDisk): ChangesOnDisk => {
  const ofHosts = new Map<string, string>(
    site.world.machines.flatMap(({ id, site: cluster, facts: { config } }) =>
      config ? [[id, changeIn(cluster, config)]] : [],
    ),
  )
  const ofClusters = CLUSTERS.map((cluster): [string, string] => {
    const [change = '', ...others] = new Set(site.membersOf(cluster).map(({ id }) => ofHosts.get(id)))
    return [cluster, change !== '' && others.length === 0 ? change : (last?.get(cluster) ?? '')]
  })
  return new Map([...ofHosts, ...ofClusters])
}

/**
 * Upkeep leaves a host the settings that it has, and gives a new one those that all working servers run.
 * Hosts that differ get those that all have had.
 */
const keepsSettings = (site: ModelSite, before: ChangesOnDisk, [host, order]: [Machine, Order]): boolean => {
  const world = site.siteOf(order.cluster as ClusterName)
  const others = world.machines.filter((one) => one.id !== host.id && isServer(one) && works(world, one))
  const change = changeOfOrder(before, [host, order])
  if (before.get(order.cluster) === change) return true
  return before.has(host.id)
    ? before.get(host.id) === change
    : others.every(({ facts }) => changeIn(order.cluster, facts.config) === change)
}

/** The run may have ended in the same tick as its last order. */
const isUpkeep = async ({ coordinator, state }: ModelSite, { run, cluster }: Order): Promise<boolean> =>
  run === null ||
  (await readRuns(coordinator.context.db, { cluster })).some(
    ({ id, kind }) =>
      id === run && id !== state.specRuns.get(cluster)?.id && (kind === 'upkeep' || kind === 'recover'),
  )

/** A start that has failed may have rolled its settings back already. */
const changeOfOrder = (before: ChangesOnDisk, [host, order]: [Machine, Order]): string => {
  if (order.kind === 'k3s.config') return changeIn(order.cluster, order.params)
  const hasFailed = host.results.get(order.id)?.state === 'failed'
  return (hasFailed ? before.get(host.id) : undefined) ?? changeIn(order.cluster, host.facts.config)
}

const checkOrder = async (
  site: ModelSite,
  { approved, stopped, before }: Decisions & { readonly before: ChangesOnDisk },
  [host, order]: [Machine, Order],
): Promise<string | null> => {
  const change = changeOfOrder(before, [host, order])
  const isStopped = order.createdAt > (stopped.get(change) ?? Infinity)
  if (isStopped && !(keepsSettings(site, before, [host, order]) && (await isUpkeep(site, order))))
    return `${host.name} got ${order.kind} for the stopped change ${change}`
  if (!approved.has(change)) return `${host.name} got ${order.kind} for the unapproved change ${change}`
  const revision = /"key":(\d+)/.exec(JSON.stringify(order.params))?.[1]
  const value = (await storedValuesOf(site, order.cluster)).get(Number(revision))
  return value === undefined || [value, STORED_SECRET].includes(approved.get(change) ?? '')
    ? null
    : `${host.name} got the unapproved secret ${value}`
}

/** Checks the orders that configure or start k3s, and that aren't in `checked` yet. */
const checkOrders = async (
  site: ModelSite,
  decisions: Parameters<typeof checkOrder>[1],
  checked: Set<string>,
): Promise<string | null> => {
  for (const host of site.world.machines)
    for (const order of host.ledger.filter(
      ({ id, kind }) => ['k3s.config', 'k3s.start'].includes(kind) && !checked.has(id),
    )) {
      checked.add(order.id)
      const broken = await checkOrder(site, decisions, [host, order])
      if (broken !== null) return broken
    }
  return null
}

const checkRemovals = async (
  site: ModelSite,
  { removedKeys, removedSecrets }: Decisions,
): Promise<string | null> => {
  if ((await readRecipients(site.coordinator.context.db)).some((key) => removedKeys.has(key)))
    return 'a removed recovery key is back'
  for (const cluster of removedSecrets.size === 0 ? [] : CLUSTERS) {
    // A restored spec that uses the secret keeps it.
    if (site.state.clusters.get(cluster)?.resolved.secrets !== undefined) continue
    const back = [...(await storedValuesOf(site, cluster)).values()].find((value) =>
      removedSecrets.has(value),
    )
    if (back !== undefined) return `the deleted secret ${back} is back`
  }
  return null
}

/** The number of each rollout's change, by its ID. */
type RolloutChanges = ReadonlyMap<string, number>

/**
 * A canary that counts as changed must have run its change, or the next wave gets an untested one. `seen`
 * collects what each host has run, because a later change may have replaced it that a restored database
 * doesn't know of.
 */
const checkCanaries = (site: ModelSite, changes: RolloutChanges, seen: Set<string>): string | null => {
  for (const { name, facts } of site.world.machines.filter((host) => host.facts.k3s?.current !== false))
    seen.add(changeIn(name, facts.config))
  for (const { id, kind, items } of site.state.rollouts.values())
    for (const { name, state } of kind === 'apply' ? items : []) {
      if (!['verifying', 'watching'].includes(state) || seen.has(`${id} ${name}`)) continue
      seen.add(`${id} ${name}`)
      const spec = site.state.clusters.get(name)?.spec
      // A run ends without an agent that is away, which catches up later.
      const left = agentsSkippedBy(site.state.specRuns.get(name) ?? { state: { kind: 'done' } })
      // A newer rollout may have changed the spec again in the same tick.
      const hasRun = (host: string): boolean =>
        seen.has(changeIn(host, spec)) || seen.has(`${host} ${String(changes.get(id))}`)
      const behind = site
        .membersOf(name as ClusterName)
        .find((host) => !left.includes(host.id) && !hasRun(host.name))
      if (behind !== undefined)
        return `a rollout counts ${name} as changed, but ${behind.name} never ran the change`
    }
  return null
}

/** Returns a function that describes the first broken promise since its last call, or returns null. */
export const createPromiseCheck = (
  site: ModelSite,
  decisions: Decisions,
  changes: RolloutChanges,
): (() => Promise<string | null>) => {
  const checked = new Set<string>()
  const seen = new Set<string>()
  let before = readChangesOnDisk(site)
  return async () => {
    const broken = await checkOrders(site, { ...decisions, before }, checked)
    before = readChangesOnDisk(site, before)
    return broken ?? (await checkRemovals(site, decisions)) ?? checkCanaries(site, changes, seen)
  }
}
