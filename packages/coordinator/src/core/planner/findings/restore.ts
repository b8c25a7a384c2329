import { type Finding, type PlanInput, type RequestOf, say } from '@drover/protocol'
import { finding } from './finding.ts'
import type { Member } from '../servers/members.ts'
import { type Absent, absentOlder } from '../servers/older-servers.ts'

const namesOf = (away: readonly Member[]): string => away.map(({ name }) => name).join(', ')

const argsOf = ({
  away,
  members,
  quorum,
}: Absent): {
  readonly hosts: string
  readonly away: number
  readonly members: number
  readonly quorum: number
} => ({
  hosts: namesOf(away),
  away: away.length,
  members,
  quorum,
})

/**
 * Reports the unreachable servers in an etcd restore: whether they could keep the old cluster running, and
 * what will happen to them.
 */
export const findRestore = (input: PlanInput, request: RequestOf<'restore'>): readonly Finding[] => {
  const waited = absentOlder(input, request)
  const all = absentOlder(input, undefined)
  const on = all.away.map(({ id }) => id)
  if (all.away.length === 0) return []
  if (waited.mayGoOn) return [finding('asks', say('finding.restore-absent', argsOf(waited)), on)]
  return [
    all.mayGoOn
      ? finding('asks', say('finding.restore-without', argsOf(all)), on)
      : finding('note', say('finding.restore-late', argsOf(all)), on),
  ]
}
