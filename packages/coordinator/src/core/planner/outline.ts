import {
  canonicalJson,
  type ClusterShape,
  type Forecast,
  type Json,
  type Outline,
  render,
  type Request,
  type Said,
  say,
  toleratedBy,
} from '@drover/protocol'
import { count, listed } from '@drover/protocol/say'
import { ROTATION_KINDS } from './rotations/index.ts'

/** A summary of what a plan changes. `isFatal` means that the plan can't be approved. */
export type PlanChange = Pick<Outline, 'does' | 'before' | 'after' | 'steps' | 'right' | 'isFinal'> & {
  readonly isFatal: boolean
}

type Chosen = Pick<Forecast, 'spec' | 'settled'>

/**
 * A plan with its context: the existing cluster (null for a new one), the plan's requests and a host name
 * lookup.
 */
export type Outlined = {
  readonly plan: Forecast
  readonly found: Chosen | null
  readonly requests: readonly Request[]
  readonly nameOf: (id: string) => string
}

const shapeOf = ({ spec, settled }: Chosen, nameOf: Outlined['nameOf']): ClusterShape => {
  const leaving: readonly string[] = settled.leaving ?? []
  const [servers = [], agents = []] = ['server', 'agent'].map((role) =>
    Object.entries(settled.roles).flatMap(([id, has]) =>
      has === role && !leaving.includes(id) ? [nameOf(id)] : [],
    ),
  )
  const datastore = settled.etcd === undefined ? 'sqlite' : 'etcd'
  return { servers, agents, datastore, version: spec.k3s.version, tolerates: toleratedBy(servers.length) }
}

/** Describes the hosts that are in `one` but not in `other`, e.g. "2 servers". Empty if there are none. */
const beyond = (one: ClusterShape, other: ClusterShape | null): string =>
  listed(
    (['server', 'agent'] as const).flatMap((role) => {
      const there = new Set(other?.[`${role}s`])
      const more = one[`${role}s`].filter((name) => !there.has(name)).length
      return more === 0 ? [] : [count(more, role)]
    }),
  )

const ofRequest = (cluster: string, { kind, params }: Request): readonly Said[] => {
  if (kind === 'delete-cluster')
    return [say(params.release === true ? 'outline.release' : 'outline.delete', { cluster })]
  if (kind === 'rotate')
    return [say('outline.rotate', { what: render(say(ROTATION_KINDS[params.what].name)) })]
  if (kind === 'restore') return [say('outline.restore', { cluster, snapshot: params.snapshot })]
  return kind === 'delete-snapshot' ? [say('outline.delete-snapshot', { snapshot: params.snapshot })] : []
}

const ofShapes = (before: ClusterShape, after: ClusterShape): readonly Said[] => {
  const [more, fewer] = [beyond(after, before), beyond(before, after)]
  return [
    ...(more === '' ? [] : [say('outline.add', { hosts: more })]),
    ...(fewer === '' ? [] : [say('outline.remove', { hosts: fewer })]),
    ...(before.datastore === after.datastore ? [] : [say('outline.to-etcd')]),
    ...(before.version === after.version
      ? []
      : [say('outline.version', { from: before.version, to: after.version })]),
  ]
}

/** Spec fields whose changes are already described as changes to the cluster's shape. */
const SHAPING: readonly string[] = ['servers', 'agents', 'datastore', 'k3s']

const ofSpecs = (before: Chosen['spec'], after: Chosen['spec'], isReshaped: boolean): readonly Said[] => {
  const textOf = (spec: object, field: string): string =>
    canonicalJson((spec as Record<string, Json>)[field] ?? null)
  const fields = Object.keys({ ...before, ...after }).filter(
    (field) => textOf(before, field) !== textOf(after, field) && !(isReshaped && SHAPING.includes(field)),
  )
  return fields.length === 0 ? [] : [say('outline.spec', { fields: fields.toSorted().join(', ') })]
}

const ofSpec = ({ plan, found, nameOf }: Outlined): readonly Said[] => {
  const after = shapeOf(plan, nameOf)
  if (found === null)
    return [say('outline.create', { cluster: plan.cluster, hosts: beyond(after, null) || 'no hosts' })]
  const reshaped = ofShapes(shapeOf(found, nameOf), after)
  return [...reshaped, ...ofSpecs(found.spec, plan.spec, reshaped.length > 0)]
}

/** Summarizes in a few words what a plan does to its cluster. */
export const outline = (given: Outlined): PlanChange => {
  const { plan, found, requests, nameOf } = given
  const steps = plan.phases.reduce((sum, { lines }) => sum + lines.length, 0)
  const asked = requests.flatMap((request) => ofRequest(plan.cluster, request))
  const does = asked.length > 0 ? asked : ofSpec(given)
  const isAsked = (kind: Request['kind']): boolean => requests.some((request) => request.kind === kind)
  return {
    does: does.length > 0 ? [...does] : [say(steps > 0 ? 'outline.repair' : 'outline.nothing')],
    before: found === null ? null : shapeOf(found, nameOf),
    after: isAsked('delete-cluster') ? null : shapeOf(plan, nameOf),
    steps,
    right: plan.requests.length > 0 ? 'admin' : 'operate',
    isFinal: isAsked('delete-cluster') || isAsked('restore'),
    isFatal: plan.findings.some(({ level }) => level === 'fatal'),
  }
}
