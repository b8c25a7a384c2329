import { EtcdResponseSchema, RunResponseSchema } from '@drover/protocol'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { stdoutOrThrow } from './command.ts'
import { partitionHost, type PartitionDirection } from './drover/partition.ts'
import { readFakeK3sEvents } from './drover/ledger.ts'
import { etcdMembersOn, etcdVotersOn } from './drover/etcd-members.ts'
import { waitForJournalRecord } from './drover/journal-triggers.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const specOf = (servers: string): string =>
  `cluster: parted\nk3s: { version: VERSION, origin: cache }\ndatastore: etcd\nservers: { names: [${servers}], accept: { even: for a while } }\n`

const LEDGER = '/var/lib/k3s-double/ledger.jsonl'
/** Duration of the partition, long enough for the loss of every connection to be noticed. */
const PARTITION_MS = 20_000
const LIMIT = { limitMs: 240_000, everyMs: 50 } as const

/**
 * The points in a server's join at which the network is cut. In order: k3s is told to start, the etcd member
 * is a learner, and the member votes but the join hasn't finished.
 */
const JOIN_STAGES = ['a quarter', 'half', 'three quarters'] as const
type JoinStage = (typeof JOIN_STAGES)[number]
type PartitionedFrom = 'the cluster' | 'the coordinator'

const DIRECTIONS = ['in', 'out', 'both'] as const
type Case = readonly [JoinStage, PartitionedFrom, PartitionDirection]

/**
 * etcd's members dial each other, so every direction is tried at every stage. The coordinator has one TCP
 * connection, which stalls in any direction, so each stage gets one of them.
 */
const CASES = JOIN_STAGES.flatMap((stage, index): Case[] => [
  ...DIRECTIONS.map((direction): Case => [stage, 'the cluster', direction]),
  [stage, 'the coordinator', DIRECTIONS[index] ?? 'both'],
])

describe.skipIf(skipOrFail())('network partition of a joining server', () => {
  let site: Site
  const host = (name: string): Host => site.lab.host(name)
  const apply = async (servers: string): Promise<string> =>
    stdoutOrThrow(
      ['drover apply'],
      await site.drover(['apply', '-f', site.spec('parted', specOf(servers)), '--yes', '--wait'], {
        timeoutMs: 400_000,
      }),
    )

  /** Returns the joining server's entry in the first server's etcd member list. */
  const joiner = async () =>
    (await etcdMembersOn(host('one')).catch(() => [])).find(({ node }) => node === 'three')

  const waitForStage = async (stage: JoinStage, since: number): Promise<void> => {
    if (stage === 'a quarter')
      await waitForJournalRecord({
        host: host('three'),
        kind: 'k3s.start',
        type: 'APPLYING',
        since,
        ...LIMIT,
      })
    else
      await until(
        stage,
        async () => {
          const member = await joiner()
          return member !== undefined && (stage === 'half' || !member.isLearner) ? true : null
        },
        LIMIT,
      )
  }

  beforeAll(async () => {
    site = await openSite({ name: 'ha-parted', hosts: { one: 'server', two: 'server', three: 'server' } })
    await apply('one, two')
  }, 400_000)
  afterAll(() => site.close())
  beforeEach(() => host('three').must(`rm -f ${LEDGER}`))
  afterEach(() => apply('one, two'), 400_000)

  test.each(CASES)(
    'a server that is %s of the way through joining survives a partition from %s (direction: %s)',
    async (stage, from, direction) => {
      const since = Date.now()
      const applied = apply('one, two, three')
      // If the apply fails before the stage is reached, show its error instead of a timeout.
      await Promise.race([applied, waitForStage(stage, since)])
      const others =
        from === 'the coordinator' ? [site.lab.admin.address] : [host('one').address, host('two').address]
      const heal = await partitionHost(site, { one: host('three').address, others, way: direction })
      const seen = await sampleMemberCounts(host('one'), PARTITION_MS)
      await heal()
      await applied
      expect((await listResources(site, 'runs', RunResponseSchema))[0]?.state).toBe('done')
      for (const name of ['one', 'two', 'three'])
        expect(await etcdVotersOn(host(name))).toEqual(['one', 'three', 'two'])
      // There is never more than one learner, and never two members joining at once.
      expect(Math.max(...seen.map(({ learners }) => learners))).toBeLessThanOrEqual(1)
      expect(Math.max(...seen.map(({ members }) => members))).toBeLessThanOrEqual(3)
      const etcd = await until('three healthy voters', async () => {
        const status = EtcdResponseSchema.parse(
          JSON.parse(await site.must(['get', 'members', 'parted', '-o', 'json'])),
        )
        return status.healthy === 3 ? status : null
      })
      expect(etcd).toMatchObject({ voters: 3, tolerates: 1 })
      // Only the fake k3s records a `member-added` event, so expect none with real k3s.
      expect(readFakeK3sEvents(host('three')).filter(({ event }) => event === 'member-added')).toHaveLength(
        site.k3s.isReal ? 0 : 1,
      )
    },
    600_000,
  )
})

/** Samples a server's etcd member and learner counts every 500 ms for `forMs`. */
const sampleMemberCounts = async (
  server: Host,
  forMs: number,
): Promise<readonly { readonly members: number; readonly learners: number }[]> => {
  const end = Date.now() + forMs
  const seen: { members: number; learners: number }[] = []
  await until(
    'the end of the cut',
    async () => {
      const members = await etcdMembersOn(server).catch(() => [])
      if (members.length > 0)
        seen.push({ members: members.length, learners: members.filter(({ isLearner }) => isLearner).length })
      return Date.now() >= end ? true : null
    },
    { limitMs: forMs + 30_000, everyMs: 500 },
  )
  return seen
}
