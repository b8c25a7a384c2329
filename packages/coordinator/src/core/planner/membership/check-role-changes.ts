import { createMessage, type Finding, type ResolvedConfig } from '@drover/protocol'
import { formatVolumes } from '../cluster-state/local-volumes.ts'
import { type Member, membersOf } from '../cluster-state/members.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'
import { finding } from '../finding.ts'
import { checkNewRequirements } from '../preflight/check-host.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { afterHandover } from './advance-role-changes.ts'

const checkKeptData = ({ id, name: host, measured }: Member): readonly Finding[] => {
  const volumes = measured?.value.traits?.volumes
  if (volumes === undefined || volumes.count === 0) return []
  const args = { host, volumes: formatVolumes(volumes) }
  return [finding('asks', createMessage('finding.role-change.volumes', args), [id])]
}

/** Reports what a role change does to each host, and anything that prevents it. */
export const checkRoleChanges = (
  resolveInput: ResolveInput,
  resolved: ResolvedConfig,
): readonly Finding[] => {
  const input = { ...resolveInput, resolved }
  const lacksEtcd = resolved.etcd === undefined && afterHandover(input) !== null
  return membersOf(input).flatMap((member) => {
    const { id, name: host } = member
    const role = nextRoleOf(resolved, id)
    if (role === undefined) return []
    return [
      ...(lacksEtcd && id === resolved.seed
        ? [finding('fatal', createMessage('finding.role-change.sqlite', { host }), [id])]
        : []),
      finding('asks', createMessage('finding.role-change', { host, role }), [id]),
      ...checkKeptData(member),
      ...checkNewRequirements(input, member, role),
    ]
  })
}
