import { say, type Wait } from '@drover/protocol'
import type { Absent } from '../servers/older-servers.ts'
import { LIMITS } from './wait.ts'

/**
 * Waits for unreachable members of the previous incarnation if there are enough of them to form its quorum.
 */
export const waitAbsent = ({ away, members, quorum, mayGoOn }: Absent): readonly Wait[] =>
  mayGoOn
    ? away.map(({ id, name, own, heard }) => ({
        key: `absent@${id}`,
        reason: say('wait.absent', { host: name, away: away.length, members, quorum }),
        on: [id],
        endsWhen: say('wait.absent.ends'),
        limit: LIMITS.offline,
        assume: { hosts: { [id]: { ...own, ...heard } } },
      }))
    : []
