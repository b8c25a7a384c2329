import {
  createMessage,
  DroverError,
  type HostId,
  type Message,
  type RequestOfKind,
  type Time,
} from '@drover/protocol'
import type { OsUpdateScope } from '@drover/protocol/maintenance'
import { formatNameList, formatPackageList } from '@drover/protocol/summary'
import { buildPlannerInput } from '../planner-input.ts'
import { chooseHostsToUpdate } from '../../core/planner/os-updates/check-os-updates.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { planWhenIdle, storeAndPlanRequest } from '../requests/plan-request.ts'
import type { OperationDeps } from '../../fleet/context.ts'

/** Which updates to install on which hosts, by name. With `closesAt`, no host starts after that time. */
type OsUpdateOptions = {
  readonly install?: OsUpdateScope | undefined
  readonly hosts?: readonly string[] | undefined
  readonly closesAt?: Time
  readonly by: string
}

const requireMemberId = (state: FleetState, cluster: ClusterRow, name: string): HostId => {
  const host = hostByName(state, name)
  if (host !== null && cluster.resolved.roles[host.id] !== undefined) return host.id
  throw new DroverError(
    'resource.unknown',
    `${name} isn't a host in cluster ${cluster.name}: list them with drover get hosts ${cluster.name}`,
  )
}

/**
 * Sorts hosts by their last OS update, oldest first, so that a window that is too short doesn't always miss
 * the same hosts.
 */
const byLastUpdate = ({ hosts }: FleetState, ids: readonly HostId[]): HostId[] => {
  const updatedAt = (id: HostId): number => hosts.get(id)?.facts?.value.facts.osUpdates.last?.at ?? 0
  return ids.toSorted((a, b) => updatedAt(a) - updatedAt(b))
}

/** Stores a request for OS updates, and creates its plan. */
export const planOsUpdate = async (
  context: OperationDeps,
  cluster: ClusterRow,
  { install, hosts: names, closesAt, by }: OsUpdateOptions,
): Promise<StoredPlan> => {
  const { state } = context
  const { spec } = cluster
  const named = names?.map((name) => requireMemberId(state, cluster, name))
  return planWhenIdle(context, cluster, async () => {
    const { hosts, findings } = chooseHostsToUpdate(buildPlannerInput(context, cluster.name, cluster), named)
    const params = {
      install: install ?? (spec.osUpdates?.install === 'security' ? 'security' : 'all'),
      hosts: byLastUpdate(state, hosts),
      ...(closesAt === undefined ? {} : { closesAt }),
    }
    return storeAndPlanRequest(context, cluster, { kind: 'os-update', params, by, findings })
  })
}

/**
 * Returns the events for a finished OS update: what each host installed, and the hosts that the window
 * missed.
 */
export const describeOsUpdateOutcome = (
  state: FleetState,
  cluster: string,
  { id, params }: RequestOfKind<'os-update'>,
): readonly Message[] => {
  const hosts = params.hosts
    .flatMap((host) => state.hosts.get(host) ?? [])
    .map(({ name, facts }) => ({ name, last: facts?.value.facts.osUpdates.last }))
  const missed = hosts.filter(({ last }) => last?.request !== id).map(({ name }) => name)
  const installed = hosts.flatMap(({ name: host, last }) => {
    if (last?.request !== id) return []
    const { count } = last
    return count === 0
      ? createMessage('os-updates.none', { host })
      : createMessage('os-updates.installed', { host, count, packages: formatPackageList(last) })
  })
  return missed.length === 0
    ? installed
    : [...installed, createMessage('os-updates.window-closed', { cluster, hosts: formatNameList(missed) })]
}
