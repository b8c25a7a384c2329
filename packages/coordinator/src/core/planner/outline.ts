import {
  type ClusterShape,
  createMessage,
  formatMessage,
  isSameJson,
  type Message,
  type Plan,
  type PlanOutline,
  type Request,
  type RequestParams,
  toleratedFailures,
} from '@drover/protocol'
import { isMaintenanceRequest } from './maintenance/request.ts'
import { formatList, formatNameList, pluralize } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { adminOnlyActionOf } from './admin-only.ts'
import { isVolumeMove } from './restore/restore-volumes.ts'
import { ROTATION_KINDS } from './rotation/index.ts'
import { targetRolesOf } from './cluster-state/role-changes.ts'
import { describeRoleChanges } from './membership/check-role-changes.ts'
import type { ApprovedConfig } from './desired-state/addon-file.ts'

const MAINTENANCE = {
  reboot: 'outline.reboot',
  drain: 'outline.drain',
  uncordon: 'outline.uncordon',
} as const
const OS_UPDATE = { security: 'outline.os-update.security', all: 'outline.os-update.all' } as const

/** A summary of what a plan changes. `isFatal` means that the plan can't be approved. */
export type PlanChange = Pick<PlanOutline, 'does' | 'before' | 'after' | 'steps' | 'right' | 'isFinal'> & {
  readonly isFatal: boolean
}

/**
 * A plan with its context: the existing cluster (null for a new one), the plan's requests and a host name
 * lookup.
 */
export type OutlineInput = {
  readonly plan: Plan
  readonly found: ApprovedConfig | null
  readonly requests: readonly Request[]
  readonly nameOf: (id: string) => string
}

const shapeOf = ({ spec, resolved }: ApprovedConfig, nameOf: OutlineInput['nameOf']): ClusterShape => {
  const [servers = [], agents = []] = ['server', 'agent'].map((role) =>
    Object.entries(targetRolesOf(resolved)).flatMap(([id, has]) => (has === role ? [nameOf(id)] : [])),
  )
  const datastore = resolved.etcd === undefined ? 'sqlite' : 'etcd'
  return {
    servers,
    agents,
    datastore,
    version: spec.k3s.version,
    tolerates: toleratedFailures(servers.length),
  }
}

/** Counts or names the hosts that are in `one` but not in `other`, e.g. "2 servers". Empty if there are none. */
const describeExtraHosts = (one: ClusterShape, other: ClusterShape | null, byName = false): string =>
  formatList(
    (['server', 'agent'] as const).flatMap((role) => {
      const there = new Set([...(other?.servers ?? []), ...(other?.agents ?? [])])
      const more = one[`${role}s`].filter((name) => !there.has(name))
      if (more.length === 0) return []
      return [byName ? formatNameList(more) : pluralize(more.length, role)]
    }),
  )

const describeBackupRequest = (cluster: string, { kind, params }: Request): readonly Message[] => {
  if (kind === 'restore-volumes' && params.objects !== undefined)
    return [createMessage('outline.restore-namespace', params.objects)]
  if (kind === 'restore-volumes')
    return [
      createMessage(isVolumeMove(params) ? 'outline.move-volumes' : 'outline.restore-volumes', {
        count: params.volumes.length,
        claims: formatNameList(params.volumes.map(({ claim }) => claimNameOf(claim))),
      }),
    ]
  if (kind === 'restore') return [createMessage('outline.restore', { cluster, snapshot: params.snapshot })]
  return kind === 'delete-snapshot'
    ? [createMessage('outline.delete-snapshot', { snapshot: params.snapshot })]
    : []
}

const describeDeletion = (
  { plan: { cluster }, nameOf }: OutlineInput,
  { release, without }: RequestParams<'delete-cluster'>,
): Message => {
  if (release === true) return createMessage('outline.release', { cluster })
  return without.length === 0
    ? createMessage('outline.delete', { cluster })
    : createMessage('outline.delete-without', { cluster, hosts: formatNameList(without.map(nameOf)) })
}

const describeRequest = (input: OutlineInput, request: Request): readonly Message[] => {
  const { kind, params } = request
  const naming = (ids: readonly string[]) => ({
    count: ids.length,
    hosts: formatNameList(ids.map(input.nameOf)),
  })
  if (kind === 'delete-cluster') return [describeDeletion(input, params)]
  if (kind === 'rotate')
    return [
      createMessage('outline.rotate', {
        what: formatMessage(createMessage(ROTATION_KINDS[params.what].name)),
      }),
    ]
  if (kind === 'shutdown') return [createMessage('outline.shutdown', naming(params.hosts))]
  if (isMaintenanceRequest(request))
    return [createMessage(MAINTENANCE[request.kind], naming(request.params.hosts.map(({ id }) => id)))]
  if (kind === 'os-update') return [createMessage(OS_UPDATE[params.install], naming(params.hosts))]
  return describeBackupRequest(input.plan.cluster, request)
}

const describeShapeChange = (
  before: ClusterShape,
  after: ClusterShape,
  byName: boolean,
): readonly Message[] => {
  const more = describeExtraHosts(after, before, byName)
  const fewer = describeExtraHosts(before, after, byName)
  return [
    ...(more === '' ? [] : [createMessage('outline.add', { hosts: more })]),
    ...(fewer === '' ? [] : [createMessage('outline.remove', { hosts: fewer })]),
    ...(before.datastore === after.datastore ? [] : [createMessage('outline.to-etcd')]),
    ...(before.version === after.version
      ? []
      : [createMessage('outline.version', { from: before.version, to: after.version })]),
  ]
}

/**
 * Spec fields that aren't listed as changed when the summary already mentions a change of hosts, datastore or
 * version.
 */
const SHAPE_FIELDS: readonly string[] = ['servers', 'agents', 'datastore', 'k3s']

const describeFieldChanges = (
  before: ApprovedConfig['spec'],
  after: ApprovedConfig['spec'],
  isReshaped: boolean,
): readonly Message[] => {
  const fields = (Object.keys({ ...before, ...after }) as (keyof typeof after)[]).filter(
    (field) => !isSameJson(before[field], after[field]) && !(isReshaped && SHAPE_FIELDS.includes(field)),
  )
  return fields.length === 0 ? [] : [createMessage('outline.spec', { fields: fields.toSorted().join(', ') })]
}

const describeSpecChange = ({ plan, found, nameOf }: OutlineInput): readonly Message[] => {
  const after = shapeOf(plan, nameOf)
  if (found === null)
    return [
      createMessage('outline.create', {
        cluster: plan.cluster,
        hosts: describeExtraHosts(after, null) || 'no hosts',
      }),
    ]
  const isMove = plan.resolved.move !== undefined && plan.resolved.incarnation > found.resolved.incarnation
  const moved = plan.resolved.evacuation?.moves.volumes
  const reshaped = [
    ...(isMove ? [createMessage('outline.move', { cluster: plan.cluster })] : []),
    ...describeRoleChanges(found.resolved, plan.resolved, nameOf),
    ...(moved === undefined ? [] : [createMessage('outline.move-volumes', { count: moved.length })]),
    ...describeShapeChange(shapeOf(found, nameOf), after, plan.recovery !== undefined),
  ]
  return [...reshaped, ...describeFieldChanges(found.spec, plan.spec, reshaped.length > 0)]
}

/** Summarizes in a few words what a plan does to its cluster. */
export const outlinePlan = (input: OutlineInput): PlanChange => {
  const { plan, found, requests, nameOf } = input
  const steps = plan.phases.reduce((sum, { lines }) => sum + lines.length, 0)
  const requested = requests.flatMap((request) => describeRequest(input, request))
  const does = requested.length > 0 ? requested : describeSpecChange(input)
  const isRequested = (kind: Request['kind']): boolean => requests.some((request) => request.kind === kind)
  return {
    does: does.length > 0 ? [...does] : [createMessage(steps > 0 ? 'outline.repair' : 'outline.nothing')],
    before: found === null ? null : shapeOf(found, nameOf),
    after: isRequested('delete-cluster') ? null : shapeOf(plan, nameOf),
    steps,
    right: adminOnlyActionOf(plan, requests) === null ? 'operate' : 'admin',
    isFinal: isRequested('delete-cluster') || isRequested('restore'),
    isFatal: plan.findings.some(({ level }) => level === 'fatal'),
  }
}
