// Gives upkeep the cluster as its hosts have confirmed it, without what an unfinished goal has yet to change.
import type { ClusterSpec, HostId, PlannerInput, ResolvedConfig } from '@drover/protocol'

export type Upkeep = NonNullable<ResolvedConfig['upkeep']>
type Config = Pick<PlannerInput, 'spec' | 'resolved'>

/** The options and files with which k3s may fail to start. */
export const settingsOf = ({
  options,
  serverOptions,
  agentOptions,
  files,
  registries,
  nodes = {},
}: ClusterSpec): NonNullable<Upkeep['settings']> => ({
  common: { options, serverOptions, agentOptions, files, registries },
  nodes: Object.fromEntries(
    Object.entries(nodes).flatMap(([name, one]) => (one.options ? [[name, one.options]] : [])),
  ),
})

export const withSettings = (
  spec: ClusterSpec,
  { common, nodes }: NonNullable<Upkeep['settings']>,
): ClusterSpec => {
  // Stored JSON lacks the fields that are undefined, and those must replace the spec's too.
  const { options, serverOptions, agentOptions, files, registries } = common
  const names = Object.keys({ ...spec.nodes, ...nodes })
  return {
    ...spec,
    options,
    serverOptions,
    agentOptions,
    files,
    registries,
    nodes: Object.fromEntries(names.map((name) => [name, { ...spec.nodes?.[name], options: nodes[name] }])),
  }
}

const specOnRecord = (spec: ClusterSpec, { settings, firewall, release }: Upkeep): ClusterSpec => ({
  ...(settings === undefined ? spec : withSettings(spec, settings)),
  ...(firewall && { firewall: firewall.spec }),
  k3s: release?.k3s ?? spec.k3s,
})

/** A host whose turn to leave hasn't come is a member like any other. */
const withoutLaterRemovals = (resolved: ResolvedConfig, upkeep: Upkeep): ResolvedConfig => {
  const { leaving = [], roleChanges = {}, evacuation: _evacuation, ...rest } = resolved
  const leaves = (id: string): boolean =>
    upkeep.leaving.includes(id as HostId) || Object.hasOwn(resolved.lost ?? {}, id)
  const changes = Object.entries(roleChanges).filter(([id]) => leaves(id))
  return {
    ...rest,
    ...(leaving.some(leaves) && { leaving: leaving.filter(leaves) }),
    ...(changes.length > 0 && { roleChanges: Object.fromEntries(changes) }),
  }
}

const resolvedOnRecord = (goal: ResolvedConfig, upkeep: Upkeep): ResolvedConfig => {
  const { firewall: wanted, ...rest } = withoutLaterRemovals(goal, upkeep)
  const firewall = upkeep.firewall === undefined ? wanted : upkeep.firewall.resolved
  return {
    ...rest,
    seed: upkeep.seed ?? rest.seed,
    artifacts: upkeep.release?.artifacts ?? rest.artifacts,
    ...(upkeep.shared !== undefined && { shared: upkeep.shared }),
    ...(firewall && { firewall }),
  }
}

/** Equal results must be the same objects, because other caches are keyed by their identity. */
const CACHE = new WeakMap<ResolvedConfig, Config>()

/** Returns the spec and config that the hosts are given now: the record's during upkeep, or else the goal's. */
export const configInForce = ({ spec, resolved }: Config): Config => {
  const { upkeep } = resolved
  if (upkeep === undefined) return { spec, resolved }
  return CACHE.getOrInsertComputed(resolved, () => ({
    spec: specOnRecord(spec, upkeep),
    resolved: resolvedOnRecord(resolved, upkeep),
  }))
}

/** Returns the planner's input for upkeep, if that is due. A restore replaces what it would have kept. */
export const withUpkeepFirst = (input: PlannerInput): PlannerInput => {
  const { upkeep } = input.resolved
  const isReplaced = input.requests.some(({ kind }) => kind === 'restore' || kind === 'delete-cluster')
  if (upkeep === undefined || input.isIdle === true || isReplaced) return input
  return { ...input, ...configInForce(input), upkeepHosts: new Set(upkeep.hosts) }
}

/** True for a member whose k3s the upkeep in progress leaves as it is. */
export const isBystander = ({ upkeepHosts }: Pick<PlannerInput, 'upkeepHosts'>, id: HostId): boolean =>
  upkeepHosts?.has(id) === false
