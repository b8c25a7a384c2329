import { type Finding, type PlannerInput, createMessage } from '@drover/protocol'
import { hasDroverFirewall } from '../cluster-state/left-on-host.ts'
import type { Member } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { frontEndOf } from './front-end-of.ts'

const MERGE_WARNINGS = {
  ufw: 'finding.front-end.ufw',
  firewalld: 'finding.front-end.firewalld',
  iptables: 'finding.front-end.iptables',
} as const

/** Reports what happens to a host's own firewall when Drover's firewall is added or removed. */
export const checkFrontEnd = ({ spec }: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, own } = member
  const frontEnd = frontEndOf(own.firewall)
  const left = frontEnd ?? own.firewall.replaced
  if (spec.firewall === undefined)
    return left !== undefined && hasDroverFirewall(member)
      ? [finding('asks', createMessage('finding.front-end.left', { host, frontEnd: left }), [id])]
      : []
  const isReplaced = spec.firewall.existing === 'replace' && frontEnd !== 'iptables'
  return frontEnd === undefined || hasDroverFirewall(member) || isReplaced
    ? []
    : [finding('asks', createMessage(MERGE_WARNINGS[frontEnd], { host }), [id])]
}
