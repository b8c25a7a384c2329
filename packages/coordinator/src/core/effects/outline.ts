import {
  type ClusterShape,
  createMessage,
  DEFAULT_OWN_FACTS,
  type Effect,
  type HostId,
  type HostView,
  type Message,
  type Plan,
  type PlannerInput,
  type PlanOutline,
  type Request,
  type ResolvedConfig,
  type Role,
  toleratedFailures,
} from '@drover/protocol'
import { desiredManifests } from '../planner/addons/index.ts'
import { adminOnlyActionOf } from '../planner/admin-only.ts'
import { targetRolesOf } from '../planner/cluster-state/role-changes.ts'
import type { ApprovedConfig } from '../planner/desired-state/addon-file.ts'
import { desiredFirewall } from '../planner/firewall/ruleset.ts'
import { deriveEffects } from './derive-effects.ts'
import { describeEffects, type Naming } from './describe-effects.ts'

/** A summary of what a plan changes. `isFatal` means that the plan can't be approved. */
export type PlanChange = Pick<PlanOutline, 'does' | 'before' | 'after' | 'steps' | 'right' | 'isFinal'> & {
  readonly isFatal: boolean
}

export type OutlineInput = {
  readonly plan: Plan
  /** The config that was approved before the plan, or null for a new cluster. */
  readonly found: ApprovedConfig | null
  readonly requests: readonly Request[]
  readonly nameOf: (id: HostId) => string
}

/** Summarizes what a plan does to its cluster, without its steps. */
export const outlinePlan = (input: OutlineInput): PlanChange => {
  const { plan, found, requests, nameOf } = input
  const effects = plan.effects ?? effectsOfOlderPlan(input)
  const isRequested = (kind: Request['kind']): boolean => requests.some((request) => request.kind === kind)
  const after = shapeOf(plan, targetRolesOf(plan.resolved), nameOf)
  const before = found && shapeOf(found, rolesBefore(found, plan, effects), nameOf)
  // An earlier plan may have been approved, and not carried out.
  const upgraded = effects.find(({ kind }) => kind === 'k3s-version')?.from
  const isMigrated = effects.some(({ kind }) => kind === 'to-etcd')
  return {
    does: describePlan({ ...plan, effects }, { cluster: plan.cluster, nameOf }),
    before: before && {
      ...before,
      version: upgraded ?? before.version,
      datastore: isMigrated ? 'sqlite' : before.datastore,
    },
    after: isRequested('delete-cluster') ? null : after,
    steps: plan.phases.reduce((sum, { lines }) => sum + lines.length, 0),
    right: adminOnlyActionOf(plan, requests) === null ? 'operate' : 'admin',
    isFinal: isRequested('delete-cluster') || isRequested('restore'),
    isFatal: plan.findings.some(({ level }) => level === 'fatal'),
  }
}

/** Returns the phrases that follow "This plan", at least one. */
export const describePlan = ({ effects = [], phases }: Plan, naming: Naming): Message[] => {
  if (effects.length > 0) return [...describeEffects(effects, naming)]
  return [createMessage(phases.some(({ lines }) => lines.length > 0) ? 'outline.repair' : 'outline.nothing')]
}

const shapeOf = (
  { spec, resolved }: ApprovedConfig,
  roles: ResolvedConfig['roles'],
  nameOf: OutlineInput['nameOf'],
): ClusterShape => {
  const namesOf = (role: Role): string[] =>
    (Object.keys(roles) as HostId[]).filter((id) => roles[id] === role).map(nameOf)
  const servers = namesOf('server')
  return {
    servers,
    agents: namesOf('agent'),
    datastore: resolved.etcd === undefined ? 'sqlite' : 'etcd',
    version: spec.k3s.version,
    tolerates: toleratedFailures(servers.length),
  }
}

const rolesBefore = (
  found: ApprovedConfig,
  plan: Plan,
  effects: readonly Effect[],
): ResolvedConfig['roles'] => {
  const roles = new Map(Object.entries(targetRolesOf(found.resolved)))
  for (const { kind, host, to } of effects) {
    if (host === undefined) continue
    const role = plan.resolved.roles[host]
    if (kind === 'leave' && role !== undefined) roles.set(host, role)
    if (kind === 'role') roles.set(host, to === 'server' ? 'agent' : 'server')
    if (kind === 'join') roles.delete(host)
  }
  return Object.fromEntries(roles)
}

/**
 * A plan from before 0.42.0 has no effects, and what its hosts had is no longer known. They are taken to have
 * had the config that was approved before it.
 */
const effectsOfOlderPlan = ({ plan, found, requests, nameOf }: OutlineInput): readonly Effect[] => {
  const hosts = (Object.keys(plan.resolved.roles) as HostId[]).map((id): [HostId, HostView] => [
    id,
    {
      name: nameOf(id),
      online: { value: true, seenAt: 0 },
      labels: {},
      arch: 'amd64',
      capability: 0,
      mayBe: 'any',
      cluster: plan.cluster,
      own: found === null ? DEFAULT_OWN_FACTS : factsUnder(found, id),
      seenAt: 0,
      external: {},
    },
  ])
  const view = { cluster: plan.cluster, hosts: Object.fromEntries(hosts), facts: {} }
  const input: PlannerInput = { ...plan, now: 0, view, requests, open: [], waiting: {} }
  return deriveEffects(plan, input, { earlier: found === null ? [] : [found] })
}

const factsUnder = (config: ApprovedConfig, id: HostId): HostView['own'] => {
  const role = targetRolesOf(config.resolved)[id]
  if (role === undefined) return DEFAULT_OWN_FACTS
  const { incarnation } = config.resolved
  const applied = { changed: false, applied: true, ready: true, said: null }
  return {
    ...DEFAULT_OWN_FACTS,
    k3s: {
      role,
      state: 'active',
      wasActive: true,
      current: true,
      incarnation,
      runs: config.spec.k3s.version,
    },
    firewall: { ...DEFAULT_OWN_FACTS.firewall, active: desiredFirewall(config, id) },
    manifests: Object.fromEntries(
      desiredManifests(config).map(({ name, sha256 }) => [name, { sha256, ...applied }]),
    ),
  }
}
