import { createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { checkCgroupVersion, refusesCgroupV1 } from './checks/cgroup-version.ts'
import { runningVersionOf } from '../upgrade/check-upgrade.ts'

/** Refuses to upgrade a host with cgroup v1 to a release that won't start there, which only a restore undoes. */
export const checkCgroupsForUpgrade = ({ spec }: PlannerInput, member: Member): readonly Finding[] => {
  const [have, measured] = [runningVersionOf(member), member.measured?.value]
  if (have === undefined || refusesCgroupV1(have) || measured === undefined) return []
  const faults = checkCgroupVersion({ host: member, measured, role: member.role, spec, servers: [] }) ?? []
  return faults.map(([, args]) =>
    finding('fatal', createMessage('finding.cgroup', { host: member.name, ...args }), [member.id]),
  )
}
