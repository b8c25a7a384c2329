import {
  createMessage,
  type Finding,
  HOST_CHECKS,
  type HostCheckCode,
  type HostCheckText,
  type HostView,
  type PlannerInput,
  type Role,
} from '@drover/protocol'
import { isAdopted } from '../cluster-state/adoption-state.ts'
import { type Member, stayingMembersOf } from '../cluster-state/members.ts'
import type { HostCheckInput } from './checks/check.ts'
import { GPU_CHECKS, labelledGpuOf } from './checks/gpus.ts'
import { HOST_CHECK_EVALUATORS } from './checks/index.ts'
import { finding } from '../finding.ts'
import { checkCgroupVersion, refusesCgroupV1 } from './checks/cgroup-version.ts'
import { runningVersionOf } from '../upgrade/check-upgrade.ts'

/** The result of one host check. `faults` is null if the host hasn't reported the data. */
export type HostCheckResult = {
  readonly code: HostCheckCode
  readonly faults: readonly Pick<Finding, 'level' | 'said'>[] | null
}

/** Runs all checks on a host, in the order they are listed. */
export const runHostChecks = (target: HostCheckInput): readonly HostCheckResult[] =>
  (Object.keys(HOST_CHECKS) as HostCheckCode[]).map((code) => ({
    code,
    faults:
      HOST_CHECK_EVALUATORS[code](target)?.map(([level, args]) => ({
        level,
        said: createMessage(code, { host: target.host.name, ...args }),
      })) ?? null,
  }))

/**
 * True once k3s has started on the host. Preflight checks are then skipped, because k3s itself uses the ports
 * and disk, and has proved that it can run.
 */
export const hasK3sStarted = ({ own: { k3s, drift }, measured }: HostView): boolean =>
  (k3s === null ? drift.datastore !== undefined : k3s.wasActive || k3s.state !== 'stopped') &&
  (measured?.value.foreignK3s ?? []).length === 0

/** Checks that would fire on most hosts aren't shown in a plan. */
const isShownInPlan = (code: HostCheckCode): boolean => {
  const text: HostCheckText = HOST_CHECKS[code]
  return text.isCommon !== true
}

/**
 * Checks that a host meets the requirements of its role. Once k3s runs on the host, only a GPU that the spec
 * labels is checked, because a running k3s doesn't prove that pods can use the GPU.
 */
export const checkHostRequirements = (input: PlannerInput, member: Member): readonly Finding[] => {
  const measured = member.measured?.value
  if (measured === undefined) return []
  const isRunning = hasK3sStarted(member) || isAdopted(input, member.id)
  const gpu = labelledGpuOf(
    { spec: input.spec, role: member.role },
    { name: member.name, traits: measured.traits },
  )
  if (isRunning && gpu === undefined) return []
  return runHostChecks({
    host: member,
    measured,
    role: member.role,
    spec: input.spec,
    servers: stayingMembersOf(input, 'server'),
  })
    .filter(({ code }) => (isRunning ? code in GPU_CHECKS : isShownInPlan(code)))
    .flatMap(({ faults }) => faults ?? [])
    .map(({ level, said: message }) => finding(level, message, [member.id]))
}

/**
 * Checks what the new role needs beyond the old one, before the host is taken down. The other checks would
 * report the running k3s itself.
 */
export const checkNewRequirements = (input: PlannerInput, member: Member, next: Role): readonly Finding[] => {
  const findingsAs = (role: Role): readonly Finding[] =>
    checkHostRequirements(input, { ...member, role, own: { ...member.own, k3s: null } })
  const known = new Set(findingsAs(member.role).map((one) => JSON.stringify(one)))
  return findingsAs(next).filter((one) => !known.has(JSON.stringify(one)))
}

/** Checks that a k3s agent's host can run a server, before the agent is taken down. */
export const checkAgentCanServe = (input: PlannerInput, member: Member | undefined): readonly Finding[] =>
  member?.own.k3s?.role === 'agent' ? checkNewRequirements(input, { ...member, role: 'agent' }, 'server') : []

/**
 * Refuses to upgrade a host with cgroup v1 to a k3s release that won't start there. Only a restore could undo
 * such an upgrade.
 */
export const checkCgroupsForUpgrade = ({ spec }: PlannerInput, member: Member): readonly Finding[] => {
  const have = runningVersionOf(member)
  const measured = member.measured?.value
  if (have === undefined || refusesCgroupV1(have) || measured === undefined) return []
  const faults = checkCgroupVersion({ host: member, measured, role: member.role, spec, servers: [] }) ?? []
  return faults.map(([, args]) =>
    finding('fatal', createMessage('finding.cgroup', { host: member.name, ...args }), [member.id]),
  )
}
