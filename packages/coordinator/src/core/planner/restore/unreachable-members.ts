import {
  createMessage,
  type Finding,
  type PlannerInput,
  type RequestOfKind,
  type Wait,
  type Message,
} from '@drover/protocol'
import { finding } from '../finding.ts'
import { type UnreachableOldMembers, unreachableOldMembersOf } from '../cluster-state/old-members.ts'
import { idsOf, namesOf } from '../cluster-state/names.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'

const argsOf = ({ away, members, quorum }: UnreachableOldMembers): Message['args'] => ({
  hosts: namesOf(away).join(', '),
  away: away.length,
  members,
  quorum,
})

/**
 * Reports the unreachable servers in an etcd restore: whether they could keep the old cluster running, and
 * what will happen to them.
 */
export const checkRestore = (input: PlannerInput, request: RequestOfKind<'restore'>): readonly Finding[] => {
  const waited = unreachableOldMembersOf(input, request)
  const all = unreachableOldMembersOf(input, undefined)
  const on = idsOf(all.away)
  if (all.away.length === 0) return []
  if (waited.couldFormQuorum)
    return [finding('asks', createMessage('finding.restore-absent', argsOf(waited)), on)]
  return [
    all.couldFormQuorum
      ? finding('asks', createMessage('finding.restore-without', argsOf(all)), on)
      : finding('note', createMessage('finding.restore-late', argsOf(all)), on),
  ]
}

/**
 * Waits for unreachable etcd members from before the restore, if there are enough of them to keep the old
 * cluster running with a quorum.
 */
export const waitForPreRestoreMembers = ({
  away,
  members,
  quorum,
  couldFormQuorum,
}: UnreachableOldMembers): readonly Wait[] =>
  couldFormQuorum
    ? away.map(({ id, name, own, external }) => ({
        kind: 'old-member',
        key: `absent@${id}`,
        reason: createMessage('wait.absent', { host: name, away: away.length, members, quorum }),
        on: [id],
        endsWhen: createMessage('wait.absent.ends', { host: name }),
        limit: WAIT_LIMITS_MS.offline,
        assume: { hosts: { [id]: { ...own, ...external } } },
      }))
    : []
