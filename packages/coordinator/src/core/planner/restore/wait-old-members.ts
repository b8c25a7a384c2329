import { createMessage, type Wait } from '@drover/protocol'
import type { UnreachableOldMembers } from '../cluster-state/old-members.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'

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
        endsWhen: createMessage('wait.absent.ends'),
        limit: WAIT_LIMITS_MS.offline,
        assume: { hosts: { [id]: { ...own, ...external } } },
      }))
    : []
