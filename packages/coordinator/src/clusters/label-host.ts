import { isDeepStrictEqual } from 'node:util'
import {
  type AffectedCluster,
  type ApiRole,
  compareNames,
  conflictingLabels,
  createMessage,
  DroverError,
  type HostId,
  type HostLabelsBody,
  type HostLabelsResponse,
  type ResolvedConfig,
  type Role,
  toLabelFields,
} from '@drover/protocol'
import { commit } from '../fleet/commit.ts'
import type { CommitDeps, PlanningDeps } from '../fleet/context.ts'
import { clusterOfHost } from '../fleet/state/queries.ts'
import { hostNameOf } from '../fleet/state/host-name.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { previewResolvedConfig } from './plans/resolve-spec.ts'
import type { HostScope } from '../fleet/state/planner-view.ts'
import { operatorInputsAfter } from '../store/operator-inputs.ts'
import { labelKeysOf } from '@drover/protocol/templates'

type Deps = CommitDeps & PlanningDeps
type LabelChange = HostLabelsBody & { readonly by: string; readonly role: ApiRole; readonly among: HostScope }

/** Returns the clusters that could use the host, and whose spec reads one of these labels. */
const clustersReading = ({ state }: Deps, host: HostRow, keys: readonly string[]): readonly ClusterRow[] => {
  const own = clusterOfHost(state, host.id)
  return (own === null ? [...state.clusters.values()] : [own]).filter(({ spec: { servers, agents } }) =>
    keys.some(
      (key) => key === servers.spread || Object.hasOwn({ ...servers.select, ...agents?.select }, key),
    ),
  )
}

const templateEffectOf = (
  { state }: Deps,
  host: HostRow,
  keys: readonly string[],
): Pick<HostLabelsResponse, 'awaitsTemplate'> => {
  const cluster = clusterOfHost(state, host.id)
  const revision = state.templates.get(cluster?.resolved.template?.name ?? '')?.current
  if (cluster === null || revision === undefined) return {}
  const read = [...Object.keys(revision.select), ...labelKeysOf(revision.placeholders)]
  return keys.some((key) => read.includes(key)) ? { awaitsTemplate: cluster.name } : {}
}

/** The role that a host has once a config is carried out. */
const finalRoleOf = ({ roles, leaving = [], roleChanges }: ResolvedConfig, id: HostId): Role | null =>
  roleChanges?.[id]?.role ?? (leaving.includes(id) ? null : (roles[id] ?? null))

const previewRoleChanges = (
  context: Deps,
  { name, spec, resolved }: ClusterRow,
  among: HostScope,
): AffectedCluster => {
  const next = previewResolvedConfig(context, spec, among)
  const changes = (Object.keys({ ...resolved.roles, ...next.roles }) as HostId[])
    .map((id) => ({
      host: hostNameOf(context.state, id),
      from: finalRoleOf(resolved, id),
      to: finalRoleOf(next, id),
    }))
    .filter(({ from, to }) => from !== to)
  return { name, changes: changes.toSorted((a, b) => compareNames(a.host, b.host)) }
}

/**
 * Changes a host's labels. No cluster changes, because runs follow their resolved config, and only a new plan
 * evaluates selectors. Call it while holding the lock.
 */
export const labelHost = async (
  context: Deps,
  host: HostRow,
  { set, remove, overwrite, by, role, among }: LabelChange,
): Promise<HostLabelsResponse> => {
  const conflicts = overwrite ? [] : conflictingLabels(host.labels, set)
  if (conflicts.length > 0)
    throw new DroverError(
      'resource.conflict',
      `${host.name} already has ${conflicts.join(', ')}, and overwrite isn't set`,
    )
  const added = Object.entries(set).filter(([key, value]) => host.labels[key] !== value)
  const removed = Object.keys(host.labels).filter((key) => remove.includes(key))
  const changed = [...added.map(([key, value]) => `${key}=${value}`), ...removed.map((key) => `${key}-`)]
  const labels = Object.fromEntries(
    Object.entries({ ...host.labels, ...set }).filter(([key]) => !removed.includes(key)),
  )
  if (changed.length === 0) return { host: host.name, ...toLabelFields(labels), changed, clusters: [] }
  const keys = [...added.map(([key]) => key), ...removed]
  const clusters = clustersReading(context, host, keys)
  const preview = (): AffectedCluster[] =>
    clusters.map((cluster) => previewRoleChanges(context, cluster, among))
  const before = preview()
  const message = createMessage('host.labelled', { host: host.name, who: by, changes: changed.join(' ') })
  await commit(context, {
    hosts: [{ ...host, labels }],
    settings: await operatorInputsAfter(context.db, `labels/${host.id}`, { names: keys, role }),
    events: [{ at: context.now(), host: host.name, said: message }],
  })
  const affected = preview().filter((one, at) => !isDeepStrictEqual(one, before[at]))
  return {
    host: host.name,
    ...toLabelFields(labels),
    changed,
    clusters: affected,
    ...templateEffectOf(context, host, keys),
  }
}
