import { SAMPLE_CLUSTER, SAMPLE_ETCD_STATUS, SAMPLE_HOST } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'
import { etcdMemberLabel } from './listings.ts'

const PATH = 'GET /api/v1/clusters/home/members'
const members = async (...argv: readonly string[]): Promise<string> =>
  (await runCliCommand(['get', 'members', 'home', ...argv], { answers: { [PATH]: SAMPLE_ETCD_STATUS } })).said
    .out

describe('drover get members', () => {
  it('`drover get members` prints a table of etcd members followed by the fault tolerance', async () => {
    expect(await members()).toMatchInlineSnapshot(`
      "NAME             HOST    MEMBER   LEADER  HEALTHY  CONNECTED               PEER                    SEEN
      node-1-cec57e62  node-1  voter    yes     yes      not to node-3-0a1b2c3d  https://10.0.0.11:2380  4 s ago
      (not started)    -       learner          unknown  -                       https://10.0.0.12:2380  never
      node-3-0a1b2c3d  node-3  voter            no       to all                  https://10.0.0.13:2380  8 s ago
      1 of 2 voters are healthy, and 2 must agree: the cluster can't accept writes.
      "
    `)
  })

  it('`drover get members` says how many more servers the cluster can lose', async () => {
    const last = async (more: object): Promise<string | undefined> =>
      (
        await runCliCommand(['get', 'members', 'home'], {
          answers: { [PATH]: { ...SAMPLE_ETCD_STATUS, ...more } },
        })
      ).said.out
        .trimEnd()
        .split('\n')
        .at(-1)
    expect(await last({ voters: 3, healthy: 3, quorum: 2, tolerates: 1 })).toBe(
      '3 of 3 voters are healthy, and 2 must agree: the cluster tolerates 1 server failure.',
    )
    expect(await last({ voters: 2, healthy: 2, quorum: 2, tolerates: 0 })).toBe(
      '2 of 2 voters are healthy, and 2 must agree: the cluster tolerates 0 server failures.',
    )
    expect(await last({ voters: 3, healthy: 0, quorum: 2, tolerates: 0, unknown: true })).toBe(
      'The quorum is unknown: too few servers have reported recently.',
    )
  })

  it('`drover get members` supports the json, name and wide output formats', async () => {
    expect(JSON.parse(await members('-o', 'json'))).toEqual(SAMPLE_ETCD_STATUS)
    expect(await members('-o', 'name')).toBe('node-1-cec57e62\n\nnode-3-0a1b2c3d\n')
    expect(await members('-o', 'wide')).toMatch(
      /^NAME.* ETCDISVOTER +ID\n.* True +10501334649042878790\n.* - +\S+\n.* False +3\n/,
    )
  })

  it('describe cluster and describe host include the etcd members', async () => {
    const answers = {
      'GET /api/v1/clusters/home': { ...SAMPLE_CLUSTER, run: null, etcd: SAMPLE_ETCD_STATUS },
    }
    const { out } = (await runCliCommand(['describe', 'cluster', 'home'], { answers })).said
    expect(out).toContain('heartbeat 100 ms, election timeout 1000 ms')
    expect(out).toContain("the cluster can't accept writes")
    const etcd = { id: '7', member: 'voter', healthy: true, leads: true } as const
    expect(
      (
        await runCliCommand(['describe', 'host', 'node-1'], {
          answers: { 'GET /api/v1/hosts/node-1': { ...SAMPLE_HOST, etcd } },
        })
      ).said.out,
    ).toContain('etcd leader, member 7')
    expect([null, etcd, { ...etcd, leads: false, healthy: false }].map(etcdMemberLabel)).toEqual([
      '-',
      'leader',
      'voter, unhealthy',
    ])
  })
})
