import { type Finding, type PlannerInput, createMessage } from '@drover/protocol'
import { hasDroverFirewall } from '../cluster-state/left-on-host.ts'
import type { Member } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'

const MERGE_WARNINGS = { ufw: 'finding.front-end.ufw', firewalld: 'finding.front-end.firewalld' } as const

/** Reports what happens to a host's ufw or firewalld when Drover's firewall is added or removed. */
export const checkUfwOrFirewalld = ({ spec }: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, own } = member
  const { frontEnd, replaced } = own.firewall
  const left = frontEnd ?? replaced
  if (spec.firewall === undefined)
    return left !== undefined && hasDroverFirewall(member)
      ? [finding('asks', createMessage('finding.front-end.left', { host, frontEnd: left }), [id])]
      : []
  return frontEnd === undefined || hasDroverFirewall(member) || spec.firewall.existing === 'replace'
    ? []
    : [finding('asks', createMessage(MERGE_WARNINGS[frontEnd], { host }), [id])]
}
