import {
  CHECKS,
  type CheckCode,
  type CheckText,
  type Finding,
  type HostView,
  type PlanInput,
  say,
} from '@drover/protocol'
import { isAdopted } from '../servers/adopted.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import type { Checked } from './checks/check.ts'
import { JUDGES } from './checks/index.ts'
import { finding } from './finding.ts'

/** The result of one host check. `faults` is null if the host hasn't reported the data. */
export type CheckResult = {
  readonly code: CheckCode
  readonly faults: readonly Pick<Finding, 'level' | 'said'>[] | null
}

/** Runs all checks on a host, in the order they are listed. */
export const checkHost = (of: Checked): readonly CheckResult[] =>
  (Object.keys(CHECKS) as CheckCode[]).map((code) => ({
    code,
    faults:
      JUDGES[code](of)?.map(([level, args]) => ({
        level,
        said: say(code, { host: of.host.name, ...args }),
      })) ?? null,
  }))

/**
 * True once k3s has started on the host. From then on k3s itself uses the ports and disk, and has proved that
 * it can run.
 */
export const hasStarted = ({ own: { k3s }, measured }: HostView): boolean =>
  k3s !== null &&
  (k3s.wasActive || k3s.state !== 'stopped') &&
  (measured?.value.foreignK3s ?? []).length === 0

/** Conditions that are true on most hosts aren't shown in a plan. */
const isTold = (code: CheckCode): boolean => {
  const text: CheckText = CHECKS[code]
  return text.isCommon !== true
}

/** Checks that a host meets the requirements of its role. Skipped once k3s runs on it. */
export const findHostFit = (input: PlanInput, member: Member): readonly Finding[] => {
  const measured = member.measured?.value
  if (measured === undefined || hasStarted(member) || isAdopted(input, member.id)) return []
  return checkHost({
    host: member,
    measured,
    role: member.role,
    spec: input.spec,
    servers: stayersOf(input, 'server'),
  })
    .filter(({ code }) => isTold(code))
    .flatMap(({ faults }) => faults ?? [])
    .map(({ level, said }) => finding(level, said, [member.id]))
}
